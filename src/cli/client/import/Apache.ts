/**
 * Recognises the sections of Apache's configuration, such as `<RequireAll>`, whose tags look like those of HTML.
 */

const sectionsWithArguments =
  "Limit|LimitExcept|(?:Files|Directory|Location|Proxy)(?:Match)?|If(?:Module|Version|Define)?|VirtualHost"

/** An argument is not of the form `name=`, so that XML such as `<files count="2">` is no section. */
const openingTag = new RegExp(
  String.raw`^<(?:Require(?:All|Any|None)\s*>|(?:${sectionsWithArguments})\s+(?![\w:-]+=)[^\s>])`,
  "i"
)

/** Whether a trimmed line opens a section that may hold access rules, as `<Limit GET POST>` does. */
export const opensSection = (text: string): boolean => openingTag.test(text)
