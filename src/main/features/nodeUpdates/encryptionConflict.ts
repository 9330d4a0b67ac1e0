// Predicts whether upgrading Docker on one node at a time would interrupt encrypted networks.
import type { NodeUpdates } from '#shared/model/nodeUpdates.ts'
import { describeEncryptionConflict } from '#core/docker/engineBugs.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { usesNetwork } from '#core/state/health/engineBugFindings.ts'
import { ENGINE_PACKAGE, selectPackages } from './packageScripts.ts'
import type { UpdateAction } from './updatePlan.ts'

/** Returns null if the nodes are already incompatible, because an update is the way to repair that. */
export function predictEncryptionConflict(
  { nodes, networks, services }: ClusterState,
  updates: readonly Pick<NodeUpdates, 'pending'>[],
  { dockerMajor }: UpdateAction,
): string | null {
  const current = [...nodes.values()].flatMap(({ state, engineVersion }) =>
    state === 'down' ? [] : engineVersion,
  )
  const isUsed = [...networks.values()].some(
    (network) => network.encrypted && [...services.values()].some((service) => usesNetwork(service, network)),
  )
  if (!isUsed || current.length < 2 || describeEncryptionConflict(current) !== null) return null
  const next = updates
    .flatMap(({ pending }) => (pending === null ? [] : selectPackages(pending, dockerMajor).install))
    .flatMap(({ name, version }) => (ENGINE_PACKAGE.test(name) ? version : []))
  return describeEncryptionConflict([...current, ...next])
}
