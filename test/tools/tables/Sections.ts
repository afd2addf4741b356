/**
 * The parts of documents that commands write.
 */

/** A document with these tables, each between `<!-- name: command -->` and `<!-- /name -->`. */
export const renew = (document: string, command: string, tables: Readonly<Record<string, string>>): string =>
  Object.entries(tables).reduce(
    (text, [name, table]) =>
      text.replace(
        new RegExp(`(<!-- ${name}: ${command} -->).*(<!-- /${name} -->)`, "s"),
        (_, begin: string, end: string) => `${begin}\n\n${table}\n\n${end}`
      ),
    document
  )

/** A part that a command has written, with the comments around it. If the document has none, it is empty. */
export const find = (document: string, command: string, name: string): string => {
  const [begin, end] = [`<!-- ${name}: ${command} -->`, `<!-- /${name} -->`]
  return new RegExp(`${begin}.*${end}`, "s").exec(document)?.[0] ?? `${begin}\n${end}`
}
