// Step titles and details of a restore or forced new cluster. They are journaled and parsed after a crash,
// possibly by a later release, so the wording of earlier releases must stay recognized.

export const onlyManagerTitle = (name: string): string => `Make ${name} the only manager`

/** Returns the node name, or null for any other title. */
export const parseOnlyManagerTitle = (title: string): string | null =>
  /^Make (.+) the only manager$/.exec(title)?.[1] ?? null

/** Marks that Docker was restarted outside the swarm, which allows a new cluster despite an expired certificate. */
export const outsideSwarmDetail = 'Docker is running outside the swarm; its swarm data is still on disk'

/** Also accepts the wording of earlier releases. */
export const isOutsideSwarmDetail = (detail: string): boolean =>
  detail === outsideSwarmDetail || detail === 'Its engine runs in no swarm yet, with all it knew on its disk'

/** @param folder the location of the state that the restore replaced, or null if there was none */
export const replacedDetail = (folder: string | null): string =>
  folder === null ? 'The node had no previous swarm data' : `The previous swarm data was moved to ${folder}`

/** Also accepts the wording of earlier releases. */
export const parseReplacedFolder = (detail: string): string | null =>
  /^(?:The previous swarm data was moved to|Done; what was there is kept as) (\/.+)$/.exec(detail)?.[1] ??
  null
