// Defines the step titles and details for restoring a swarm and forcing a new cluster. This text is written
// to the journal and parsed after a crash, possibly by a later release. The parser must therefore also
// recognize the wording of earlier releases.

export const onlyManagerTitle = (name: string): string => `Make ${name} the only manager`

/** Returns the node name, or null for any other title. */
export const parseOnlyManagerTitle = (title: string): string | null =>
  /^Make (.+) the only manager$/.exec(title)?.[1] ?? null

/**
 * This step detail records that Docker was restarted without rejoining the swarm. In that state, a new
 * cluster can be forced even if the node certificate has expired.
 */
export const outsideSwarmDetail = 'Docker is running outside the swarm; its swarm data is still on disk'

/** Also accepts the wording of earlier releases. */
export const isOutsideSwarmDetail = (detail: string): boolean =>
  detail === outsideSwarmDetail || detail === 'Its engine runs in no swarm yet, with all it knew on its disk'

/** @param folder where the restore moved the node's previous swarm data, or null if the node had none */
export const replacedDetail = (folder: string | null): string =>
  folder === null ? 'The node had no previous swarm data' : `The previous swarm data was moved to ${folder}`

/** Also accepts the wording of earlier releases. */
export const parseReplacedFolder = (detail: string): string | null =>
  /^(?:The previous swarm data was moved to|Done; what was there is kept as) (\/.+)$/.exec(detail)?.[1] ??
  null
