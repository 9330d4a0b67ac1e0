import type { Service } from '#shared/model/swarm/service.ts'
import type { ClusterState } from '#core/state/clusterState.ts'

/** Finds a service by its id or name. */
export const findService = (
  { services }: Pick<ClusterState, 'services'>,
  reference: string,
): Service | undefined =>
  services.get(reference) ?? [...services.values()].find(({ name }) => name === reference)
