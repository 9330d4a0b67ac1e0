// Reports a service that runs without its data, and offers the pins that resolve it.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { localData, type Service } from '#shared/model/swarm/service.ts'
import { eligibleNodes } from '#shared/swarm/constraintMatch.ts'
import { replaces } from '#shared/swarm/nodeIdentity.ts'
import type { ClusterState } from '../clusterState.ts'
import { finding, type HealthFinding } from './finding.ts'

type Nodes = ClusterState['nodes']

const offerPin = (verb: string, service: string, { id, hostname }: SwarmNode): HealthFinding['action'] => ({
  label: `${verb} ${hostname}`,
  action: { kind: 'service.pin', pins: [{ service, node: id }] },
})

export function checkDataLocation(service: Service, nodes: Nodes): HealthFinding[] {
  const { id, name, data, mode, withoutData } = service
  const [first] = withoutData
  if (first === undefined) return []
  const { sources = localData(data), movedTo } = first
  const names = [
    ...new Set(withoutData.map(({ node, hostname }) => nodes.get(node)?.hostname ?? hostname ?? node)),
  ]
  const hostnames = names.join(', ')
  const hasOneReplica = mode.kind === 'replicated' && mode.replicas <= 1
  const dataNode = nodes.get(first.node)
  const [available] = eligibleNodes(hasOneReplica && dataNode ? [dataNode] : [], [])
  const back = available ? offerPin('Return to', name, available) : null
  const common = { kind: 'dataLeft', link: { kind: 'service', id, name } } as const
  if (movedTo !== undefined) {
    const current = movedTo.join(', ')
    const isRenamed = current !== sources.join(', ')
    return [
      finding({
        ...common,
        severity: 'critical',
        text: `${name} is running on old data that a move left behind`,
        because: `its current data is in ${current} on ${hostnames}`,
        remedy: `Constrain the service to ${hostnames}${isRenamed ? ` and mount ${current}` : ''}, in its stack file too. Anything written to the old copy stays there.`,
        action: isRenamed ? null : back,
      }),
    ]
  }
  const node = nodes.get(first.runsOn ?? '')
  const [here = 'another node', there = ''] = [node?.hostname, names[0]]
  const isNamesake =
    here === there && node !== undefined && dataNode !== undefined && !replaces(node, dataNode)
  const left = {
    ...common,
    severity: 'degraded',
    text: `${name} started on ${here} ${first.empty ? 'without its data' : 'with old data'}`,
    because: isNamesake
      ? `its data is on another node named ${there} (${first.node})${describeState(dataNode)}`
      : here === there
        ? `its data is on an earlier node named ${there}`
        : `its data is on ${hostnames}${names.length === 1 ? describeState(dataNode) : ''}`,
  } as const
  if (!hasOneReplica)
    return [
      finding({
        ...left,
        remedy: `Constrain the service to the nodes whose data it should use. To continue without that data, add ${here === there ? `node.id!=${first.node}` : `node.hostname!=${there}`}. If the replicas do not need their data, list its mount path in the service label swarmdeck.data.disposable.`,
      }),
    ]
  const restore = `${sources.join(', ')} from a backup`
  const recovery = available
    ? `Pin the service ${isNamesake ? `with node.id==${first.node}` : `to ${there}`} to use that data.`
    : dataNode === undefined || (here === there && !isNamesake)
      ? `Restore ${restore}.`
      : `${dataNode.state === 'ready' ? 'Activate' : 'Start'} ${isNamesake ? `that node and pin the service with node.id==${first.node}` : `${there} and pin the service to it`}, or restore ${restore}.`
  const stay = node?.state === 'ready' ? offerPin('Stay on', name, node) : null
  return [
    finding({
      ...left,
      remedy: `${recovery} To keep the data that the service uses now, pin it ${here === there ? `with node.id==${first.runsOn}` : `to ${here}`}.`,
      action: back,
      ...(stay && { alternative: stay }),
    }),
  ]
}

function describeState(node: SwarmNode | undefined): string {
  if (node === undefined) return ', which was removed'
  if (node.state !== 'ready') return ', which is down'
  return { active: '', drain: ', which is drained', pause: ', which is paused' }[node.availability]
}
