// Refuses a move if something that does not move along uses its data, on either node.
import { AppError } from '#shared/errors.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import type { Engine } from '#core/docker/engine.ts'
import { MOVE_HELPER_PREFIX } from '#core/containers/scratchContainers.ts'
import { assertNotRestoring } from '../replaceData/restoreLock.ts'
import { listVolumeContainers, type GetManager } from '../volumes/volumeApi.ts'
import { isHelperOf, type MoveRecord, type MoveTools } from './moveJournalEntry.ts'
import { conflictError } from './planData.ts'

/** The volumes and host paths whose data on the target node is replaced. */
const listReplaced = ({ volumes, paths = [] }: Pick<MoveRecord, 'volumes' | 'paths'>): string[] => [
  ...volumes.map(({ target }) => target),
  ...paths.flatMap(({ path, use }) => (use === 'write' ? path : [])),
]

export function assertNotMoving(record: MoveRecord, { moves }: MoveTools): void {
  const { target } = record.nodes
  for (const other of moves.list().filter(({ id }) => id !== record.id)) {
    const isSettled = other.phase === 'settled'
    const service = other.services.find(({ id }) => record.services.some((each) => each.id === id))
    if (service !== undefined && !isSettled)
      throw conflictError(`${service.name} is already being moved.`, 'Wait until that move has finished.')
    // The cleanup of a reverted move removes its volumes, and must not find this move's data in them.
    if (other.nodes.target.id !== target.id || (isSettled && other.hasAbandonedCopy !== true)) continue
    const data = listReplaced(other).find((a) =>
      listReplaced(record).some((b) => isInFolder(a, b) || isInFolder(b, a)),
    )
    if (data !== undefined)
      throw conflictError(
        `Another move still has a copy of ${data} on ${target.hostname}.`,
        'Wait until that move and its cleanup have finished.',
      )
  }
}

export async function assertNoOtherWriters(
  engine: Engine,
  record: Pick<MoveRecord, 'id' | 'volumes' | 'paths'>,
  signal: AbortSignal,
): Promise<void> {
  for (const data of listReplaced(record)) {
    await assertNotRestoring(engine, data, signal)
    const other = (await listVolumeContainers(engine, data, signal)).find(
      ({ name, running, task, copy, readOnly }) =>
        running && (copy || !task) && readOnly !== true && !isHelperOf(record.id, name),
    )
    if (other !== undefined)
      throw new AppError('volume.inUse', `The container ${other.name} also uses ${data}.`, {
        hint: 'Stop that container, or wait until it has finished.',
      })
  }
}

/**
 * A stopped container counts too, because it would find other data at its next start. The containers of finished
 * tasks never start again.
 */
export async function assertUnusedOnTarget(
  engine: Engine,
  { id, nodes }: MoveRecord,
  sources: readonly string[],
  manager: GetManager,
  signal: AbortSignal,
): Promise<void> {
  for (const data of new Set(sources)) {
    const other = (await listVolumeContainers(engine, data, signal, manager)).find(
      ({ name, running, task }) =>
        (running || !task || name.startsWith(MOVE_HELPER_PREFIX)) && !isHelperOf(id, name),
    )
    if (other !== undefined)
      throw usedOnTargetError(`The container ${other.name}`, data, nodes.target.hostname)
  }
}

export const usedOnTargetError = (user: string, data: string, hostname: string): AppError =>
  new AppError('volume.inUse', `${user} uses ${data} on ${hostname}, and the move would replace that data.`, {
    hint: data.startsWith('/')
      ? 'Choose another node. If both nodes see the same folder, add its mount target to the service label swarmdeck.data.shared.'
      : 'Remove that container, or choose another node.',
  })
