// Checks the ports that a service publishes.
import { nonDatabasePorts } from '#shared/databases/databasePorts.ts'
import { findServiceExposures, listExposedTargets, toExposedService } from '#shared/state/serviceExposure.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { formatListener, readRelayedPorts } from '#shared/network/portRelay.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { isDesktopNode } from '#shared/swarm/capabilities.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import { formatList } from '#core/actions/previewText.ts'
import { stripStackPrefix } from '#core/compose/export/stackFileKeys.ts'
import { findNodesWithoutMesh, meshCause, meshRemedy } from '#core/state/health/routingMesh.ts'
import {
  findEligibleNodes,
  findPortConflicts,
  listPublishedPorts,
  publishedPorts,
  replicaCount,
  summarizeSpec,
} from '../../services/index.ts'
import { forEachService, warning, type Check } from '../check.ts'

export const checkPortConflicts: Check = (services, { state, otherPorts }) => {
  const ports = services.flatMap(({ name, after }) => publishedPorts(name, after))
  if (ports.length === 0) return []
  const ids = new Set(services.map(({ id }) => id))
  const others =
    otherPorts ?? listPublishedPorts([...state.services.values()].filter(({ id }) => !ids.has(id)))
  return findPortConflicts(ports, others)
}

/** Skips database ports, because `checkExposure` advises removing them. */
export const checkRoutingMesh = forEachService(({ name, after }, { state }) => {
  const ports = nonDatabasePorts(toExposedService(name, after))
    .filter(({ mode }) => mode === 'ingress')
    .map(({ published, target, protocol }) => `${published || target}/${protocol}`)
  const nodes = ports.length === 0 ? [] : findNodesWithoutMesh(state)
  if (nodes.length === 0) return null
  return warning(
    'plan.noMesh',
    name,
    `${ports.length === 1 ? 'Port' : 'Ports'} ${formatList(ports)} of ${name} will not respond on ${formatList(nodes)}: ${meshCause}.`,
    `${meshRemedy}.`,
  )
})

export const checkExposure: Check = (services) =>
  services.flatMap(({ name, after }) => {
    const service = toExposedService(name, after)
    const stack = after.Labels?.[STACK_LABEL] ?? ''
    return findServiceExposures(service)
      .filter(({ serious }) => serious)
      .map(({ kind, title, reason, fix }) => ({
        ...warning(`plan.${kind}`, name, `${title}.`, `${reason} ${fix}`),
        unpublish:
          kind === 'dockerSocket'
            ? undefined
            : { service: stripStackPrefix(stack, name) ?? name, targets: listExposedTargets(service, kind) },
      }))
  })

/** Swarm does not know the relay's ports, so it would start a task on a node where its port is taken. */
export const checkRelayConflicts: Check = (services, { state, removedIds }) => {
  const ids = new Set(services.map(({ id }) => id))
  const others = [...state.services.values()].filter(({ id }) => !ids.has(id) && !removedIds.has(id))
  const held = Map.groupBy(listPublishedPorts(others), ({ port }) => port)
  return services.flatMap(({ name, after }) =>
    publishedPorts(name, after).flatMap(({ port, host, address }) =>
      (held.get(port) ?? []).flatMap((other) => {
        // `checkPortHolders` compares the relay's ports with those of containers.
        if (!host || other.address === undefined || (address ?? other.address) !== other.address) return []
        const { constraints = [] } = others.find((each) => each.name === other.service) ?? {}
        const nodes = findEligibleNodes(name, after, [...state.nodes.values()]).filter((node) =>
          meetsConstraints(node, constraints),
        )
        if (nodes.length === 0) return []
        const message = `Port ${port} on ${formatNodes(nodes)} is taken by ${other.service}, so tasks of ${name} will fail there.`
        return warning('plan.portHeld', name, message, 'Publish a different port.')
      }),
    ),
  )
}

const formatNodes = (nodes: readonly SwarmNode[]): string => formatList(nodes.map(({ hostname }) => hostname))

/** Clients of a pinned service use its node's address, but a host port follows the task. */
export const checkUnpinnedPorts = forEachService(({ name, before, after }, { state }) => {
  const listHostPorts = (spec: ServiceSpec) =>
    publishedPorts(name, spec).flatMap(({ port, host }) => (host ? port : []))
  const current = new Set(listHostPorts(before ?? {}))
  const ports = [...new Set(listHostPorts(after))].filter((port) => current.has(port))
  if (before === null || ports.length === 0) return null
  const listAllowedNodes = (spec: ServiceSpec) => {
    const { constraints } = summarizeSpec(spec)
    return [...state.nodes.values()].filter((node) => meetsConstraints(node, constraints))
  }
  const [pinned, allowed] = [listAllowedNodes(before), listAllowedNodes(after)]
  if (pinned.length !== 1 || allowed.every((node) => pinned.includes(node))) return null
  const mayStay = allowed.some((node) => pinned.includes(node))
  if (mayStay && replicaCount(after) === null) return null
  return warning(
    'plan.hostPortMoves',
    name,
    `${name} ${mayStay ? 'may' : 'will'} stop responding on port ${formatList(ports)} of ${formatNodes(pinned)}, because a host port is open only on the node that runs the task.`,
    'Point its clients to the new node, or keep the constraint. A port in ingress mode responds on every node, but hides clients’ addresses.',
  )
})

export const checkRelayInVm = forEachService(({ name, after }, { state }) => {
  const ports = readRelayedPorts(after.Labels).map(formatListener)
  if (ports.length === 0 || ![...state.nodes.values()].some(isDesktopNode)) return null
  return warning(
    'plan.relayInVm',
    name,
    `The relay will listen on ${formatList(ports)} inside Docker’s virtual machine, so your computer may not reach it.`,
    'Publish the port on all addresses, or keep running the project with Compose.',
  )
})
