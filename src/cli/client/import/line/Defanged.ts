/**
 * Recognises defanged addresses, which threat reports write so that nobody opens them by accident. `import` only points
 * them out, and never imports them.
 */
import { isAddress } from "./Addresses.ts"

/** Punctuation in brackets, perhaps spelt out. `[::]` counts only within a word: alone, it is the IPv6 wildcard. */
const defangedMark = / ?[[({] ?([.:@]|dot|at|(?<=\w.)::) ?[\])}] ?/gi

/** Whether a text has an address or a URL that is defanged, such as `a[.]example` or `hxxp://`. */
export const hasDefanged = (text: string): boolean => {
  if (/\bhxxps?:|\[:(?:\]\/\/|\/\/\])/i.test(text)) return true
  if (!/[[({]/.test(text)) return false
  const restored = text.replaceAll(defangedMark, (_, mark: string) => mark.replace(/dot/i, ".").replace(/at/i, "@"))
  const count = (words: string): number => words.split(/[\s,;|"'/]|\b\^|(?<=\.\w{1,63}):/).filter(isAddress).length
  return restored !== text && count(restored) > count(text)
}
