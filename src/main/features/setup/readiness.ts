// Whether a set-up can be run: what is missing, and where the user settles it. Pure.
import { AppError } from '../../../shared/errors.ts'
import type {
  Finding,
  MachineCheck,
  ReachProbe,
  Repair,
  SetupChoices,
  SetupMachine,
} from '../../../shared/model/setup.ts'
import { isRepaired } from './repairs.ts'
import type { RunScene, SceneMachine } from './setupDocument.ts'

/** What is known when a plan is made. */
export interface Known {
  readonly setupId: string
  readonly kind: 'new' | 'join'
  /** Of the swarm that is joined. */
  readonly connectionId: string | null
  readonly choices: SetupChoices
  readonly checks: readonly MachineCheck[]
  /** The same without what shows side by side: roles are recommended by these, and who reaches whom follows from roles. */
  readonly own: readonly MachineCheck[]
  /** A check is under way. */
  readonly checking: boolean
  readonly reach: readonly ReachProbe[]
  /** Nobody was there to try it with. */
  readonly isAlone?: boolean
  /** Managers and other nodes of the swarm that is joined; both 0 for a new one. */
  readonly existing: { readonly managers: number; readonly workers: number }
  readonly secretsMissing: readonly string[]
  /** Names of other connections. */
  readonly takenNames: readonly string[]
  /** What an earlier run rested on, and the machines it has touched. */
  readonly previous: RunScene | null
  readonly begun: ReadonlySet<string>
  /** What the run repairs before. */
  readonly repairs: readonly Repair[]
}

/** What to call a machine before its own name is known. */
export function hostOf({ way }: SetupMachine): string {
  if (way.kind === 'local') return 'this machine'
  return way.kind === 'own' ? way.endpoint.host : way.host
}

/**
 * A finding that stops the set-up: the run does not repair it. What was measured between machines the user may know better; the
 * rest not.
 */
function stops(machineId: string, finding: Finding, { choices, repairs }: Known): boolean {
  if (finding.severity !== 'blocking' || isRepaired(finding, repairs)) return false
  return !(finding.about === 'reachability' && choices.accepted.includes(`${machineId}/${finding.about}`))
}

/** Errors: `setup.notReady` with the field that is not settled. */
export function refuseUnready(known: Known): void {
  const { choices, checks, reach, previous, begun } = known
  if (choices.machines.length === 0)
    throw notReady('There are no machines in this set-up.', 'choices.machines')
  if (known.checking) {
    throw new AppError('setup.notReady', 'The check is still under way.', {
      field: 'checks',
      details: { isChecking: true },
    })
  }
  if (known.kind === 'new' && known.takenNames.some((name) => sameName(name, choices.name))) {
    throw notReady(`Another connection is named ${choices.name}.`, 'choices.name')
  }
  for (const machine of choices.machines) {
    const name = checks.find(({ machineId }) => machineId === machine.id)?.facts?.hostname ?? hostOf(machine)
    if (known.secretsMissing.includes(machine.id)) {
      throw notReady(`The password or passphrase for ${name} is missing.`, 'secretsMissing', machine.id)
    }
    const check = checks.find(({ machineId }) => machineId === machine.id)
    // What an earlier run took on was checked then, and the run itself looks at every machine first.
    const knownBefore = previous?.machines.some(({ id }) => id === machine.id) ?? false
    if (check === undefined && knownBefore) continue
    if (check?.state !== 'done') throw notReady(`${name} is not checked yet.`, 'checks', machine.id)
    const bad = check.findings.find(
      (finding) => stops(machine.id, finding, known) && !(finding.about === 'swarm' && begun.has(machine.id)),
    )
    if (bad !== undefined) throw notReady(`${name}: ${bad.text}.`, 'checks', machine.id)
    if (check.facts === null) throw notReady(`Nothing is known of ${name}.`, 'checks', machine.id)
    const advertise = choices.plans[machine.id]?.advertise ?? null
    if (advertise !== null && !check.facts.addresses.some(({ address }) => address === advertise)) {
      throw notReady(
        `${name} has no address ${advertise}; it has ${check.facts.addresses.map(({ address }) => address).join(', ') || 'none'}.`,
        `choices.plans.${machine.id}.advertise`,
        machine.id,
      )
    }
  }
  const added = choices.machines.some(({ id }) => !previous?.machines.some((each) => each.id === id))
  if (
    reach.length === 0 &&
    known.isAlone !== true &&
    added &&
    (choices.machines.length > 1 || known.kind === 'join')
  ) {
    throw notReady('Who reaches whom has not been tried yet.', 'reach')
  }
}

/** The same for what only shows once roles and addresses are decided. */
export function refuseRoles({ kind }: Known, machines: readonly SceneMachine[]): void {
  const managers = machines.filter(({ role }) => role === 'manager').length
  if (kind === 'new' && managers === 0) {
    throw notReady('No machine is a manager; a swarm needs at least one.', 'choices.plans')
  }
  const taken = new Map<string, string>()
  for (const { address, name, id } of machines) {
    const twin = taken.get(address)
    if (twin !== undefined) {
      throw notReady(
        `${name} and ${twin} would both be reached at ${address}.`,
        `choices.plans.${id}.advertise`,
        id,
      )
    }
    taken.set(address, name)
  }
}

const sameName = (a: string, b: string): boolean => a.toLowerCase() === b.toLowerCase()

export const notReady = (message: string, field: string, machineId?: string): AppError =>
  new AppError('setup.notReady', message, {
    field,
    ...(machineId === undefined ? {} : { details: { machineId } }),
  })
