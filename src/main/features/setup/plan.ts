// Plans the setup steps in display order, with their dependencies and equivalent Docker commands. Join tokens
// are always masked.
import { joinCommand, maskedToken } from '#shared/actions/cluster.ts'
import { isPortRestriction, type Repair, type SetupStep } from '#shared/model/setup/setup.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { DEFAULT_DATA_PATH_PORT } from '#shared/model/swarm/swarm.ts'
import { joinHostPort } from '#core/docker/membership/savedSwarmAddresses.ts'
import { memberNodeId } from './check/existingSwarm.ts'
import { LEAVE_REMEDY_ID } from './probe/findings/swarmMembership.ts'
import { allowCommand, restrictCommands } from './firewallPlan.ts'
import type { RunSpec, MachineSpec } from './setupDocument.ts'
import { DEFAULT_POOL } from '#shared/network/addresses.ts'

export interface PlannedStep extends SetupStep {
  readonly id: string
  readonly kind:
    | 'prepare'
    | 'preflight'
    | 'init'
    | 'leaveOut'
    | 'join'
    | 'verify'
    | 'firewall'
    | 'allow'
    | 'restrict'
    | 'lock'
  /** IDs of the steps that must finish first. */
  readonly needs: readonly string[]
}

/**
 * The label on every object that a setup creates. The setup uses it to recognize those objects after a
 * crash.
 */
export const setupLabel = 'swarmdeck.setup'

/** Managers join one at a time. Workers join in parallel as soon as the swarm exists. */
export function planSteps(
  spec: RunSpec,
  repairs: readonly Repair[] = [],
  skippedIds: ReadonlySet<string> = new Set(),
): PlannedStep[] {
  const first = spec.machines.find(({ id }) => id === spec.first) ?? null
  const rest = spec.machines.filter((machine) => machine !== first && !skippedIds.has(machine.id))
  const steps: PlannedStep[] = []
  const add = (step: PlannedStep): string => {
    steps.push(step)
    return step.id
  }
  // Different servers are fixed in parallel. Each server runs one fix at a time, because concurrent package
  // manager commands would conflict.
  const lastPrepareStepIds = new Map<string, string>()
  // The nodes open their firewalls only after a server has left. Otherwise, it would reconnect with its old node ID.
  const leaveStepIds = repairs.flatMap(({ id }) =>
    id.endsWith(`/${LEAVE_REMEDY_ID}`) ? `prepare:${id}` : [],
  )
  for (const { id, machineId, title, commands } of repairs.filter((each) => !isPortRestriction(each))) {
    const previousStepId = lastPrepareStepIds.get(machineId)
    const firstNeeds = memberNodeId(machineId) === null ? [] : leaveStepIds
    const needs = previousStepId === undefined ? firstNeeds : [previousStepId]
    lastPrepareStepIds.set(
      machineId,
      add({ id: `prepare:${id}`, kind: 'prepare', machineId, title, commands, needs }),
    )
  }
  const preflightId = add({
    id: 'preflight',
    kind: 'preflight',
    machineId: null,
    title: 'Check all servers',
    commands: ['docker info', ...(spec.kind === 'join' ? ['docker node ls'] : [])],
    needs: [...lastPrepareStepIds.values()],
  })
  const firewallId =
    spec.firewall?.swarmRules === undefined || (spec.kind === 'new' && rest.length === 0)
      ? preflightId
      : add({
          id: 'firewall',
          kind: 'firewall',
          machineId: null,
          title: 'Add missing firewall rules between the nodes',
          commands: ['# only if blocked: allow the swarm ports and ESP from the address of each other node'],
          needs: [preflightId],
        })
  const serversReadyId =
    spec.firewall?.hasRules === true
      ? add({
          id: 'allow',
          kind: 'allow',
          machineId: null,
          title: 'Open the swarm ports to the new servers',
          commands: [allowCommand],
          needs: [firewallId],
        })
      : firewallId
  const initStepId =
    first === null
      ? serversReadyId
      : add({
          id: `init:${first.id}`,
          kind: 'init',
          machineId: first.id,
          title: `Create the swarm on ${first.name}`,
          commands: initCommands(spec, first),
          needs: [serversReadyId],
        })
  let previousStepId = initStepId
  for (const { id, name } of spec.machines.filter((machine) => skippedIds.has(machine.id))) {
    previousStepId = add({
      id: `leaveOut:${id}`,
      kind: 'leaveOut',
      machineId: id,
      title: `Continue without ${name}`,
      commands: [shellLine(['docker', 'node', 'rm', '--force', name])],
      needs: [previousStepId],
    })
  }
  const swarmReadyStepId = previousStepId
  const join = (machine: MachineSpec, needs: string): string =>
    add({
      id: `join:${machine.id}`,
      kind: 'join',
      machineId: machine.id,
      title: `Join ${machine.name} as a ${machine.role}`,
      commands: joinCommands(machine, first?.address ?? ''),
      needs: [needs],
    })
  const joinStepIds = [swarmReadyStepId]
  for (const machine of rest.filter(({ role }) => role === 'manager'))
    joinStepIds.push((previousStepId = join(machine, previousStepId)))
  for (const machine of rest.filter(({ role }) => role === 'worker'))
    joinStepIds.push(join(machine, swarmReadyStepId))
  const verifyStepId = add({
    id: 'verify',
    kind: 'verify',
    machineId: null,
    title:
      spec.verifyImage === null ? 'Check that all nodes are ready' : 'Test the network between all nodes',
    commands: verifyCommands(spec),
    needs: joinStepIds,
  })
  const lastStepId =
    spec.firewall?.machineIds.some((id) => !skippedIds.has(id)) === true
      ? add({
          id: 'restrict',
          kind: 'restrict',
          machineId: null,
          title: 'Allow only nodes to reach the swarm ports',
          commands: restrictCommands,
          needs: [verifyStepId],
        })
      : verifyStepId
  if (spec.kind === 'new' && spec.options.autolock) {
    add({
      id: 'lock',
      kind: 'lock',
      machineId: null,
      title: 'Turn autolock on',
      commands: ['docker swarm update --autolock=true'],
      // Autolock must not be turned on until all managers have joined. See run/autolock.ts.
      needs: [lastStepId],
    })
  }
  return steps
}

const DEFAULT_SUBNET_BITS = 24

/**
 * Returns the address pools for `docker swarm init`. Docker applies a custom subnet size only together with a
 * pool, so the default pool is passed explicitly if the user changed only the size.
 */
export function poolsOf({ addressPools, subnetSize }: RunSpec['options']): readonly string[] {
  return addressPools.length === 0 && subnetSize !== DEFAULT_SUBNET_BITS ? [DEFAULT_POOL] : addressPools
}

function initCommands({ options }: RunSpec, { address }: MachineSpec): string[] {
  const pools = poolsOf(options)
  return [
    shellLine([
      'docker',
      'swarm',
      'init',
      '--advertise-addr',
      address,
      ...pools.flatMap((pool) => ['--default-addr-pool', pool]),
      ...(pools.length === 0 ? [] : ['--default-addr-pool-mask-length', String(options.subnetSize)]),
      ...(options.dataPathPort === DEFAULT_DATA_PATH_PORT
        ? []
        : ['--data-path-port', String(options.dataPathPort)]),
    ]),
  ]
}

/** @param manager the manager's address, or an empty string if it is not known until the step runs */
const joinCommands = ({ address }: MachineSpec, manager: string): string[] => [
  joinCommand(maskedToken, joinHostPort(manager || 'MANAGER', '2377'), ['--advertise-addr', address]),
]

/** The name of the temporary service and network that the overlay test creates. */
export const testResourceName = ({ setupId }: Pick<RunSpec, 'setupId'>): string =>
  `swarmdeck-verify-${setupId.slice(0, 8)}`

function verifyCommands(spec: RunSpec): string[] {
  const { verifyImage } = spec
  if (verifyImage === null) return ['docker node ls']
  const name = testResourceName(spec)
  return [
    'docker node ls',
    shellLine(['docker', 'network', 'create', '--driver', 'overlay', name]),
    `docker service create --name ${name} --mode global --endpoint-mode dnsrr --network ${name} ${shellLine([verifyImage])} httpd -f -p 8080 -h /tmp/w`,
    `docker service create --name ${name}-mesh --publish FREE_PORT:8080 --network ${name} ${shellLine([verifyImage])} httpd -f -p 8080 -h /tmp/w`,
    shellLine(['docker', 'service', 'rm', name, `${name}-mesh`]),
    shellLine(['docker', 'network', 'rm', name]),
    '# only on a new node that the others cannot reach: sudo systemctl restart docker',
  ]
}
