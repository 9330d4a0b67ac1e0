// Refuses a restore in place while another restore or a move works on the same data.
import { AppError } from '#shared/errors.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { assertNotCopying, assertNotRestoring } from '../../storage/index.ts'
import type { RestorePlan } from './restorePlan.ts'

const OTHER_NODE_TIMEOUT_MS = 10_000

type Target = Pick<RestorePlan, 'node' | 'volume' | 'share' | 'hostPath'>

/** Several volumes can point to one folder or share, so the location identifies the data. */
export const lockedDataOf = ({ volume, share, hostPath }: Target): string =>
  hostPath?.path ?? share?.address ?? volume

/** Throws AppError `volume.inUse`. `ownLock` is the ID of this restore's lock, once it has one. */
export async function assertOnlyRestore(
  target: Target,
  tools: Pick<ActionTools, 'nodeHost' | 'clusterState'>,
  signal: AbortSignal,
  ownLock?: string,
): Promise<void> {
  const data = lockedDataOf(target)
  const engine = await (await tools.nodeHost(target.node.id, signal)).engine(signal)
  await assertNotRestoring(engine, data, signal, ownLock)
  await assertNotCopying(engine, target.hostPath?.path ?? target.volume, signal)
  if (target.share === null) return
  // Any node can restore a share. An unreachable node must not prevent the restore.
  const { nodes } = await tools.clusterState(signal)
  const others = [...nodes.values()].filter(({ id, state }) => id !== target.node.id && state === 'ready')
  const limit = withTimeout(signal, OTHER_NODE_TIMEOUT_MS)
  await Promise.all(
    others.map(async ({ id }) => {
      try {
        await assertNotRestoring(await (await tools.nodeHost(id, limit)).engine(limit), data, limit)
      } catch (error) {
        if (error instanceof AppError && error.code === 'volume.inUse') throw error
      }
    }),
  )
}
