// Builds the images that a plan lacks, and shows the log. It starts at most one build, because files that keep
// changing would otherwise be built forever. Give it a new key to build again.
import { Button } from '@mantine/core'
import { useEffect, useEffectEvent, useRef, useState } from 'react'
import type { StackPlan } from '../../../../shared/model/swarm/stack.ts'
import type { Operation } from '../../../../shared/state/operation.ts'
import { useOperations } from '../../../api/clusterHooks.ts'
import { AttentionNotice } from '../../../ui/notice/AttentionNotice.tsx'
import { ErrorNotice } from '../../../ui/notice/ErrorNotice.tsx'
import { Panel } from '../../../ui/page/Panel.tsx'
import { useRunActions } from '../../actions/ActionForm.tsx'
import { LogText } from '../../apps/BuildLogPanel.tsx'
import { OperationSteps } from '../../operations/OperationSteps.tsx'
import { withoutShownError } from '../../operations/repeatedErrors.ts'
import { useStopOperation } from '../../operations/useStopOperation.ts'

interface StackBuildProps {
  readonly plan: StackPlan
  /** False while a newer plan is loading. */
  readonly isCurrent: boolean
  /** How often `onBuilt` has been called. */
  readonly finishedCount: number
  /** Must request a new plan. */
  readonly onBuilt: () => void
  readonly onRetry: () => void
}

export function StackBuild({ plan, isCurrent, finishedCount, onBuilt, onRetry }: StackBuildProps) {
  const { connectionId, stack } = plan
  const builds = useOperations().filter(
    ({ action, ...each }) =>
      each.connectionId === connectionId && action.kind === 'stack.build' && action.stack === stack,
  )
  // A build continues while the user is on another page. Its files may be older than the plan's.
  const [earlier] = useState(builds.find(({ state }) => state === 'running'))
  const [accepted, setAccepted] = useState(earlier)
  const [countAtStart] = useState(finishedCount)
  const run = useRunActions(connectionId, ([started]) => setAccepted(started))
  const operation = builds.find(({ id }) => id === accepted?.id) ?? accepted
  const isBuilt = operation?.state === 'converged'
  const isStarted = useRef(earlier !== undefined)
  const start = useEffectEvent(() => run.run([{ kind: 'stack.build', stack, plan: plan.id }]))
  const finish = useEffectEvent(earlier === undefined ? onBuilt : onRetry)
  useEffect(() => {
    if (!isCurrent || isStarted.current) return
    isStarted.current = true
    start()
  }, [isCurrent])
  useEffect(() => {
    if (isBuilt) finish()
  }, [isBuilt])

  const error = run.error ?? operation?.error ?? null
  const isRunning = operation?.state === 'running'
  const services = plan.builds?.flatMap((build) => build.services).join(', ')
  const retry = (
    <Button size="xs" variant="default" onClick={onRetry}>
      Retry
    </Button>
  )
  return (
    <>
      {operation?.state === 'stopped' ? (
        <AttentionNotice tone="hold" title="The build was stopped" actions={retry}>
          Nothing was deployed.
        </AttentionNotice>
      ) : (
        error !== null && <ErrorNotice error={error} onRetry={onRetry} />
      )}
      {finishedCount > countAtStart && isCurrent && (
        <AttentionNotice
          tone="warn"
          title={`The files of ${services} changed during the build`}
          actions={retry}
        >
          If a program keeps writing to the build context, add its files to .dockerignore.
        </AttentionNotice>
      )}
      <Panel title={`Build of ${services}`} action={isRunning && <StopButton operation={operation} />}>
        {operation === undefined ? (
          error === null && 'Starting…'
        ) : (
          <>
            <OperationSteps operation={operation} shown={error?.message} />
            <LogText fromEnd lines={toLogLines(operation, error?.message)} />
          </>
        )}
      </Panel>
    </>
  )
}

const toLogLines = ({ log, startedAt }: Operation, shownError: string | undefined) =>
  log.flatMap((line) => {
    const text = shownError === undefined ? line.text : withoutShownError(line.text, shownError)
    return text === '' ? [] : { at: (Date.parse(line.at) - Date.parse(startedAt)) / 1000, text }
  })

function StopButton({ operation }: { readonly operation: Operation }) {
  const { isStopping, stop } = useStopOperation(operation.id)
  return (
    <Button variant="default" size="xs" loading={isStopping} onClick={stop}>
      Stop the build
    </Button>
  )
}
