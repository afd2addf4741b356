/**
 * The browser script of the overview page: sorts the table by the column whose header is clicked, ascending first and
 * descending on the next click.
 */
const table = document.getElementById("runs")
const body = table?.querySelector("tbody")

const valueOf = (row: Element, column: number): number =>
  Number(row.children[column]?.getAttribute("data-value") ?? Infinity)

const heads = [...(table?.querySelectorAll("th") ?? [])]

const sortBy = (column: number): void => {
  const isAscending = heads[column]?.getAttribute("aria-sort") !== "ascending"
  for (const head of heads) head.removeAttribute("aria-sort")
  heads[column]?.setAttribute("aria-sort", isAscending ? "ascending" : "descending")
  const sign = isAscending ? 1 : -1
  const rows = [...(body?.children ?? [])]
  // No subtraction, because Infinity − Infinity is NaN.
  const compare = (a: number, b: number) => (a === b ? 0 : a < b ? -sign : sign)
  rows.sort((a, b) => compare(valueOf(a, column), valueOf(b, column)))
  body?.append(...rows)
}

heads.forEach((head, column) => head.addEventListener("click", () => sortBy(column)))
