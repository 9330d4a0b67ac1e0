// Shown if Swarmdeck quit while draining or removing this node. Offers to resume or undo the operation.
import { Button } from '@mantine/core'
import { wasInterrupted, type Operation } from '#shared/state/operation.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { useOperations } from '#api/clusterHooks.ts'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { useActionDialog, useUndoDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { getRetryAction } from '../operations/retryAction.ts'
import classes from './NodePage.module.css'

export interface InterruptedNodeNoticeProps {
  readonly connectionId: string
  readonly node: SwarmNode
}

/** Returns the verb for the notice, or null if the operation is not a node drain or removal. */
const activityOf = ({ action }: Operation): string | null => {
  if (action.kind === 'node.drain') return 'draining'
  return action.kind === 'node.remove' ? 'removing' : null
}

export function InterruptedOperationNotice({ connectionId, node }: InterruptedNodeNoticeProps) {
  const blocked = useDisabledReason()
  const interrupted = useOperations().find(
    (each) =>
      wasInterrupted(each) &&
      activityOf(each) !== null &&
      each.connectionId === connectionId &&
      each.target.kind === 'node' &&
      each.target.id === node.id,
  )
  const act = useActionDialog(connectionId, interrupted?.host && interrupted.id)
  const openUndo = useUndoDialog(interrupted)
  if (interrupted === undefined) return null
  const { undo, detail, startedAt, error } = interrupted
  const retryAction = getRetryAction(interrupted)
  const who = error?.details?.['who']
  const activity = activityOf(interrupted)
  return (
    <div className={classes.interrupted}>
      <AttentionNotice
        tone="hold"
        title={`Swarmdeck quit while ${activity} ${node.hostname}`}
        actions={
          <>
            {retryAction !== null && (
              <DisabledReason reason={blocked}>
                <Button variant="default" size="xs" onClick={() => act(retryAction)}>
                  Resume {activity}…
                </Button>
              </DisabledReason>
            )}
            {undo !== null && (
              <DisabledReason reason={blocked}>
                <Button size="xs" variant="default" onClick={openUndo}>
                  Undo…
                </Button>
              </DisabledReason>
            )}
          </>
        }
      >
        {detail}. Started by {typeof who === 'string' ? who : 'someone'}{' '}
        <RelativeTime at={startedAt} suffix="ago" />.
      </AttentionNotice>
    </div>
  )
}
