// When a setup finishes, its passwords and passphrases are deleted, because the saved connections now hold
// the same credentials. If the user reruns or undoes the setup, the credentials are copied back from those
// connections.
import { machineEndpoint, type SetupMachine } from '#shared/model/setup/setup.ts'
import { hopsOf, canReuseSecret } from '#core/store/endpointSecrets.ts'
import { owners } from '#core/store/secrets.ts'
import type { SetupDocument } from './setupDocument.ts'
import type { SetupDeps } from './setupDeps.ts'

/**
 * Deletes the credentials of a finished setup, but keeps the swarm's unlock key. A failure is logged, and the
 * deletion is retried the next time Swarmdeck starts.
 */
export function deleteFinishedCredentials(
  { secrets, log }: Pick<SetupDeps, 'secrets' | 'log'>,
  { id, choices, ended }: SetupDocument,
): void {
  if (ended !== 'done') return
  try {
    for (const machineId of [null, ...choices.machines.map((machine) => machine.id)])
      secrets.forgetAll(owners.setup(id, machineId))
  } catch (error) {
    log('warn', 'Could not delete the passwords of a finished setup', { error: String(error) })
  }
}

/**
 * Copies the credentials from the saved node connections back to a finished setup. Call this before rerunning
 * or undoing the setup. On failure, throws AppError `store.failed`.
 */
export function restoreCredentials(
  { secrets, table }: Pick<SetupDeps, 'secrets' | 'table'>,
  { id, connectionId, choices, ended, spec: context }: SetupDocument,
): void {
  if (ended !== 'done' || connectionId === null) return
  const isSameAccount = (machine: SetupMachine, nodeId: string): boolean => {
    const endpoint = table.getNodeEndpoint(connectionId, nodeId)
    const savedHops = endpoint === null ? [] : hopsOf(endpoint)
    const setupHops = hopsOf(machineEndpoint(machine, choices.shared))
    return (
      savedHops.length === setupHops.length &&
      setupHops.every((hop, index) => canReuseSecret(savedHops[index], hop))
    )
  }
  for (const machine of choices.machines) {
    const nodeId = context?.nodeIds[machine.id]
    // Skip the node if its SSH settings changed after the setup, because its password may be for another
    // account.
    if (nodeId !== undefined && isSameAccount(machine, nodeId))
      secrets.copy(owners.node(connectionId, nodeId), owners.setup(id, machine.id))
  }
}
