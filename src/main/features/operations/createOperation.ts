// Creates the record that tracks an action's progress after the action has been accepted.
import { randomUUID } from 'node:crypto'
import {
  action as actionSchema,
  commandLine,
  getActionLabels,
  withoutSecrets,
  type Action,
} from '#shared/actions/index.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ClusterState } from '#core/state/clusterState.ts'

/**
 * The accepted action and its undo include values that were read from Docker. Other tools can set values that
 * Swarmdeck does not accept, and one such value would make the whole list of operations fail validation.
 */
const isValidAction = (action: unknown): boolean => actionSchema.safeParse(action).success

/** Consent to harm applies to a single run, so it is never stored. */
const withoutConsent = (action: Action): Action => ({
  ...action,
  ...('acceptDataLoss' in action && { acceptDataLoss: undefined }),
  ...('acceptOutage' in action && { acceptOutage: undefined }),
})

export function createOperation(
  connectionId: string,
  requested: Action,
  { action: accepted, target, warnings, undo, commands, follow: next }: AcceptedAction,
  services?: ClusterState['services'],
): Operation {
  const stack = target.id === null ? null : (services?.get(target.id)?.stack ?? null)
  const at = new Date().toISOString()
  const applied = withoutSecrets(accepted)
  const action = withoutConsent(isValidAction(applied) ? applied : withoutSecrets(requested))
  const detail = next.kind === 'steps' ? 'Started' : 'Accepted by Docker'
  const canUndo = undo === null || isValidAction(undo)
  const undoNotes = canUndo
    ? []
    : ['This change cannot be undone here, because Swarmdeck does not accept the previous value']
  return {
    id: randomUUID(),
    connectionId,
    action,
    title: getActionLabels(action).title,
    commands: [...(commands ?? commandLine(action))],
    target: stack === null ? target : { ...target, stack },
    state: 'running',
    progress: null,
    steps: [],
    ending: next.kind === 'steps' ? 'stop' : 'detach',
    detail,
    error: null,
    startedAt: at,
    endedAt: null,
    log: [detail, ...warnings, ...undoNotes].map((text) => ({ at, text })),
    undo: canUndo ? undo : null,
  }
}
