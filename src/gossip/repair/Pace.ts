/**
 * How often a node compares what it knows with a peer while there is nothing to spread.
 *
 * The pace halves with every peer that turns out to know the same, since there is less and less reason to ask. Anything
 * new brings back the quickest pace. So does a long silence, for as long as it lasts: a node that hears from nobody may be cut
 * off. Silence never slows a node down, because a lost message is silent too. Only a comparison puts the next one off: if news
 * did, clients who are always at work would put it off for ever.
 */

/** The pace of a node. All times in ms. */
export interface Pace {
  /** How many of the shortest intervals lie between two comparisons at present: 1 at the quickest pace. */
  readonly factor: number
  /** When the next is due. */
  readonly due: number
  /** When a peer was last heard from. */
  readonly heard: number
}

/** The factor of the slowest pace. */
export const slowest = 32
/**
 * After how many of the shortest intervals without a word from any peer a node may be cut off. At the slowest pace chance alone
 * lets a node hear nothing for four of its intervals one time in 55, and for eight one time in 3,000.
 */
export const silence = 8 * slowest

/** The quickest pace, from `now` on; `base` is its interval. */
export const quick = (now: number, base: number): Pace => ({ factor: 1, due: now + base, heard: now })

/** The pace after something new was learned: the quickest. The next comparison may come sooner than before, but not later. */
export const news = (pace: Pace, now: number, base: number): Pace => {
  const due = Math.min(pace.due, now + base)
  return pace.factor === 1 && pace.due === due ? pace : { factor: 1, due, heard: pace.heard }
}

/**
 * The pace after a host's list has compared its receivers with the host. While there is news, that stands for a comparison that
 * a node begins itself.
 */
export const listed = (pace: Pace, now: number, base: number): Pace => (pace.factor === 1 ? quick(now, base) : pace)

/** The quickest pace, but the next comparison comes in `delay` ms: a difference was found, and it may not be the last. */
export const soon = (now: number, base: number, delay: number): Pace => ({
  factor: 1,
  due: now + Math.min(base, delay),
  heard: now
})

/**
 * The pace after a peer turned out to know the same. The next comparison is put off, but not at the slowest pace: a peer that
 * asks often would put it off for ever, and go on because nobody asks it.
 */
export const slower = (pace: Pace, now: number, base: number): Pace => {
  const factor = Math.min(2 * pace.factor, slowest)
  const due = now + factor * base
  return { factor, due: factor > pace.factor ? due : Math.min(pace.due, due), heard: now }
}

/** The pace after a peer was heard from. */
export const heard = ({ due, factor }: Pace, now: number): Pace => ({ factor, due, heard: now })

/** The pace after a comparison was begun. A node that may be cut off asks as often as it can, until it hears a word again. */
export const begun = (pace: Pace, now: number, base: number): Pace => {
  const isCutOff = now - pace.heard > silence * base
  return { ...pace, due: now + (isCutOff ? base : pace.factor * base) }
}
