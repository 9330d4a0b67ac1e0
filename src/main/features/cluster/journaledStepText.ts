// Step titles and details of a restore or forced new cluster. They are journaled and parsed after a crash,
// possibly by a later release, so their wording must not change.

export const onlyManagerTitle = (name: string): string => `Make ${name} the only manager`

/** Returns the node name, or null for any other title. */
export const parseOnlyManagerTitle = (title: string): string | null =>
  /^Make (.+) the only manager$/.exec(title)?.[1] ?? null

/** Marks that Docker was restarted outside the swarm, which allows a new cluster despite an expired certificate. */
export const outsideSwarmDetail = 'Its engine runs in no swarm yet, with all it knew on its disk'

/** @param folder the location of the state that the restore replaced, or null if there was none */
export const replacedDetail = (folder: string | null): string =>
  folder === null ? 'Done; nothing was there before' : `Done; what was there is kept as ${folder}`

export const parseReplacedFolder = (detail: string): string | null =>
  /^Done; what was there is kept as (\/.+)$/.exec(detail)?.[1] ?? null
