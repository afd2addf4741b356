/**
 * Looks up the elements of the playground's page.
 */

/** The element with this id, which must be of this kind. */
export const element = <Found extends HTMLElement>(id: string, kind: new () => Found): Found => {
  const found = document.getElementById(id)
  if (found instanceof kind) return found
  throw new Error(`the page has no ${id}`)
}
