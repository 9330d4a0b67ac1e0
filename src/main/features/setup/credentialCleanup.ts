// Deletes a setup's passwords and passphrases when it finishes. The saved connections have their own
// copies.
// The credentials are restored from those connections if the setup is rerun or undone.
import { machineEndpoint, type SetupMachine } from '../../../shared/model/setup.ts'
import { hopsOf, canReuseSecret } from '../../core/store/endpointSecrets.ts'
import { owners } from '../../core/store/secrets.ts'
import type { SetupDocument } from './setupDocument.ts'
import type { SetupDeps } from './setupDeps.ts'

/**
 * Does not delete the swarm's unlock key. If the deletion fails, it is logged and retried at the next
 * startup.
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

/** Call before rerunning or undoing a finished setup. Throws `store.failed`. */
export function restoreCredentials(
  { secrets, table }: Pick<SetupDeps, 'secrets' | 'table'>,
  { id, connectionId, choices, ended, scene: context }: SetupDocument,
): void {
  if (ended !== 'done' || connectionId === null) return
  const isSameLogin = (machine: SetupMachine, nodeId: string): boolean => {
    const endpoint = table.getNodeEndpoint(connectionId, nodeId)
    const savedHops = endpoint === null ? [] : hopsOf(endpoint)
    const setupHops = hopsOf(machineEndpoint(machine, choices.shared))
    return (
      savedHops.length === setupHops.length &&
      setupHops.every((hop, at) => canReuseSecret(savedHops[at], hop))
    )
  }
  for (const machine of choices.machines) {
    const nodeId = context?.nodeIds[machine.id]
    // The node's connection settings may have changed since the setup.
    if (nodeId !== undefined && isSameLogin(machine, nodeId))
      secrets.copy(owners.node(connectionId, nodeId), owners.setup(id, machine.id))
  }
}
