/**
 * The rule that a node of the service is told where its data lives: in a folder, or only in memory.
 *
 * Neither is the default. A node in memory forgets its keys at a restart. And a default folder may be on a disk that
 * vanishes with its container, while a node with a journal trusts that disk, and hands little over when it stops.
 */

/** The settings that make the choice. `inMemory: false` counts as unset. */
export interface Given {
  readonly data?: string | undefined
  readonly durability?: string | undefined
  readonly inMemory?: boolean | undefined
}

/** How users write each setting: as a flag, or as an option of `join`. */
export type Names = Readonly<Record<keyof Given, string>>

/** Why these settings are no valid choice; undefined if they are one. */
export const problemOf = ({ data, durability, inMemory = false }: Given, names: Names): string | undefined => {
  const choice =
    `${names.data} keeps it in a folder, so that it survives a restart; ` +
    `${names.inMemory} keeps nothing on disk, so that it ends with the last node that has it`
  if (data !== undefined) return inMemory ? `the node's data can live in only one place: ${choice}` : undefined
  if (durability !== undefined) return `${names.durability} needs a folder for the node's data: ${choice}`
  return inMemory ? undefined : `say where the node's data lives: ${choice}`
}
