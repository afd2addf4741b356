/**
 * The playground's links to its scenes, and to their variants such as "K = 3".
 */
import { type Play, read, write } from "../Address.ts"

/** Each link, with the run that the page was built with. */
const links = [...document.querySelectorAll<HTMLAnchorElement>("#scenes a")].map((link) => ({
  link,
  original: read(link.hash.slice(1)),
  isVariant: link.closest(".variants") !== null
}))

/** The URL fragment of the first scene. */
export const first = links[0]?.link.hash ?? ""

/** Identifies a cluster by its flags, ignoring the script. */
const clusterKey = ({ flags }: Play): string => Object.entries(flags).toSorted().join("&")

/** Marks the link of the displayed run. If the user has changed the cluster, the variants keep its number of nodes. */
export const update = (play: Play): void => {
  const isUnchanged = links.some(({ original }) => clusterKey(original) === clusterKey(play))
  const nodeCount = Object.entries(play.flags).filter(([name]) => name === "node-count")
  for (const { isVariant, link, original } of links) {
    const { "node-count": _, ...flags } = original.flags
    const target =
      isVariant && !isUnchanged ? { ...original, flags: { ...flags, ...Object.fromEntries(nodeCount) } } : original
    link.href = `#${write(target)}`
    link.ariaCurrent = String(clusterKey(target) === clusterKey(play))
  }
}

/** Calls `restart` at a click on the link of the displayed run. The URL does not change then. */
export const onRestart = (restart: () => void): void => {
  for (const { link } of links) link.addEventListener("click", () => link.hash === location.hash && restart())
}
