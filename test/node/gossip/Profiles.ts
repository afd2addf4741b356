/** The profiles that promise to bring every value to every node. */
export const losslessProfiles = ["default", "fast", "frugal"] as const

export type Lossless = (typeof losslessProfiles)[number]
