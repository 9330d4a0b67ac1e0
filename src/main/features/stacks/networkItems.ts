// Networks of the plan. One that is there is never changed, as the docker CLI leaves it.
import type { PlanFinding } from '../../../shared/model/stack.ts'
import { nodesNetworkFault, subnetFaults } from '../../../shared/network/networkCheck.ts'
import type { Json, StackRequests } from '../../core/compose/stackRequests.ts'
import { at, listOf, recordOf, stable, textOf } from '../../../shared/util/json.ts'
import type { LiveNetwork } from './liveStack.ts'
import type { Planned } from './objectItems.ts'

const still = { restarts: false, tasks: 0 } as const

interface Surroundings {
  /** The name of the manager that `live` was read from. */
  readonly manager: string
  readonly nodes: ReadonlyArray<{ readonly hostname: string; readonly address: string }>
}

/** @returns as `wanted` those to be created */
export function planNetworks(
  requests: StackRequests['networks'],
  live: readonly LiveNetwork[],
  stack: string,
  { manager, nodes }: Surroundings,
): Planned<StackRequests['networks'][number]> {
  const planned = requests.map((request) => {
    const found = live.find(({ name, stack: owner }) => name === request.name && owner === stack)
    const fields = networkFields(request.body)
    const base = { kind: 'network', name: request.name, fieldCount: fields.length, ...still } as const
    if (found === undefined) {
      const added = fields.map(([name, after]) => ({ name, now: null, after, drift: false }))
      return {
        item: { ...base, id: null, verb: 'create' as const, fields: added, note: '' },
        finding: [...nameTaken(request, live, manager), ...subnetFindings(request, live, nodes)],
        request,
      }
    }
    const differ = networkDifferences(request.body, found)
    return {
      item: {
        ...base,
        id: found.id,
        verb: 'leave' as const,
        fields: [],
        note: differ.length === 0 ? '' : 'Stays as it is',
      },
      finding: differ.length === 0 ? [] : [networkDiffers(request.name, differ)],
      request: null,
    }
  })
  return {
    items: planned.map(({ item }) => item),
    findings: planned.flatMap(({ finding }) => finding),
    wanted: planned.flatMap(({ request }) => request ?? []),
  }
}

const subnetsOf = (body: Json): string[] =>
  listOf(at(body, 'IPAM', 'Config')).map((each) => textOf(at(each, 'Subnet')))

/** Swarm takes a subnet that overlaps, and then gives the network no addresses: its tasks wait for ever. */
function subnetFindings(
  { name, body }: StackRequests['networks'][number],
  live: readonly LiveNetwork[],
  nodes: Surroundings['nodes'],
): PlanFinding[] {
  const asked = subnetsOf(body).filter((subnet) => subnet !== '')
  const base = { item: name, kind: 'network', place: null } as const
  const swarm = live.filter(({ scope }) => scope === 'swarm')
  const faults = subnetFaults(
    asked.map((subnet) => ({ subnet })),
    swarm,
  ).map(({ message }) => ({
    ...base,
    severity: 'error' as const,
    code: 'plan.subnet',
    message: `Network ${name} cannot have the subnet ${asked.join(', ')}: ${message}`,
    hint: 'Choose a free subnet, or leave it out: Swarm then chooses one.',
  }))
  const own = asked.flatMap((subnet) => nodesNetworkFault(subnet, nodes) ?? [])
  return [
    ...faults,
    ...own.map((message) => ({
      ...base,
      severity: 'warning' as const,
      code: 'plan.subnet',
      message: `Network ${name}: ${message}`,
      hint: 'Choose another subnet, or leave it out: Swarm then chooses one.',
    })),
  ]
}

const networkDiffers = (name: string, differ: readonly string[]): PlanFinding => ({
  severity: 'warning',
  code: 'plan.networkDiffers',
  message: `Network ${name} is there with another ${differ.join(', ')} than the file says. It stays as it is: Swarm cannot change a network.`,
  hint: 'Remove the stack first, or give the network another name.',
  item: name,
  place: null,
})

/** Of the body of POST /networks/create, as a stack file names them. */
export function networkFields(body: Json): Array<readonly [string, string]> {
  const subnets = subnetsOf(body)
  return [
    ['driver', textOf(body['Driver']) || 'overlay'],
    ...(body['Internal'] === true ? ([['internal', 'true']] as const) : []),
    ...(body['Attachable'] === true ? ([['attachable', 'true']] as const) : []),
    ...(subnets.length === 0 ? [] : ([['ipam.subnets', subnets.join(', ')]] as const)),
    ...Object.entries(recordOf(body['Options'])).map(
      ([key, value]) => [`driver_opts.${key}`, String(value)] as const,
    ),
  ]
}

function networkDifferences(body: Json, live: LiveNetwork): string[] {
  const subnets = subnetsOf(body)
  // The engine adds options of its own, as the vxlan id.
  const options = Object.entries(recordOf(body['Options'])).some(
    ([key, value]) => live.options[key] !== value,
  )
  return [
    ...((textOf(body['Driver']) || 'overlay') === live.driver ? [] : ['driver']),
    ...((body['Internal'] === true) === live.internal ? [] : ['internal']),
    ...((body['Attachable'] === true) === live.attachable ? [] : ['attachable']),
    ...(subnets.length === 0 || stable(subnets) === stable(live.subnets) ? [] : ['subnet']),
    ...(options ? ['options'] : []),
  ]
}

function nameTaken(
  { name, body }: StackRequests['networks'][number],
  live: readonly LiveNetwork[],
  manager: string,
): PlanFinding[] {
  const holders = live.filter((each) => each.name === name)
  const taken = {
    severity: 'error',
    code: 'plan.nameTaken',
    item: name,
    kind: 'network',
    place: null,
  } as const
  if (holders.some(({ scope }) => scope === 'swarm')) {
    return [
      {
        ...taken,
        message: `There is a network ${name} already that is not of this stack.`,
        hint: 'Give it another name, or mark it as external to use it.',
      },
    ]
  }
  // Older engines are asked not to mind, and make the swarm's beside it.
  if (holders.length === 0 || body['CheckDuplicate'] === false) return []
  return [
    {
      ...taken,
      message: `There is a network ${name} on ${manager} already that belongs to that one machine, as docker compose makes them.`,
      hint: `Take that Compose project down there, remove the network (docker network rm ${name}), or give the stack or the network another name.`,
    },
  ]
}
