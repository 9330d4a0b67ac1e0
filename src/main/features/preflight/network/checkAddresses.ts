// Checks that the overlay networks have an address for every task.
import { describeFullNetwork, isAttached } from '#shared/network/fullNetworks.ts'
import { eligibleNodes } from '#shared/swarm/constraintMatch.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { warning, type Check } from '../check.ts'

export const checkAddresses: Check = (services, { state, removedIds, newNetworks = [] }) => {
  const nodes = [...state.nodes.values()]
  const changed = services.map(({ id, name, after }) => {
    const service = normalizeService({ ID: id ?? name, Version: { Index: 0 }, Spec: after })
    const { mode, constraints } = service
    if (mode.kind === 'replicated-job') return service
    const desired = mode.kind === 'replicated' ? mode.replicas : eligibleNodes(nodes, constraints).length
    return { ...service, desired }
  })
  const replacedIds = new Set([...removedIds, ...changed.map(({ id }) => id)])
  const all = [...changed, ...[...state.services.values()].filter(({ id }) => !replacedIds.has(id))]
  return [...state.networks.values(), ...newNetworks].flatMap((network) => {
    const service = changed.find((each) => each.desired > 0 && isAttached(each, network))
    const full = service && describeFullNetwork(network, all, nodes)
    return full
      ? warning('plan.networkFull', service.name, `${full.cause}. Some tasks will not start.`, full.remedy)
      : []
  })
}
