// Plans a stack's networks. Like the Docker CLI, a deploy never updates an existing network.
import type { AddressPool } from '#shared/network/fullNetworks.ts'
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { findNodeSubnetConflict, validateSubnets } from '#shared/network/networkValidation.ts'
import type { Json, StackRequests } from '#core/compose/buildDeployRequests.ts'
import { getPath, recordOf, stableStringify, textOf } from '#shared/util/json.ts'
import type { LiveNetwork } from '../model/readLiveSwarm.ts'
import type { Planned } from './planSecretsAndConfigs.ts'
import { networkFields, subnetsOf } from '../model/networkFields.ts'

const noRestart = { restarts: false, tasks: 0 } as const

interface ClusterInfo {
  readonly nodes: ReadonlyArray<{ readonly hostname: string; readonly address: string }>
}

/** Returns a plan item for each network, any problems, and the requests that create the missing networks. */
export function planNetworks(
  requests: StackRequests['networks'],
  live: readonly LiveNetwork[],
  stack: string,
  { nodes }: ClusterInfo,
): Planned<StackRequests['networks'][number]> {
  const planned = requests.map((request) => {
    const existing = live.find(({ name, stack: owner }) => name === request.name && owner === stack)
    const fields = networkFields(request.body)
    const base = { kind: 'network', name: request.name, fieldCount: fields.length, ...noRestart } as const
    if (existing === undefined) {
      const added = fields.map(([name, after]) => ({ name, now: null, after, drift: false }))
      return {
        item: { ...base, id: null, verb: 'create' as const, fields: added, note: '' },
        finding: [...findNameConflict(request.name, live), ...subnetFindings(request, live, nodes)],
        request,
      }
    }
    const differences = networkDifferences(request.body, existing)
    return {
      item: {
        ...base,
        id: existing.id,
        verb: 'leave' as const,
        fields: [],
        note: differences.length === 0 ? '' : 'Will not be changed',
      },
      finding: differences.length === 0 ? [] : [networkDiffers(request.name, differences)],
      request: null,
    }
  })
  return {
    items: planned.map(({ item }) => item),
    findings: planned.flatMap(({ finding }) => finding),
    desired: planned.flatMap(({ request }) => request ?? []),
  }
}

export const toAddressPool = ({ name, body }: StackRequests['networks'][number]): AddressPool => ({
  id: name,
  name,
  driver: textOf(getPath(body, 'Driver')),
  subnets: subnetsOf(body),
  ingress: false,
})

/**
 * Checks the subnets that a network requests. Swarm accepts a subnet that overlaps another network, but never
 * allocates addresses from it, so tasks would wait forever.
 */
function subnetFindings(
  { name, body }: StackRequests['networks'][number],
  live: readonly LiveNetwork[],
  nodes: ClusterInfo['nodes'],
): PlanFinding[] {
  const requested = subnetsOf(body).filter((subnet) => subnet !== '')
  const base = { item: name, kind: 'network', place: null } as const
  const swarm = live.filter(({ scope }) => scope === 'swarm')
  const errors = validateSubnets(
    requested.map((subnet) => ({ subnet })),
    swarm,
    textOf(getPath(body, 'Driver')) || 'overlay',
  ).map(({ message }) => ({
    ...base,
    severity: 'error' as const,
    code: 'plan.subnet',
    message: `Network ${name} cannot have the subnet ${requested.join(', ')}: ${message}`,
    hint: 'Choose a free subnet, or omit it to let Swarm choose.',
  }))
  const nodeOverlaps = requested.flatMap((subnet) => findNodeSubnetConflict(subnet, nodes) ?? [])
  return [
    ...errors,
    ...nodeOverlaps.map((message) => ({
      ...base,
      severity: 'warning' as const,
      code: 'plan.subnet',
      message: `Network ${name}: ${message}`,
      hint: 'Choose another subnet, or omit it to let Swarm choose.',
    })),
  ]
}

const networkDiffers = (name: string, differences: readonly string[]): PlanFinding => ({
  severity: 'warning',
  code: 'plan.networkDiffers',
  message: `Network ${name} already exists with different settings (${differences.join(', ')}). Swarm cannot update a network, so the existing settings will be kept.`,
  hint: 'To apply the new settings, rename the network, or remove the stack and deploy it again.',
  item: name,
  place: null,
})

function networkDifferences(body: Json, live: LiveNetwork): string[] {
  const subnets = subnetsOf(body)
  // Compare only the options that the file sets, because Docker adds others, such as the VXLAN ID.
  const haveOptionsChanged = Object.entries(recordOf(body['Options'])).some(
    ([key, value]) => live.options[key] !== value,
  )
  return [
    ...((textOf(body['Driver']) || 'overlay') === live.driver ? [] : ['driver']),
    ...((body['Internal'] === true) === live.internal ? [] : ['internal']),
    ...((body['Attachable'] === true) === live.attachable ? [] : ['attachable']),
    ...(subnets.length === 0 || stableStringify(subnets) === stableStringify(live.subnets) ? [] : ['subnet']),
    ...(haveOptionsChanged ? ['options'] : []),
  ]
}

/** `findNetworkConflicts` checks the local networks. */
function findNameConflict(name: string, live: readonly LiveNetwork[]): PlanFinding[] {
  if (!live.some((each) => each.name === name && each.scope === 'swarm')) return []
  return [
    {
      severity: 'error',
      code: 'plan.nameTaken',
      message: `A network named ${name} already exists outside this stack.`,
      hint: 'Rename the network, or mark it as external to use the existing one.',
      item: name,
      kind: 'network',
      place: null,
    },
  ]
}
