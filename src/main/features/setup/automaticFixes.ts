// Lists the fixes that the setup can apply for the problems that the server checks found.
import {
  getRepairId,
  isPortRestriction,
  type MachineFinding,
  type MachineCheck,
  type Remedy,
  type Repair,
  type SetupChoices,
} from '#shared/model/setup/setup.ts'

/**
 * Offers only the first fix that Swarmdeck can run, because the fixes for a problem are usually alternatives.
 * Connectivity problems are the exception: they need the fix of each server that blocks a port.
 */
const offeredRemedies = ({ about, severity, remedies }: MachineFinding): readonly Remedy[] => {
  if (severity === 'fine') return []
  const runnable = remedies.filter((remedy) => remedy.runnable)
  return about === 'reachability' ? runnable : runnable.slice(0, 1)
}

/** True if the problem can be fixed automatically and all of its fixes are selected. */
export function isRepaired(finding: MachineFinding, repairs: readonly Repair[]): boolean {
  const ids = offeredRemedies(finding).map(getRepairId)
  return ids.length > 0 && ids.every((each) => repairs.some(({ id, chosen }) => id === each && chosen))
}

/** Omits the problems whose fixes have all been applied since the check. */
export const withoutFixedFindings = (check: MachineCheck, appliedIds: ReadonlySet<string>): MachineCheck => ({
  ...check,
  findings: check.findings.filter((finding) => {
    const ids = offeredRemedies(finding).map(getRepairId)
    return ids.length === 0 || !ids.every((id) => appliedIds.has(id))
  }),
})

/** Lists each fix once, even if the checks of several servers suggest it. */
export function repairsOf(
  checks: readonly MachineCheck[],
  { repairs }: Pick<SetupChoices, 'repairs'>,
  isNewSwarm = true,
): Repair[] {
  // Preselect the port restriction only if the swarm is new or already restricted. The restriction silently
  // blocks any server that is later added with the Docker CLI.
  const restrictsPorts = isNewSwarm || checks.some(({ facts }) => facts?.hasPortRules === true)
  const names = new Map(checks.map(({ machineId, facts }) => [machineId, facts?.hostname ?? machineId]))
  const found = new Map<string, Repair>()
  for (const { findings } of checks) {
    for (const finding of findings) {
      for (const remedy of offeredRemedies(finding)) {
        const { machineId, label, commands, note, restartWarning, persistenceCheck, destructive } = remedy
        const id = getRepairId(remedy)
        const name = names.get(machineId) ?? machineId
        found.set(id, {
          id,
          machineId,
          label,
          title: label.includes(name) ? label : `${label} on ${name}`,
          commands,
          note,
          restartWarning,
          persistenceCheck,
          finding: finding.text,
          needed: finding.severity === 'blocking',
          // Destructive fixes are never selected by default.
          chosen: repairs[id] ?? (isPortRestriction({ id }) ? restrictsPorts : destructive !== true),
        })
      }
    }
  }
  return [...found.values()]
}
