/**
 * The generated sections of documents.
 */

/** Replaces these tables in a document, each between `<!-- name: command -->` and `<!-- /name -->`. */
export const update = (document: string, command: string, tables: Readonly<Record<string, string>>): string =>
  Object.entries(tables).reduce(
    (text, [name, table]) =>
      text.replace(
        new RegExp(`(<!-- ${name}: ${command} -->).*(<!-- /${name} -->)`, "s"),
        (_, begin: string, end: string) => `${begin}\n\n${table}\n\n${end}`
      ),
    document
  )

/** A generated section with its marker comments. If the document has none, only the markers. */
export const find = (document: string, command: string, name: string): string => {
  const begin = `<!-- ${name}: ${command} -->`
  const end = `<!-- /${name} -->`
  return new RegExp(`${begin}.*${end}`, "s").exec(document)?.[0] ?? `${begin}\n${end}`
}
