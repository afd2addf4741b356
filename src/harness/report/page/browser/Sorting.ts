/**
 * The browser script of a table of runs or variants: sorts the table by the column whose header is clicked, ascending
 * first and descending on the next click. It also keeps the names of the rows in sight while the table scrolls
 * sideways.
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

const nameCount = body?.querySelectorAll("tr:first-child .row-name").length ?? 0
const nameHeads = heads.slice(0, nameCount)

/** Pins each column of names beside the one before it. A style sheet cannot know how wide that is. */
const pinNames = (): void => {
  let leftPx = 0
  for (const [column, head] of nameHeads.entries()) {
    for (const cell of table?.querySelectorAll<HTMLElement>(`tr > :nth-child(${column + 1})`) ?? []) {
      cell.classList.add("pinned")
      cell.style.left = `${leftPx}px`
    }
    leftPx += head.getBoundingClientRect().width
  }
}

table?.style.setProperty("--name-count", `${nameCount}`)
pinNames()
const observer = new ResizeObserver(pinNames)
for (const head of nameHeads) observer.observe(head)
