// Checks whether a setup is ready to run. Each error names the field that the user needs to fix.
import { AppError } from '#shared/errors.ts'
import type {
  MachineFinding,
  MachineCheck,
  ReachProbe,
  Repair,
  SetupChoices,
  SetupMachine,
} from '#shared/model/setup/setup.ts'
import { isRepaired } from './automaticFixes.ts'
import type { RunSpec, MachineSpec } from './setupDocument.ts'

export interface ReadinessInput {
  readonly setupId: string
  readonly kind: 'new' | 'join'
  /** The connection to the existing swarm. */
  readonly connectionId: string | null
  readonly choices: SetupChoices
  readonly checks: readonly MachineCheck[]
  /**
   * The results of checking each server on its own. Roles are recommended from these results alone, because
   * the checks between servers need the roles as input.
   */
  readonly localChecks: readonly MachineCheck[]
  readonly checking: boolean
  readonly reach: readonly ReachProbe[]
  /** True if there was no other server to test connectivity with. */
  readonly isAlone?: boolean
  /** Node counts of the existing swarm. Both are 0 for a new swarm. */
  readonly existing: { readonly managers: number; readonly workers: number }
  readonly secretsMissing: readonly string[]
  /** The names of the other saved connections. A new swarm must not reuse any of these names. */
  readonly takenNames: readonly string[]
  /** The settings of the previous setup attempt. `startedIds` lists the servers that the attempt changed. */
  readonly previous: RunSpec | null
  readonly startedIds: ReadonlySet<string>
  readonly skippedIds?: readonly string[]
  readonly repairs: readonly Repair[]
}

/** The name to show until the server's hostname is known. */
export function hostOf({ way: route }: SetupMachine): string {
  if (route.kind === 'local') return 'this computer'
  return route.kind === 'own' ? route.endpoint.host : route.host
}

/**
 * Returns true if the problem prevents the setup from running. A problem no longer blocks the setup if the
 * user has selected its fix. The user can also choose to ignore connectivity problems.
 */
function isBlocking(
  machineId: string,
  finding: MachineFinding,
  { choices, repairs }: ReadinessInput,
): boolean {
  if (finding.severity !== 'blocking' || isRepaired(finding, repairs)) return false
  return !(finding.about === 'reachability' && choices.accepted.includes(`${machineId}/${finding.about}`))
}

/** Throws AppError `setup.notReady` with the field to fix. */
export function assertReady(input: ReadinessInput): void {
  const { choices, checks, reach, previous, startedIds } = input
  if (choices.machines.length === 0) throw notReadyError('This setup has no servers.', 'choices.machines')
  if (input.checking) {
    throw new AppError('setup.notReady', 'The check is still in progress.', {
      field: 'checks',
      details: { isChecking: true },
    })
  }
  if (input.kind === 'new' && input.takenNames.some((name) => sameName(name, choices.name))) {
    throw notReadyError(`A connection named ${choices.name} already exists.`, 'choices.name')
  }
  for (const machine of choices.machines) {
    const name = checks.find(({ machineId }) => machineId === machine.id)?.facts?.hostname ?? hostOf(machine)
    if (input.secretsMissing.includes(machine.id)) {
      throw notReadyError(`The password or passphrase for ${name} is missing.`, 'secretsMissing', machine.id)
    }
    const check = checks.find(({ machineId }) => machineId === machine.id)
    // A server that was part of an earlier setup attempt does not need a check result here. The preflight
    // step checks that server again when the setup runs.
    const knownBefore = previous?.machines.some(({ id }) => id === machine.id) ?? false
    if (knownBefore && (check === undefined || input.skippedIds?.includes(machine.id) === true)) continue
    if (check?.state !== 'done')
      throw notReadyError(`${name} has not been checked yet.`, 'checks', machine.id)
    const blocker = check.findings.find(
      (finding) =>
        isBlocking(machine.id, finding, input) && !(finding.about === 'swarm' && startedIds.has(machine.id)),
    )
    if (blocker !== undefined) throw notReadyError(`${name}: ${blocker.text}.`, 'checks', machine.id)
    if (check.facts === null) throw notReadyError(`${name} could not be inspected.`, 'checks', machine.id)
    const advertise = choices.plans[machine.id]?.advertise ?? null
    if (advertise !== null && !check.facts.addresses.some(({ address }) => address === advertise)) {
      throw notReadyError(
        `${name} does not have the address ${advertise}. Available addresses: ${check.facts.addresses.map(({ address }) => address).join(', ') || 'none'}. To join servers behind separate NATs, connect them with a VPN first.`,
        `choices.plans.${machine.id}.advertise`,
        machine.id,
      )
    }
  }
  const hasNewServers = choices.machines.some(({ id }) => !previous?.machines.some((each) => each.id === id))
  if (
    reach.length === 0 &&
    input.isAlone !== true &&
    hasNewServers &&
    (choices.machines.length > 1 || input.kind === 'join')
  ) {
    throw notReadyError('Connectivity between the servers has not been tested yet.', 'reach')
  }
}

/** Throws AppError `setup.notReady` for problems that appear only after roles and addresses are assigned. */
export function validateAssignments({ kind }: ReadinessInput, machines: readonly MachineSpec[]): void {
  const managers = machines.filter(({ role }) => role === 'manager').length
  if (kind === 'new' && managers === 0) {
    throw notReadyError('A swarm needs at least one manager.', 'choices.plans')
  }
  const namesByAddress = new Map<string, string>()
  for (const { address, name, id } of machines) {
    const duplicate = namesByAddress.get(address)
    if (duplicate !== undefined) {
      throw notReadyError(
        `${name} and ${duplicate} would both advertise the address ${address}.`,
        `choices.plans.${id}.advertise`,
        id,
      )
    }
    namesByAddress.set(address, name)
  }
}

const sameName = (a: string, b: string): boolean => a.toLowerCase() === b.toLowerCase()

export const notReadyError = (message: string, field: string, machineId?: string): AppError =>
  new AppError('setup.notReady', message, {
    field,
    ...(machineId === undefined ? {} : { details: { machineId } }),
  })
