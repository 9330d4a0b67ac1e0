// During a canary deployment, compares the old and new versions of an app and splits the traffic between them.
import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { nextShare, SHARE_STEP_MS, shareSteps } from '#shared/apps/appStateLabels.ts'
import type { App, AppVersion } from '#shared/model/apps/app.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { useMetrics } from '#api/useMetrics.ts'
import { appErrorsQuery } from '#api/queries.ts'
import { UnknownValue } from '#ui/Dash.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { formatBytes, formatSeconds } from '#ui/format.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { ReplicaBar } from '#ui/status/ReplicaBar.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { useNowSelector } from '#ui/useNow.ts'
import { ActionButton } from '../actions/ActionButton.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { formatLoad, loadOfServices } from '../metrics/formatMetrics.ts'
import classes from './Apps.module.css'
import { currentVersion } from './appDisplay.ts'
import { useRunWithoutConfirm, useRunningOperation } from './useApps.ts'

type Canary = NonNullable<App['next']>

export function CanaryTrafficPanel({ app }: { readonly app: App }) {
  const { next } = app
  const finishOperation = useRunningOperation(app.name, 'app.settle')
  if (next === null) return null
  if (finishOperation !== undefined)
    return (
      <Panel title="Traffic">
        <StatusLabel status="busy">{finishOperation.title}</StatusLabel>
        <p className={classes.faint}>{finishOperation.detail}</p>
      </Panel>
    )
  return <Traffic app={app} next={next} />
}

function Traffic({ app, next }: { readonly app: App; readonly next: Canary }) {
  const blocked = useDisabledReason()
  const change = useRunWithoutConfirm()
  const [starting, deploying] = [
    useRunningOperation(app.name, 'app.beside'),
    useRunningOperation(app.name, 'app.deploy'),
  ]
  const errors = useQuery(appErrorsQuery(useClient(), useConnectionId(), app.name)).data
  const oldVersion = currentVersion(app)
  const oldName = oldVersion?.commit.slice(0, 7) ?? 'the old version'
  const newName = next.version.commit.slice(0, 7)
  const { percent, grows } = next
  const isStarting = starting !== undefined || deploying !== undefined || next.running === 0
  const notReadyReason = isStarting ? 'The new version is still starting' : null
  const setTrafficPercent = (targetPercent: number, isGradual = false): void =>
    change.mutate({ kind: 'app.share', app: app.name, percent: targetPercent, grows: isGradual })
  const renderSplitButton = (
    text: string,
    targetPercent: number,
    isGradual = false,
    isDone = percent === targetPercent,
  ) => (
    <DisabledReason reason={blocked ?? (targetPercent === 0 ? null : notReadyReason)}>
      <Button
        size="xs"
        variant="default"
        disabled={change.isPending || isDone}
        onClick={() => setTrafficPercent(targetPercent, isGradual)}
      >
        {text}
      </Button>
    </DisabledReason>
  )
  const oldLoad = useLoadPerTask(app.serviceId)
  const newLoad = useLoadPerTask(next.serviceId)
  return (
    <Panel
      title="Traffic"
      count="both versions running"
      action={
        <>
          {grows && percent < 100
            ? renderSplitButton(`Hold at ${percent}%`, percent, false, false)
            : percent < 100 &&
              renderSplitButton('Increase gradually', percent === 0 ? nextShare(0) : percent, true, false)}
          {renderSplitButton(`Send all to ${oldName}`, 0)}
          {renderSplitButton(`Send all to ${newName}`, 100)}
        </>
      }
    >
      <div className={classes.trafficBody}>
        <div>
          <div className={classes.traffic} role="img" aria-label={`${percent}% of requests go to ${newName}`}>
            {percent < 100 && <span data-version="old" style={{ flexGrow: 100 - percent }} />}
            {percent > 0 && <span data-version="new" style={{ flexGrow: percent }} />}
          </div>
          <div className={classes.sides}>
            <VersionSummary
              kind="old"
              version={oldVersion}
              name={oldName}
              percent={100 - percent}
              running={app.running}
              desired={app.desired}
              errors={errors?.present}
              load={oldLoad}
            />
            <VersionSummary
              kind="new"
              version={next.version}
              name={newName}
              percent={percent}
              running={next.running}
              desired={next.desired}
              errors={errors?.next}
              load={newLoad}
              baseline={oldLoad}
            />
          </div>
        </div>
        <Steps
          next={next}
          name={newName}
          disabledReason={blocked ?? notReadyReason}
          isPending={change.isPending}
          onSend={setTrafficPercent}
        />
      </div>
      {next.wentBack !== '' && (
        <p className={classes.wentBack}>
          <StatusLabel status="bad">Traffic to {newName} was rolled back</StatusLabel>{' '}
          <RelativeTime at={next.since} suffix="ago" />. {next.wentBack}
        </p>
      )}
      <div className={classes.settle}>
        <p className={classes.faint}>
          {percent === 100
            ? `Changing the traffic split does not restart any tasks. ${oldName} will be replaced after 30 min.`
            : 'Changing the traffic split does not restart any tasks.'}
        </p>
        <ActionButton size="xs" action={{ kind: 'app.settle', app: app.name, keep: 'present' }}>
          Remove {newName}…
        </ActionButton>
        <ActionButton
          size="xs"

          action={{ kind: 'app.settle', app: app.name, keep: 'next' }}
          disabledReason={notReadyReason}
        >
          Replace {oldName}…
        </ActionButton>
      </div>
    </Panel>
  )
}

interface StepsProps {
  readonly next: Canary
  readonly name: string
  readonly disabledReason: string | null
  readonly isPending: boolean
  readonly onSend: (percent: number) => void
}

/** Lists the traffic percentages that the canary can receive. In a gradual rollout, also shows when each is due. */
function Steps({ next: { percent, grows, since }, name, disabledReason, isPending, onSend }: StepsProps) {
  /** The time until the next traffic increase, rounded up to whole minutes. The increase can be up to 30 s late. */
  const remainingSeconds = useNowSelector((now) =>
    Math.max(0, Math.ceil((Date.parse(since) + SHARE_STEP_MS - now) / 60_000) * 60),
  )
  const nextPercent = nextShare(percent)
  const timeOf = (step: number) => {
    if (step === percent) return <RelativeTime at={since} prefix="for" />
    if (!grows || step < nextPercent) return null
    const steps = shareSteps.indexOf(step) - shareSteps.indexOf(nextPercent)
    const seconds = remainingSeconds + steps * (SHARE_STEP_MS / 1000)
    return seconds === 0 ? 'now' : `in ${formatSeconds(seconds)}`
  }
  return (
    <section className={classes.steps} aria-label="Traffic split">
      <p className={classes.faint}>Requests to {name}</p>
      <ul>
        {shareSteps.map((step) => (
          <li key={step}>
            <StatusGlyph status={step === percent ? 'ok' : step < percent ? 'done' : 'idle'} />
            <DisabledReason reason={disabledReason}>
              <Button
                size="xs"
                variant="subtle"
                aria-pressed={step === percent}
                disabled={isPending || step === percent}
                onClick={() => onSend(step)}
              >
                {step}%
              </Button>
            </DisabledReason>
            <span>{timeOf(step)}</span>
          </li>
        ))}
      </ul>
      <p className={classes.faint}>
        Traffic is rolled back automatically if a task of the new version exits, or if logged errors double
        and exceed 10 per minute.
      </p>
    </section>
  )
}

interface TaskLoad {
  readonly cpu: number | null
  readonly memory: number | null
}

function useLoadPerTask(serviceId: string): TaskLoad {
  const load = loadOfServices([serviceId], useMetrics())
  const averagePerTask = (value: number | null): number | null =>
    value === null || load === null ? null : value / load.measured
  return { cpu: averagePerTask(load?.cpuPercent ?? null), memory: averagePerTask(load?.memoryUsed ?? null) }
}

interface VersionSummaryProps {
  readonly kind: 'old' | 'new'
  readonly version: AppVersion | undefined
  readonly name: string
  readonly percent: number
  readonly running: number
  readonly desired: number
  /** The number of error lines logged in the last minute. Null if the log cannot be read, undefined while loading. */
  readonly errors: number | null | undefined
  readonly load: TaskLoad
  readonly baseline?: TaskLoad
}

/** A difference in memory use between the two versions is shown only if it reaches this percentage. */
const MIN_DIFFERENCE_PERCENT = 10

function VersionSummary({
  kind,
  version,
  name,
  percent,
  running,
  desired,
  errors,
  load,
  baseline,
}: VersionSummaryProps) {
  const noMetricsReason = running === 0 ? 'No running tasks' : 'Not measured yet'
  const memoryChange =
    load.memory === null || !baseline?.memory
      ? 0
      : Math.round((100 * (load.memory - baseline.memory)) / baseline.memory)
  return (
    <section aria-label={name}>
      <div className={classes.sideHead}>
        <span className={classes.swatch} data-version={kind} aria-hidden="true" />
        <strong>{kind === 'old' ? 'Old' : 'New'}</strong>
        <span className={classes.mono}>{name}</span>
        <b>{percent}%</b>
      </div>
      <p className={classes.faint}>{version?.subject ?? ''}</p>
      <dl className={classes.sideFacts}>
        <dt>Tasks</dt>
        <dd>
          <ReplicaBar running={running} desired={desired} noun="tasks" />
        </dd>
        <dt>Error lines</dt>
        <dd>
          {errors === undefined || errors === null ? (
            <UnknownValue
              reason={errors === null ? 'This version’s log cannot be read' : 'Not counted yet'}
            />
          ) : (
            `${errors} per minute`
          )}
        </dd>
        <dt>CPU per task</dt>
        <dd>
          {load.cpu === null ? <UnknownValue reason={noMetricsReason} /> : `${formatLoad(load.cpu)} cores`}
        </dd>
        <dt>Memory per task</dt>
        <dd data-more={memoryChange >= MIN_DIFFERENCE_PERCENT || undefined}>
          {load.memory === null ? <UnknownValue reason={noMetricsReason} /> : formatBytes(load.memory)}
          {Math.abs(memoryChange) >= MIN_DIFFERENCE_PERCENT &&
            `, ${memoryChange > 0 ? '+' : '−'}${Math.abs(memoryChange)}%`}
        </dd>
      </dl>
    </section>
  )
}
