// A dialog that moves clusters and their automation rules to the always-on host, a server that runs Swarmdeck
// while this computer is off. The dialog previews each move, then moves one cluster at a time.
import { Button, Checkbox } from '@mantine/core'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useRef, useState } from 'react'
import type { Client } from '../../../shared/contract/index.ts'
import type { AppErrorData } from '../../../shared/errors.ts'
import type { AlwaysOnMove } from '../../../shared/state/alwaysOn.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { useOperations } from '../../api/clusterHooks.ts'
import { errorData } from '../../api/keepStreamOpen.ts'
import { keys } from '../../api/queries.ts'
import { ErrorNotice } from '../../ui/ErrorNotice.tsx'
import { useFormState } from '../../ui/form/useFormState.ts'
import { formatPlural } from '../../ui/format.ts'
import { LoadingRows } from '../../ui/LoadingRows.tsx'
import type { DialogControl } from '../../ui/openDialog.tsx'
import { StatusGlyph } from '../../ui/StatusGlyph.tsx'
import { notifyError } from '../../ui/notifyError.ts'
import { operationStatus } from '../operations/operationStatus.ts'
import { OperationSteps } from '../operations/OperationSteps.tsx'
import { HEARTBEAT_KEY } from './HeartbeatPanel.tsx'
import classes from './AlwaysOn.module.css'

type Outcome = { readonly operationId: string } | { readonly error: AppErrorData }

interface MoveClustersDialogProps {
  /** The name of the always-on host. */
  readonly host: string
  readonly control: DialogControl
}

export function MoveClustersDialog({ host, control }: MoveClustersDialogProps) {
  const client = useClient()
  const queryClient = useQueryClient()
  const plans = useQuery({
    queryKey: [...keys.alwaysOn, 'plan'],
    queryFn: ({ signal }) => client.alwaysOn.plan(undefined, { signal }),
    staleTime: Infinity,
    gcTime: 0,
    retry: false,
  })
  const form = useFormState<{ deselected: ReadonlySet<string>; withHeartbeat: boolean }>({
    initial: { deselected: new Set(), withHeartbeat: true },
  })
  const { deselected, withHeartbeat } = form.values
  const [outcomes, setOutcomes] = useState<ReadonlyMap<string, Outcome>>(new Map())
  const [phase, setPhase] = useState<'choosing' | 'moving' | 'stopping' | 'done'>('choosing')
  const stop = useRef(new AbortController())
  const selected = (plans.data ?? []).filter((each) => canMove(each) && !deselected.has(each.connectionId))

  const move = async () => {
    const { signal } = stop.current
    control.setLocked(true)
    setPhase('moving')
    for (const { connectionId } of selected) {
      if (signal.aborted) break
      const setOutcome = (outcome: Outcome) =>
        setOutcomes((before) => new Map(before).set(connectionId, outcome))
      try {
        const action = { kind: 'alwaysOn.move', heartbeat: withHeartbeat } as const
        const { id } = await client.actions.run({ connectionId, action })
        setOutcome({ operationId: id })
        await waitForOperation(client, id, signal)
      } catch (error) {
        setOutcome({ error: errorData(error) })
      }
    }
    setPhase('done')
    control.setLocked(false)
    await Promise.all(
      [keys.audits, HEARTBEAT_KEY].map((queryKey) => queryClient.invalidateQueries({ queryKey })),
    )
  }
  return (
    <div className={classes.content}>
      <p>
        {host} will connect to these clusters and run their rules, even while this computer is off. The
        clusters will remain available on this computer. Passwords and variables are sent over SSH, and stored
        encrypted on {host}.
      </p>
      {plans.isPending && <LoadingRows label={`Checking ${host}`} rows={3} />}
      {plans.isError && <ErrorNotice error={errorData(plans.error)} onRetry={() => void plans.refetch()} />}
      {plans.data?.length === 0 && <p>There is no cluster to move.</p>}
      <ul className={classes.moves} aria-label="Clusters">
        {plans.data?.map((plan) => (
          <li key={plan.connectionId}>
            <Checkbox
              label={plan.name}
              description={!outcomes.has(plan.connectionId) && <MoveSummary plan={plan} host={host} />}
              checked={canMove(plan) && !deselected.has(plan.connectionId)}
              disabled={!canMove(plan) || phase !== 'choosing'}
              onChange={({ currentTarget: { checked } }) => {
                const next = new Set(deselected)
                if (checked) next.delete(plan.connectionId)
                else next.add(plan.connectionId)
                form.set({ deselected: next })
              }}
            />
            <MoveResult outcome={outcomes.get(plan.connectionId)} />
          </li>
        ))}
      </ul>
      {phase === 'choosing' && selected.length > 0 && (
        <Notifications
          plans={selected}
          host={host}
          heartbeat={withHeartbeat}
          onHeartbeat={form.field('withHeartbeat').onChange}
        />
      )}
      <div className={classes.footer}>
        {phase === 'choosing' && (
          <>
            <Button variant="default" size="md" onClick={control.close}>
              Cancel
            </Button>
            <Button size="md" disabled={selected.length === 0} onClick={() => void move()}>
              Move {formatPlural(selected.length, 'cluster')}
            </Button>
          </>
        )}
        {(phase === 'moving' || phase === 'stopping') && (
          <Button
            variant="default"
            size="md"
            loading={phase === 'stopping'}
            onClick={() => {
              setPhase('stopping')
              stop.current.abort()
            }}
          >
            Stop
          </Button>
        )}
        {phase === 'done' && (
          <Button size="md" onClick={control.close}>
            Done
          </Button>
        )}
      </div>
    </div>
  )
}

/** Waits for the operation to finish. If `signal` aborts, asks the operation to stop and keeps waiting. */
async function waitForOperation(client: Client, operationId: string, signal: AbortSignal): Promise<void> {
  const stop = () => void client.actions.detach({ operationId }).catch(notifyError)
  if (signal.aborted) stop()
  signal.addEventListener('abort', stop)
  try {
    for await (const { reset, operations, removed } of client.actions.watch()) {
      const operation = operations.find(({ id }) => id === operationId)
      if (operation === undefined ? reset || removed.includes(operationId) : operation.state !== 'running')
        return
    }
  } finally {
    signal.removeEventListener('abort', stop)
  }
}

const canMove = (plan: AlwaysOnMove): boolean => {
  const { obstacle, isThere, heartbeat, rules, stacks, gitLogins, registryLogins, channels } = plan
  const lists = [rules, stacks, gitLogins, registryLogins, channels, plan.alertRules]
  return obstacle === null && (!isThere || heartbeat === 'moves' || lists.some(({ length }) => length > 0))
}

interface NotificationsProps {
  readonly plans: readonly AlwaysOnMove[]
  readonly host: string
  readonly heartbeat: boolean
  readonly onHeartbeat: (moves: boolean) => void
}

/**
 * Notification channels, alert rules and the heartbeat apply to all clusters, so the dialog lists them
 * only once.
 */
function Notifications({ plans, host, heartbeat, onHeartbeat }: NotificationsProps) {
  const [first] = plans
  if (first === undefined) return null
  const joinNames = (key: 'channels' | 'alertRules' | 'keptAlertRules'): string =>
    [...new Set(plans.flatMap((plan) => plan[key]))].join(', ')
  const lines = [
    joinNames('channels') &&
      `Webhooks to copy: ${joinNames('channels')}. While this computer is on, you will receive each alert twice: from this computer and from ${host}.`,
    joinNames('alertRules') && `Alert rules to copy: ${joinNames('alertRules')}.`,
    joinNames('keptAlertRules') &&
      `${host} will keep its own settings for these alert rules: ${joinNames('keptAlertRules')}.`,
    ...first.localChannels.map(
      ({ name, why }) => `The channel “${name}” will not be copied, because ${why}.`,
    ),
    first.heartbeat === 'hostHasOwn' &&
      `The heartbeat will not be moved, because ${host} already has a heartbeat.`,
    first.heartbeat === 'local' &&
      'The heartbeat will not be moved, because its URL points to this computer.',
    first.heartbeat === 'none' && `To be notified if ${host} goes down, set up a heartbeat in its settings.`,
  ].filter(Boolean)
  return (
    <section className={classes.notifications} aria-label="Notifications">
      <strong>Notifications</strong>
      {lines.length > 0 && <p className={classes.effects}>{lines.join('\n')}</p>}
      {first.heartbeat === 'moves' && (
        <Checkbox
          label="Move the heartbeat"
          description={`${host} will send the heartbeat instead of this computer, so your monitoring service can notify you when ${host} is down.`}
          checked={heartbeat}
          onChange={({ currentTarget }) => onHeartbeat(currentTarget.checked)}
        />
      )}
      {plans.some(({ notifies }) => !notifies) && (
        <div className={classes.notice} role="alert">
          <StatusGlyph status="warn" size={14} />
          <span>
            Nobody will be notified when a rule fails on {host}. Add a webhook for “Automation failed” on the
            Alerts page. You can add it on this computer before the move, or on {host} afterward.
          </span>
        </div>
      )}
    </section>
  )
}

function MoveSummary({ plan, host }: { readonly plan: AlwaysOnMove; readonly host: string }) {
  const {
    obstacle,
    isThere,
    rules,
    staying,
    stacks,
    gitLogins,
    registryLogins,
    destinations,
    passwords,
    logins,
  } = plan
  if (obstacle !== null) return <>{obstacle}.</>
  const effects = [
    isThere ? `${host} already has this cluster.` : 'The cluster will be added to the host.',
    rules.length > 0 && `Rules to move to the host: ${rules.join(', ')}.`,
    stacks.length > 0 && `Stacks to copy, with their files, variables and history: ${stacks.join(', ')}.`,
    gitLogins.length > 0 && `Git credentials to copy: ${gitLogins.join(', ')}.`,
    registryLogins.length > 0 && `Registry credentials to copy: ${registryLogins.join(', ')}.`,
    destinations.length > 0 &&
      `Backup destinations to copy, with their credentials and passphrases: ${destinations.join(', ')}.`,
    !isThere && passwords && 'The cluster’s passwords will be copied.',
    !isThere &&
      logins.length > 0 &&
      `${host}’s SSH key will be added to ${logins.join(', ')} and to all nodes.`,
    ...staying.map(({ name, why }) => `“${name}” will stay on this computer: ${why}`),
  ]
  return <span className={classes.effects}>{effects.filter(Boolean).join('\n')}</span>
}

function MoveResult({ outcome }: { readonly outcome: Outcome | undefined }) {
  const operations = useOperations()
  if (outcome === undefined) return null
  if ('error' in outcome) return <ErrorNotice error={outcome.error} />
  const operation = operations.find(({ id }) => id === outcome.operationId)
  if (operation === undefined) return null
  const { state, detail, error } = operation
  return (
    <div className={classes.result}>
      <OperationSteps operation={operation} />
      {state === 'failed' && error !== null ? (
        <ErrorNotice error={error} />
      ) : (
        state !== 'running' && (
          <div className={classes.notice}>
            <StatusGlyph status={operationStatus(operation).status} size={14} />
            <span>{detail}</span>
          </div>
        )
      )}
    </div>
  )
}
