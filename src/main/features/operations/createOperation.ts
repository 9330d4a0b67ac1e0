// Creates the record that tracks an action's progress after the action has been accepted.
import { randomUUID } from 'node:crypto'
import {
  action as actionSchema,
  commandLine,
  getActionLabels,
  withoutSecrets,
} from '../../../shared/actions/index.ts'
import type { Operation } from '../../../shared/model/operation.ts'
import type { AcceptedAction } from '../../core/actions/acceptedAction.ts'

export function createOperation(
  connectionId: string,
  { action: accepted, target, warnings, undo, commands, follow: next }: AcceptedAction,
): Operation {
  const at = new Date().toISOString()
  const action = withoutSecrets(accepted)
  const detail = next.kind === 'steps' ? 'Started' : 'Accepted by Docker'
  return {
    id: randomUUID(),
    connectionId,
    action,
    title: getActionLabels(action).title,
    commands: [...(commands ?? commandLine(action))],
    target,
    state: 'running',
    progress: null,
    steps: [],
    ending: next.kind === 'steps' ? 'stop' : 'detach',
    detail,
    error: null,
    startedAt: at,
    endedAt: null,
    log: [detail, ...warnings].map((text) => ({ at, text })),
    // Other tools can set values that Swarmdeck does not accept. An undo with such a value cannot run, and
    // would make the whole list of operations fail validation.
    undo: actionSchema.safeParse(undo).success ? undo : null,
  }
}
