// Finds the fixes and problems that several servers have in common, so that the wizard shows them once.
import type { MachineFinding, Repair, Setup } from '#shared/model/setup/setup.ts'
import { groupCheckResults } from './groupCheckResults.ts'

export interface SharedGroup {
  readonly machineIds: readonly string[]
  /** Each entry has the same fix for every server of the group. */
  readonly repairs: Array<readonly [Repair, ...Repair[]]>
  readonly findings: MachineFinding[]
}

export interface SharedFindings {
  /** The largest group comes first. */
  readonly groups: readonly SharedGroup[]
  /** All servers' copies of the shared fixes and problems. */
  readonly items: ReadonlySet<Repair | MachineFinding>
}

const toRepairKey = ({ label, finding, commands, note, needed, restartWarning }: Repair): string =>
  JSON.stringify([label, finding, commands, note, needed, restartWarning])

const toFindingKey = ({ about, severity, text, reason, remedies }: MachineFinding): string =>
  JSON.stringify([about, severity, text, reason, remedies.map(({ commands }) => commands)])

/** Errors and blocked routes have controls that apply to one server. */
const canShare = ({ error, about }: MachineFinding): boolean => error === null && about !== 'reachability'

export function findSharedFindings(setup: Setup): SharedFindings {
  const states = setup.choices.machines
    .map(({ id }) => ({ id, ...groupCheckResults(setup, id) }))
    .filter(({ isChecking }) => !isChecking)
  const groups = new Map<string, SharedGroup>()
  const items = new Set<Repair | MachineFinding>()
  const getGroup = (machineIds: readonly string[]): SharedGroup => {
    const group = groups.get(machineIds.join()) ?? { machineIds, repairs: [], findings: [] }
    groups.set(machineIds.join(), group)
    return group
  }
  const repairs = states.flatMap((state) => state.repairs)
  for (const copies of Map.groupBy(repairs, toRepairKey).values()) {
    const [first, ...others] = copies
    if (first === undefined || others.length === 0) continue
    getGroup(copies.map(({ machineId }) => machineId)).repairs.push([first, ...others])
    for (const each of copies) items.add(each)
  }
  const findings = states.flatMap(({ id, open }) => open.filter(canShare).map((finding) => ({ id, finding })))
  for (const copies of Map.groupBy(findings, ({ finding }) => toFindingKey(finding)).values()) {
    const [first, ...others] = copies
    if (first === undefined || others.length === 0) continue
    getGroup(copies.map(({ id }) => id)).findings.push(first.finding)
    for (const { finding } of copies) items.add(finding)
  }
  return { groups: [...groups.values()].toSorted((a, b) => b.machineIds.length - a.machineIds.length), items }
}
