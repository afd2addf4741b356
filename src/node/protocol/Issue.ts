/** Formats a schema issue as one actionable line: the field, then what was expected of it. */
import * as SchemaIssue from "effect/SchemaIssue"

const toStandard = SchemaIssue.makeFormatterStandardSchemaV1({
  leafHook: (issue) => (issue._tag === "UnexpectedKey" ? "Unexpected field" : SchemaIssue.defaultLeafHook(issue))
})

/** Formats a problem as `path.to.field: reason`. */
export const withPath = (path: ReadonlyArray<PropertyKey>, reason: string): string =>
  path.length === 0 ? reason : `${path.map(String).join(".")}: ${reason}`

/** Formats the first problem that a schema found. `at` is the path of the value that was checked. */
export const format = (issue: SchemaIssue.Issue, at: ReadonlyArray<PropertyKey> = []): string => {
  const [problem] = toStandard(issue).issues
  if (problem === undefined) return String(issue)
  const path = (problem.path ?? []).map((segment) => (typeof segment === "object" ? segment.key : segment))
  return withPath([...at, ...path], problem.message)
}
