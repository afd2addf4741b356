/**
 * The playground's links to its scenes, and to their variants such as "K = 3".
 */
import { type Play, read, write } from "../Address.ts"
import { onClick } from "./Actions.ts"

/** Each link, with the run that it had at first. Only a variant has `changes` and `sceneFlags`: see `Scene`. */
const links = [...document.querySelectorAll<HTMLAnchorElement>("#scenes a")].map((link) => ({
  link,
  original: read(link.hash.slice(1)),
  changes: read(link.dataset["changes"] ?? "").flags,
  sceneFlags: Object.entries(read(link.dataset["sceneFlags"] ?? "").flags)
}))

/** The URL fragment of the first scene. */
export const first = links[0]?.link.hash ?? ""

/** Identifies a cluster by its flags, ignoring the script. */
const clusterKey = ({ flags }: Play): string => Object.entries(flags).toSorted().join("&")

/** Marks the link of the displayed run, and lets the variants of its scene keep the rest of that run. */
export const update = (play: Play): void => {
  for (const { changes, link, sceneFlags, original } of links) {
    const isOfScene = sceneFlags.some(([name, text]) => play.flags[name] === text)
    const target = isOfScene ? { ...play, flags: { ...play.flags, ...changes } } : original
    link.href = `#${write(target)}`
    link.ariaCurrent = String(clusterKey(target) === clusterKey(play))
  }
}

/** Calls `restart` at a click on the link of the displayed run. The URL does not change then. */
export const onRestart = (restart: () => void): void => {
  for (const { link } of links) onClick(link, () => link.hash === location.hash && restart())
}
