// What the run can repair on machines before they join, out of what was found there; each as the user left it ticked. Pure.
import type { Finding, MachineCheck, Remedy, Repair, SetupChoices } from '../../../shared/model/setup.ts'

/** Of the remedies that a person would choose between, the first is offered; ways that are blocked need all of theirs. */
const offered = ({ about, severity, remedies }: Finding): readonly Remedy[] => {
  if (severity === 'fine') return []
  const runnable = remedies.filter((remedy) => remedy.runnable)
  return about === 'reachability' ? runnable : runnable.slice(0, 1)
}

const idOf = ({ machineId, id }: Remedy): string => `${machineId}/${id}`

/** Whether the run repairs all of it that can be repaired. */
export function isRepaired(finding: Finding, repairs: readonly Repair[]): boolean {
  const ids = offered(finding).map(idOf)
  return ids.length > 0 && ids.every((each) => repairs.some(({ id, chosen }) => id === each && chosen))
}

/** One for each remedy, though several machines may miss the same. */
export function repairsOf(
  checks: readonly MachineCheck[],
  { repairs }: Pick<SetupChoices, 'repairs'>,
): Repair[] {
  const names = new Map(checks.map(({ machineId, facts }) => [machineId, facts?.hostname ?? machineId]))
  const found = new Map<string, Repair>()
  for (const { findings } of checks) {
    for (const finding of findings) {
      for (const remedy of offered(finding)) {
        const { machineId, label, commands, note, keep, destructive } = remedy
        const id = idOf(remedy)
        const name = names.get(machineId) ?? machineId
        const lasts =
          keep === undefined || keep.length === 0
            ? ''
            : ` Lasts until ${name} restarts; to keep it, run there: ${keep.join(' && ')}`
        found.set(id, {
          id,
          machineId,
          label,
          title: label.includes(name) ? label : `${label} on ${name}`,
          commands,
          note: `${note}${lasts}`.trim(),
          finding: finding.text,
          needed: finding.severity === 'blocking',
          // What may be lost for good is never ticked by itself.
          chosen: repairs[id] ?? destructive !== true,
        })
      }
    }
  }
  return [...found.values()]
}
