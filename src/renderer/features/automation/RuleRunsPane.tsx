// Lists the runs of one automation rule, each with its trigger, result, exit code and output.
import { Button } from '@mantine/core'
import { IconChevronRight } from '@tabler/icons-react'
import { useCallback } from 'react'
import { commandLine } from '#shared/actions/index.ts'
import type { AutomationRun } from '#shared/state/automation.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterStore } from '#api/clusterHooks.ts'
import { useLatestStreamItem } from '#api/useLatestStreamItem.ts'
import { CommandLine } from '#ui/CommandLine.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { formatSeconds } from '#ui/format.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import type { LabeledStatus } from '#ui/status/status.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import type { PaneProps } from '#ui/table/DataTable.tsx'
import { DetailsPaneLayout } from '#ui/table/DetailsPaneLayout.tsx'
import { useRoleBlock } from '../actions/useDisabledReason.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import { CommandOutput } from '../operations/CommandOutput.tsx'
import { openRuleEditor } from './RuleEditor.tsx'
import type { RuleRow } from './ruleColumns.tsx'
import { ProblemNotice } from './ruleProblems.tsx'
import { formatRunTime, getRuleStatus } from '../ruleTriggers/ruleLabels.ts'
import classes from './Automation.module.css'
import { HostNotice } from '#ui/notice/HostNotice.tsx'
import { useClusterHost } from '#api/useClusterHost.ts'
import { isHostMissing } from '#shared/state/clusterHost.ts'
import { withoutShownError } from '../operations/repeatedErrors.ts'

const OUTCOMES: Readonly<Record<AutomationRun['outcome'], LabeledStatus>> = {
  running: { status: 'busy', word: 'Running' },
  done: { status: 'ok', word: 'Done' },
  failed: { status: 'bad', word: 'Failed' },
  skipped: { status: 'idle', word: 'Skipped' },
  missed: { status: 'warn', word: 'Missed' },
}

export function RuleRunsPane({ row: rule, ...frame }: PaneProps<RuleRow>) {
  const client = useClient()
  const store = useClusterStore()
  const blocked = useRoleBlock()
  const { connectionId, id } = rule
  const { value, error } = useLatestStreamItem(
    useCallback(
      (signal) => client.automation.watch({ connectionId, runsOf: id }, { signal }),
      [client, connectionId, id],
    ),
  )
  const host = useClusterHost()
  const isIncomplete = rule.host !== undefined && (isHostMissing(host) || rule.last !== null)
  const isByLoad = rule.when.kind === 'load'
  const isRunning = rule.last?.outcome === 'running'
  return (
    <DetailsPaneLayout
      {...frame}
      label={`Runs of ${rule.name}`}
      status={getRuleStatus(rule, host)}
      name={rule.name}
      facts={rule.fromLabels ? 'managed by service labels' : `owned by ${rule.changedBy ?? rule.by}`}
      actions={
        <>
          {!isByLoad && (
            <DisabledReason reason={blocked ?? (isRunning ? 'The rule is running' : null)}>
              <Button variant="default" onClick={() => void client.automation.run({ id }).catch(notifyError)}>
                Run now
              </Button>
            </DisabledReason>
          )}
          {!rule.fromLabels && (
            <DisabledReason reason={blocked}>
              <Button variant="default" onClick={() => openRuleEditor(rule, store.get())}>
                Edit…
              </Button>
            </DisabledReason>
          )}
        </>
      }
    >
      <div className={classes.runs}>
        {rule.host !== undefined && <HostNotice subject="runs" />}
        <ProblemNotice rule={rule} />
        {error !== null && <ErrorNotice error={error} title="The runs could not be read." />}
        {value === null && error === null && <LoadingRows label="Loading runs" rows={3} />}
        {value?.runs.length === 0 && !isIncomplete && (
          <p className={classes.noRuns}>
            <b>No runs yet.</b> {describeFirstRun(rule)}
          </p>
        )}
        <div>
          {value?.runs.map((run, index) => (
            <Run key={run.id} run={run} isNewest={index === 0} />
          ))}
        </div>
        {!isByLoad && <CommandLine commands={rule.actions.flatMap(commandLine)} />}
      </div>
    </DetailsPaneLayout>
  )
}

function describeFirstRun({ on, when, nextAt }: RuleRow): string {
  if (!on) return 'The rule is off.'
  if (when.kind === 'alert') return 'The rule runs when its alert fires.'
  if (when.kind === 'commit') return 'The rule runs on the next commit that changes the stack.'
  if (when.kind === 'load') return 'The rule runs when a change in load requires more or fewer replicas.'
  return nextAt === null
    ? ''
    : `The first run is on ${formatRunTime(nextAt, when.timeZone)} (${when.timeZone}).`
}

function Run({ run, isNewest }: { readonly run: AutomationRun; readonly isNewest: boolean }) {
  const { outcome, beganAt, endedAt, detail, why, exitCode, results = [] } = run
  const log =
    outcome === 'failed' ? run.log.flatMap((line) => withoutShownError(line, detail) || []) : run.log
  return (
    <details open={isNewest}>
      <summary>
        <IconChevronRight size={14} stroke={1.6} aria-hidden />
        <StatusLabel status={OUTCOMES[outcome].status}>{OUTCOMES[outcome].word}</StatusLabel>
        <RelativeTime at={beganAt} suffix="ago" />
        <span className={classes.runResult}>{detail === '' ? why : detail}</span>
        <span>{exitCode !== undefined && `exit code ${exitCode}`}</span>
        <span>{endedAt !== null && formatSeconds((Date.parse(endedAt) - Date.parse(beganAt)) / 1000)}</span>
      </summary>
      <dl className={classes.run}>
        <dt>Trigger</dt>
        <dd>{why}</dd>
        {detail !== '' && (
          <>
            <dt>{outcome === 'done' ? 'Result' : 'Reason'}</dt>
            <dd>{detail}</dd>
          </>
        )}
        {results.length > 0 && (
          <>
            <dt>Output</dt>
            <dd>
              <CommandOutput results={results} />
            </dd>
          </>
        )}
        <dt>Log</dt>
        <dd>
          {log.length > 0 ? (
            <pre>{log.join('\n')}</pre>
          ) : outcome === 'running' ? (
            'Shown when the run has finished'
          ) : (
            'None'
          )}
        </dd>
      </dl>
    </details>
  )
}
