// Recognizes the events of Swarmdeck's temporary services. An event has no labels, and such a service is often
// gone before it can be inspected, so only its generated name remains.
import type { SwarmEvent } from '#shared/state/cluster.ts'
import type { ClusterState } from '#core/state/clusterState.ts'

const HELPER_NAME = /^swarmdeck-(?:backup-[0-9a-f]{12}|(?:verify-[0-9a-f]{8}|network-test)(?:-mesh)?)$/
const ONE_OFF_NAME = /^(.+)-run-[0-9a-f]{8}$/

export const isHelperEvent = ({ actorName }: SwarmEvent): boolean => HELPER_NAME.test(actorName)

/** A one-off task is named after its service. Unlike a user's service, it is not in the cluster state. */
export function isOneOffEvent({ type, actorId, actorName }: SwarmEvent, { services }: ClusterState): boolean {
  const [, source] = ONE_OFF_NAME.exec(actorName) ?? []
  if (type !== 'service' || source === undefined || services.has(actorId)) return false
  return services.values().some(({ name }) => name.slice(0, 50) === source)
}
