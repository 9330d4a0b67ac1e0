// Relates a backup to a service that runs without its data.
import { localData } from '#shared/model/swarm/service.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import type { NewBackup } from '../backupTypes.ts'
import type { SwarmObjects } from './findClusterData.ts'

interface LeftData {
  readonly service: string
  /** True for the empty or old copy that the service uses. False for the data that it left. */
  readonly isSubstitute: boolean
  /** The service has been without its data at least since this time. */
  readonly since: string | undefined
}

export function matchLeftData(
  { kind, name, node, dataId }: Pick<NewBackup, 'kind' | 'name' | 'node' | 'dataId'>,
  state: SwarmObjects | null,
): LeftData | null {
  if (state === null || dataId?.startsWith('share:') === true) return null
  for (const { name: service, data, database, withoutData } of state.services.values())
    for (const left of withoutData) {
      const { sources = localData(data), empty, movedTo } = left
      const isAffected = sources.some((source) =>
        kind === 'volume'
          ? source === name || isInFolder(data.boundFolders?.[source] ?? source, name)
          : service === name && source === database?.dumpedVolume,
      )
      if (!isAffected) continue
      const task = state.tasks.get(left.task)
      const isInUse = state.nodes.get(left.runsOn ?? task?.nodeId ?? '')?.hostname === node
      // Swarm may also have put the service back on its first copy.
      const isSubstitute = isInUse && (empty || movedTo !== undefined)
      if (isInUse || (left.hostname ?? state.nodes.get(left.node)?.hostname) === node)
        return { service, isSubstitute, since: task?.createdAt }
    }
  return null
}
