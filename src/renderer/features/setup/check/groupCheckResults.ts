// Sorts a server's check results into three groups: passed, fixable by the wizard, and fixable only by hand.
import {
  getRepairId,
  type MachineFinding,
  type MachineCheck,
  type Repair,
  type Setup,
} from '#shared/model/setup/setup.ts'

/** Whether the checkbox for a fix is selected. If the user has not changed it, the fix's default applies. */
export const isRepairSelected = ({ choices }: Setup, { id, chosen }: Repair): boolean =>
  choices.repairs[id] ?? chosen

/** Returns the entry that is added to `choices.accepted` when the user chooses to ignore a problem. */
export const getIgnoredProblemKey = (machineId: string, about: MachineFinding['about']): string =>
  `${machineId}/${about}`

/** Whether `repair` fixes `finding`. The repair may run on a server other than the one with the problem. */
const fixesFinding = ({ remedies }: MachineFinding, repair: Repair): boolean =>
  remedies.some((each) => getRepairId(each) === repair.id)

export interface MachineState {
  readonly check: MachineCheck | null
  readonly isChecking: boolean
  /** The fixes to run on this server, including fixes that let other servers reach it. */
  readonly repairs: readonly Repair[]
  /** Problems that setup cannot fix automatically. */
  readonly open: readonly MachineFinding[]
  readonly passed: readonly MachineFinding[]
}

export function groupCheckResults(setup: Setup, id: string): MachineState {
  const check = setup.checks.find((each) => each.machineId === id) ?? null
  const repairs = setup.repairs.filter((each) => each.machineId === id)
  const findings = check?.findings ?? []
  const problems = findings.filter(({ severity }) => severity !== 'fine')
  const isFixedLocally = (finding: MachineFinding) => repairs.some((each) => fixesFinding(finding, each))
  const isFixedOnPeer = (finding: MachineFinding) =>
    setup.repairs.some(
      (each) => each.machineId !== id && isRepairSelected(setup, each) && fixesFinding(finding, each),
    )
  return {
    check,
    isChecking: check !== null && check.state !== 'done',
    repairs,
    open: problems.filter((each) => !isFixedLocally(each) && !isFixedOnPeer(each)),
    passed: findings.filter(({ severity }) => severity === 'fine'),
  }
}

/** For example, `Logged in as anna; Docker 29.1.3 is running`. Empty until the server is checked. */
export function summarizePassed({ passed }: MachineState): string {
  const textOf = (about: MachineFinding['about']) => passed.find((each) => each.about === about)?.text ?? ''
  return [textOf('ssh'), textOf('docker')].filter((each) => each !== '').join('; ')
}

/**
 * Counts the new servers that have been checked. Existing swarm nodes also appear in `checks` but are not
 * counted.
 */
export const countChecked = ({ choices, checks }: Setup): number =>
  checks.filter(
    ({ machineId, state, facts }) =>
      state === 'done' && facts !== null && choices.machines.some(({ id }) => id === machineId),
  ).length
