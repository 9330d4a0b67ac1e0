// Gives a stack's copy its own networks and published ports.
import {
  formatListener,
  isLoopbackAddress,
  isRelay,
  readRelayedPorts,
} from '../../../../shared/network/portRelay.ts'
import { STACK_LABEL } from '../../../../shared/util/dockerLabels.ts'
import type { LiveStack } from '../../../core/compose/export/deployedObjectSchemas.ts'
import { stripStackPrefix } from '../../../core/compose/export/stackFileKeys.ts'
import { type CopyContext, createRenamer } from './copyContext.ts'

/** Returns the new network names by their old names. */
export function separateNetworks(context: CopyContext, copy: LiveStack): Map<string, string> {
  const { original, name, isOtherCluster, changes, warnings } = context
  const rename = createRenamer(
    context,
    original.networks.map(({ Name }) => Name),
  )
  const owned = copy.networks.filter(({ Labels }) => Labels[STACK_LABEL] === original.stack)
  for (const { Spec } of copy.services) {
    const key = stripStackPrefix(original.stack, Spec.Name) ?? Spec.Name
    for (const attachment of Spec.TaskTemplate.Networks) {
      const network = copy.networks.find(({ Id, Name }) => [Id, Name].includes(attachment.Target))
      attachment.Target = network?.Id ?? attachment.Target
      if (isOtherCluster || owned.some((each) => each === network)) continue
      const shared = network?.Name ?? attachment.Target
      for (const alias of attachment.Aliases)
        if (alias !== key) changes.add(`The alias ${alias} on the network ${shared} is removed.`)
      attachment.Aliases = []
      warnings.add(
        shared === 'host'
          ? `${key} uses the node’s network, so it competes for the original’s ports.`
          : `On the network ${shared}, “${key}” will reach both stacks. If clients use that name, rename the service.`,
      )
    }
  }
  const names = new Map(owned.map(({ Name }) => [Name, rename(Name)]))
  for (const network of owned) {
    network.Name = rename(network.Name)
    network.Labels = { ...network.Labels, [STACK_LABEL]: name }
    network.IPAM = null
  }
  return names
}

export function releasePorts({ changes }: CopyContext, copy: LiveStack): void {
  for (const { EndpointSpec: endpoint } of copy.services.map(({ Spec }) => Spec)) {
    if (!endpoint) continue
    for (const port of endpoint.Ports) {
      if (port.PublishedPort !== 0)
        changes.add(`Swarm publishes a free port instead of ${port.PublishedPort}.`)
      port.PublishedPort = 0
    }
    endpoint.Ports = [...new Map(endpoint.Ports.map((port) => [JSON.stringify(port), port])).values()]
  }
}

/** The port relay cannot pick a free port, and another cluster has only the loopback addresses in common. */
export function omitPortRelay({ original, isOtherCluster, warnings }: CopyContext): LiveStack['services'] {
  const ports = original.services.flatMap(({ Spec }) => readRelayedPorts(Spec.Labels))
  if (isOtherCluster && ports.every(({ address }) => isLoopbackAddress(address))) return original.services
  for (const port of ports)
    warnings.add(
      `The copy does not listen on ${formatListener(port)}. To reach ${port.service}, forward or publish its port ${port.target}.`,
    )
  return original.services.filter(({ Spec }) => !isRelay(Spec))
}
