import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import { hostOf } from '#core/docker/membership/savedSwarmAddresses.ts'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { findOldRaftAddress } from '#core/state/staleRaftAddress.ts'

/** Call this before restarting Docker on a worker, which then connects only to the managers' Raft addresses. */
export async function assertRaftAddress(manager: Engine, signal: AbortSignal): Promise<void> {
  const [connected, nodes] = await Promise.all([readMembership(manager, signal), listNodes(manager, signal)])
  const stale = findOldRaftAddress(nodes, connected)
  if (stale === null) return
  throw new AppError(
    'swarm.oldAddress',
    `The overlay network does not work yet, because ${stale.name} is still listed at its old address, ${hostOf(stale.told)}.`,
    { hint: 'Choose “Update address…” on the Cluster page, then resume the setup.' },
  )
}
