// Gives a stack's copy its own networks and published ports.
import { formatListener, isLoopbackAddress, isRelay, readRelayedPorts } from '#shared/network/portRelay.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { liveNetwork, type LiveNetwork, type LiveStack } from '#core/compose/export/deployedObjectSchemas.ts'
import { stripStackPrefix } from '#core/compose/export/stackFileKeys.ts'
import { type CopyContext, createRenamer } from './copyContext.ts'

/** Returns the new network names by their old names. */
export function separateNetworks(context: CopyContext, copy: LiveStack): Map<string, string> {
  const { original, name, isOtherCluster, changes, warnings } = context
  const rename = createRenamer(
    context,
    original.networks.map(({ Name }) => Name),
  )
  const owned = copy.networks.filter(({ Labels }) => Labels[STACK_LABEL] === original.stack)
  if (context.fill) owned.push(...replaceSharedNetworks(context, copy, owned))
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
  // A label that names a shared network still means that network.
  const renamed = owned.filter(({ Labels }) => Labels[STACK_LABEL] === original.stack)
  const names = new Map(renamed.map(({ Name }) => [Name, rename(Name)]))
  for (const network of owned) {
    network.Name = rename(network.Name)
    network.Labels = { ...network.Labels, [STACK_LABEL]: name }
    network.IPAM = null
  }
  return names
}

/**
 * A copy with real data must not answer the original's clients, or reach its databases. Each shared network gets a
 * private counterpart, and only a service that Traefik routes also stays on Traefik's network.
 */
function replaceSharedNetworks(
  { original, warnings }: CopyContext,
  copy: LiveStack,
  owned: readonly LiveNetwork[],
) {
  const added: LiveNetwork[] = []
  const toName = (target: string): string => copy.networks.find(({ Id }) => Id === target)?.Name ?? target
  const attached = copy.services.flatMap(({ Spec }) =>
    Spec.TaskTemplate.Networks.map(({ Target }) => toName(Target)),
  )
  for (const shared of new Set(attached)) {
    if (shared === 'host' || owned.some(({ Name }) => Name === shared)) continue
    const Id = `copy of ${shared}`
    const isOnShared = ({ Target }: { readonly Target: string }) => toName(Target) === shared
    const members = copy.services.filter(({ Spec }) => Spec.TaskTemplate.Networks.some(isOnShared))
    const routed = members.filter(
      ({ Spec: { Labels } }) =>
        Labels['traefik.enable'] !== 'false' &&
        Object.keys(Labels).some((key) => /^traefik\.(http|tcp)\./.test(key)) &&
        (Labels['traefik.swarm.network'] ?? Labels['traefik.docker.network'] ?? shared) === shared,
    )
    if (members.length === routed.length) continue
    added.push(liveNetwork.parse({ Id, Name: `${shared}-private`, Driver: 'overlay', Scope: 'swarm' }))
    for (const member of members) {
      const task = member.Spec.TaskTemplate
      task.Networks = task.Networks.flatMap((each) =>
        isOnShared(each) ? [{ ...each, Target: Id }, ...(routed.includes(member) ? [each] : [])] : each,
      )
    }
    if (routed.length > 0)
      warnings.add(
        `On the network ${shared}, the copy can also reach the services of ${original.stack}, which have the same short names. Use the copy’s full names before you start it.`,
      )
  }
  Object.assign(copy, { networks: [...copy.networks, ...added] })
  return added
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
