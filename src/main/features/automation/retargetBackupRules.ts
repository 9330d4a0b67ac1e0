// Updates backup rules when a service's data moves to another volume or node. Otherwise the rules would keep
// backing up the old volume.
import type { Action } from '#shared/actions/index.ts'
import { stableStringify } from '#shared/util/json.ts'
import type { DataSource } from '#shared/storage/backup.ts'
import type { DataMove } from '#core/actions/actionTools.ts'

/** Points backup actions at the new volume. Returns the same array if the move affects none of the actions. */
export function actionsAfterMove(actions: readonly Action[], move: DataMove): readonly Action[] {
  const usesOldVolume = (source: DataSource): boolean =>
    source.kind === 'volume' &&
    source.volume === move.from &&
    (move.fromNode === undefined || [move.fromNode.id, move.fromNode.hostname].includes(source.node))
  const rewritten = actions.map((action): Action => {
    if (action.kind === 'backup.test' && action.copy === 'newest' && action.name === move.from)
      return move.isOldInUse ? action : { ...action, name: move.to }
    if (action.kind !== 'backup.create' || !action.sources.some(usesOldVolume)) return action
    const sources = action.sources.flatMap((source) => {
      if (source.kind !== 'volume' || !usesOldVolume(source)) return [source]
      const isOnTargetNode = move.nodes.some(
        ({ id, hostname }) => source.node === id || source.node === hostname,
      )
      const node = isOnTargetNode ? source.node : (move.nodes[0]?.reference ?? source.node)
      return [...(move.isOldInUse ? [source] : []), { ...source, volume: move.to, node }]
    })
    return { ...action, sources: [...new Map(sources.map((each) => [stableStringify(each), each])).values()] }
  })
  return stableStringify(rewritten) === stableStringify(actions) ? actions : rewritten
}
