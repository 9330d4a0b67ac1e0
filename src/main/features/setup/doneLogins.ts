// Passwords and passphrases of a set-up that is done. The saved connection and the links to its nodes have copies of their own by
// then, so it keeps none; it borrows them back from the links where its user has it work on the machines once more.
import { machineEndpoint, type SetupMachine } from '../../../shared/model/setup.ts'
import { hopsOf, keepsSecret } from '../../core/store/endpointSecrets.ts'
import { owners } from '../../core/store/secrets.ts'
import type { SetupDocument } from './setupDocument.ts'
import type { SetupParts } from './setupParts.ts'

/** Forgets them once it is done; the unlock key of its swarm stays. A failure is logged: the next start tries again. */
export function forgetLogins(
  { secrets, log }: Pick<SetupParts, 'secrets' | 'log'>,
  { id, choices, ended }: SetupDocument,
): void {
  if (ended !== 'done') return
  try {
    for (const machineId of [null, ...choices.machines.map((machine) => machine.id)])
      secrets.forgetAll(owners.setup(id, machineId))
  } catch (error) {
    log('warn', 'The passwords of a set-up that is done could not be forgotten', { error: String(error) })
  }
}

/** Gives them back, before what is done is tried again or taken back. Errors: `store.failed`. */
export function borrowLogins(
  { secrets, table }: Pick<SetupParts, 'secrets' | 'table'>,
  { id, connectionId, choices, ended, scene }: SetupDocument,
): void {
  if (ended !== 'done' || connectionId === null) return
  const isSameLogin = (machine: SetupMachine, nodeId: string): boolean => {
    const way = table.ownWay(connectionId, nodeId)
    const given = way === null ? [] : hopsOf(way)
    const wanted = hopsOf(machineEndpoint(machine, choices.shared))
    return given.length === wanted.length && wanted.every((hop, at) => keepsSecret(given[at], hop))
  }
  for (const machine of choices.machines) {
    const nodeId = scene?.nodeIds[machine.id]
    // Its user may have given the node another login since.
    if (nodeId !== undefined && isSameLogin(machine, nodeId))
      secrets.copy(owners.node(connectionId, nodeId), owners.setup(id, machine.id))
  }
}
