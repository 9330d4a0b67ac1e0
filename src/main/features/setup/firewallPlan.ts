// Decides which servers get firewall rules for the swarm ports during a setup.
import { restrictRemedyId } from '#shared/model/setup/setup.ts'
import { formatScriptCommand, getRestrictCommands, getServerFixId } from '../firewall/index.ts'
import type { ReadinessInput } from './readiness.ts'
import type { RunSpec } from './setupDocument.ts'

export const restrictCommands = getRestrictCommands('SECONDS', 'DATA_PORT', ['NODE_ADDRESSES'])
export const allowCommand = formatScriptCommand(['allow', 'NODE_ADDRESSES'])

export const getFirewallRepairId = (machineId: string): string => `${machineId}/${getServerFixId(machineId)}`

/**
 * Falls back to the firewall plan of the previous setup attempt if server check results are missing. Those
 * results are lost when Swarmdeck restarts.
 */
export function planFirewall({
  checks,
  choices,
  repairs,
  previous,
}: ReadinessInput): Pick<RunSpec, 'firewall'> {
  const hasRules =
    previous?.firewall?.hasRules === true || checks.some(({ facts }) => facts?.hasPortRules === true)
  const machineIds = choices.machines
    .map(({ id }) => id)
    .filter((machineId) => {
      const id = `${machineId}/${restrictRemedyId}`
      const wasPlanned = previous?.firewall?.machineIds.includes(machineId) === true
      return repairs.find((each) => each.id === id)?.chosen ?? (wasPlanned && choices.repairs[id] !== false)
    })
  const hasFirewall =
    previous?.firewall?.swarmRules !== undefined ||
    checks.some(({ facts }) => facts?.firewall === 'ufw' || facts?.firewall === 'firewalld') ||
    repairs.some(({ id, machineId }) => id === getFirewallRepairId(machineId))
  if (hasFirewall) {
    const except = [
      ...new Set([...choices.machines.map(({ id }) => id), ...checks.map(({ machineId }) => machineId)]),
    ].filter((id) => choices.repairs[getFirewallRepairId(id)] === false)
    return { firewall: { hasRules, machineIds, swarmRules: { except } } }
  }
  return hasRules || machineIds.length > 0 ? { firewall: { hasRules, machineIds } } : {}
}
