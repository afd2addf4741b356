/**
 * Which names mean this machine, whatever DNS says.
 */

/** Whether a host name or an address, without brackets, is one of the loopback interface. */
export const isLoopback = (host: string): boolean => /^(?:localhost|127(?:\.\d{1,3}){3}|::1)$/i.test(host)
