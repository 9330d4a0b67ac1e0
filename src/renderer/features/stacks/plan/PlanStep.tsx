// Shows a deploy's problems, then its changes, and lets the user start it.
import { Button, Checkbox, Select } from '@mantine/core'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useContext, useEffect, useMemo, useState, type ReactNode } from 'react'
import { z } from 'zod'
import { getFindingTone, preventsStart, summarizePlan } from '#shared/compose/planSummary.ts'
import { FixContext, type FixHandlers } from '#ui/notice/Fixes.tsx'
import { formatCode } from '#shared/compose/builtImages.ts'
import { readProjectRecord, UNBUILT_IMAGE } from '#shared/compose/projectRecord.ts'
import type { AppErrorData } from '#shared/errors.ts'
import { isPlanChanged } from '#shared/state/deployTurn.ts'
import type { Operation } from '#shared/state/operation.ts'
import {
  type FileChoices,
  type StackPlan,
  type StackSource,
  type StorageChoices,
  composeProblem,
  type ComposeLocation,
  type PlanFinding,
} from '#shared/model/swarm/stack.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect, useOperations } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { keys } from '#api/queries.ts'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import { CommandLine } from '#ui/CommandLine.tsx'
import { Details } from '#ui/dialog/Details.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { HostNotice } from '#ui/notice/HostNotice.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Page } from '#ui/page/Page.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { formatPlural } from '#ui/format.ts'
import { useDisabledReason } from '../../actions/useDisabledReason.ts'
import { useRunActions } from '../../actions/ActionForm.tsx'
import { RiskNotice, omitRiskError, useRiskConsent } from '../../actions/RiskNotice.tsx'
import { AutoDeployCheckbox, isWatchable, useGitAutoDeploy } from '../GitAutoDeployControls.tsx'
import { sourceKey } from '../sourceCacheKey.ts'
import { withoutOriginalPlace } from '../withoutOriginalPlace.ts'
import classes from './Plan.module.css'
import { PlanFindings } from './PlanFindings.tsx'
import { PlanItems } from './PlanItems.tsx'
import { PlanStorage } from './PlanStorage.tsx'
import type { ProjectOnNode } from '#shared/model/swarm/runningProject.ts'
import { toDomainOptions, type DomainValues } from '../../stackDrafts/domainValues.ts'

export interface PlanStepProps {
  readonly connectionId: string
  readonly stack: string
  readonly planned: PlanInput
  /** The initial plan options. By default, no services are pruned and all image tags are resolved to digests. */
  readonly choices?: PlanOptions
  /** Renders the page header. `note` shows when the plan was computed. */
  readonly renderHead: (note: ReactNode) => ReactNode
  /** Shown above the plan. */
  readonly notice?: ReactNode
  /** Shown with the plan's own checkboxes. */
  readonly options?: ReactNode
  /** Disables the confirm button. */
  readonly blockedReason?: string | null
  /** Opens the editor at a problem's location. Omit this prop if the files cannot be edited. */
  readonly onShow?: (place: ComposeLocation) => void
  /** Called when a button such as "Rename in file" edits the files. The parent must then update `planned`. */
  readonly onSource?: (source: StackSource) => void
  /** Called when a finding's button makes one of the project's choices. */
  readonly onChoose?: FixHandlers['onChoose']
  /** Replaces `planned` with newly read files, instead of planning the same files again. */
  readonly onReadAgain?: (() => void) | undefined
  /** The parent holds the chosen storage nodes, so that they outlive a visit to the editor. */
  readonly storageNodes?: StorageChoices
  readonly onStorageNodes?: (choices: StorageChoices) => void
  readonly onCancel: () => void
  readonly onAccepted: (operation: Operation) => void
  /** Defaults to `Deploy <stack>`. */
  readonly confirmLabel?: string
}

const resolveChoices = [
  { value: 'always', label: 'Check every tag for a newer image' },
  { value: 'changed', label: 'Check only the tags that changed' },
  { value: 'never', label: 'Do not check the registry' },
]

const isProminent = ({ severity, code }: PlanFinding): boolean =>
  severity !== 'note' ||
  [
    'plan.imagesKept',
    'plan.projectReplaced',
    'plan.domain',
    'plan.fileReplaced',
    'plan.filesBeforeMigration',
    'plan.containerFiles',
  ].includes(code)

export function PlanStep(props: PlanStepProps) {
  const { connectionId, stack, planned, renderHead, onShow, onSource, onCancel, onAccepted } = props
  const [choices, setChoices] = useState<PlanOptions>(
    props.choices ?? { prune: false, resolveImage: 'always' },
  )
  const [rebuild, setRebuild] = useState(false)
  const source = 'source' in planned ? planned.source : undefined
  const record = useMemo(() => (source === undefined ? null : readProjectRecord(source)), [source])
  const { plan, isCurrent, error, refetch } = usePlan(
    connectionId,
    stack,
    planned,
    { ...choices, rebuild, isProject: record !== null },
    props.storageNodes,
  )
  const autoDeploy = useGitAutoDeploy(connectionId, stack)
  const [shouldAutoDeploy, setShouldAutoDeploy] = useState(false)
  const git = source?.git
  const canAutoDeploy = git !== undefined && isWatchable(git) && autoDeploy.rule?.on !== true
  const run = useRunActions(connectionId, ([operation]) => {
    if (operation === undefined) return
    if (canAutoDeploy && shouldAutoDeploy) autoDeploy.set(true)
    onAccepted(operation)
  })
  const files =
    onSource !== undefined && 'source' in planned ? { source: planned.source, onChange: onSource } : undefined
  const consent = useRiskConsent(plan, run.error)
  const conflict = isPlanChanged(run.error) ? run.error : null
  const deployError = conflict === null ? omitRiskError(run.error) : null
  useEffect(() => {
    if (conflict !== null) refetch()
  }, [conflict, refetch])
  // A plan must not change unnoticed while the user is reading it.
  const [firstPlan, setFirstPlan] = useState(plan)
  if (firstPlan === null && plan !== null) setFirstPlan(plan)
  const hasNewRevision = firstPlan !== null && plan !== null && plan.revision !== firstPlan.revision
  const blocked = useDisabledReason()
  const planAgain = () => {
    run.reset()
    if (props.onReadAgain) props.onReadAgain()
    else refetch()
  }
  // Only a commit still has the build inputs of an earlier deploy.
  const canRebuild =
    Object.keys(record?.builds ?? {}).length > 0 &&
    (record?.origin === 'git' || source?.files.some(({ text }) => text.includes(UNBUILT_IMAGE)))
  const disabledReason =
    blocked ??
    props.blockedReason ??
    (plan?.blocked === true ? 'Fix the errors in the plan before deploying' : null) ??
    (consent.isMissing ? 'Confirm the risk first' : null)
  const findings = plan?.findings ?? []
  const isHarmful = plan?.blocked === false && (consent.risks.length > 0 || findings.some(preventsStart))
  const removes = plan?.items.some(({ verb }) => verb === 'remove') === true
  const hasChanges = plan?.items.some(({ verb }) => verb !== 'leave')
  const folded = findings.filter((each) => hasChanges && each.isUnrelated && getFindingTone(each) === 'warn')
  const findingProps = { files, stack, onShow }
  const change = (changed: Partial<PlanOptions>) => () => {
    run.reset()
    setChoices({ ...choices, ...changed })
  }
  const fixHandlers: FixHandlers = {
    ...useContext(FixContext),
    onChoose: props.onChoose,
    options: {
      keepImages: change({ keepImages: true }),
      pull: change({ pull: true }),
      adopt: change({ adopt: true }),
      ...(canRebuild && { rebuild: () => setRebuild(true) }),
    },
  }
  const notInFile = findings.find(({ code }) => code === 'plan.notInFile')
  const hasExtraServices = removes || notInFile !== undefined
  const storage = plan !== null && (
    <PlanStorage
      plan={plan}
      pending={isCurrent ? undefined : props.storageNodes}
      onChange={(changed) => props.onStorageNodes?.({ ...props.storageNodes, ...changed })}
    />
  )
  const hasOneNode = useClusterSelect(({ nodes }) => nodes.length === 1)
  const isStorageSettled =
    Object.keys(props.storageNodes ?? {}).length === 0 &&
    (hasOneNode || plan?.storage?.every(({ isKept }) => isKept))
  const pruneCheckbox = (
    <Checkbox
      label="Remove services not in the file"
      description={notInFile?.message}
      checked={choices.prune ?? plan?.prune ?? false}
      onChange={(event) => setChoices({ ...choices, prune: event.currentTarget.checked })}
    />
  )
  return (
    <Page>
      {renderHead(
        plan === null ? undefined : (
          <>
            {plan.code && `${formatCode(plan.code)} · `}
            compared with the cluster <RelativeTime at={plan.asOf} suffix="ago" />
            {plan.revision !== null &&
              ` · ${plan.live ? `revision ${plan.revision}` : 'no revision'} is ${plan.live === 'partly' ? 'partly ' : ''}live`}
          </>
        ),
      )}
      {props.notice}
      <FixContext value={fixHandlers}>
        <div className={classes.body}>
          {error !== null ? (
            <PlanError error={error} onRetry={planAgain} onShow={onShow} />
          ) : plan === null ? (
            <LoadingRows label={`Comparing ${stack} with the cluster`} rows={8} />
          ) : (
            <>
              <PlanFindings
                title="Before you deploy"
                findings={findings.filter((each) => isProminent(each) && !folded.includes(each))}
                onFileChoices={(chosen) =>
                  setChoices({ ...choices, fileChoices: { ...choices.fileChoices, ...chosen } })
                }
                {...findingProps}
              />
              {!isStorageSettled && storage}
              <PlanItems plan={plan} />
              {folded.length > 0 && (
                <Details label="Warnings about unchanged services">
                  <PlanFindings title="Warnings" findings={folded} {...findingProps} />
                </Details>
              )}
            </>
          )}
          {props.options}
          {hasExtraServices && pruneCheckbox}
          {canRebuild && (
            <Checkbox
              label="Rebuild with fresh base images"
              checked={rebuild}
              onChange={(event) => setRebuild(event.currentTarget.checked)}
            />
          )}
          {choices.pull && (
            <Checkbox
              label="Update databases and brokers"
              checked
              onChange={(event) => setChoices({ ...choices, pull: event.currentTarget.checked })}
            />
          )}
          {canAutoDeploy && <AutoDeployCheckbox checked={shouldAutoDeploy} onChange={setShouldAutoDeploy} />}
          {(shouldAutoDeploy || autoDeploy.rule?.on) && (
            <HostNotice subject="rules" connectionId={connectionId} />
          )}
          <Details>
            {isStorageSettled && storage}
            <PlanFindings
              title="Notes"
              findings={findings.filter((each) => !isProminent(each) && each !== notInFile)}
              {...findingProps}
            />
            <Select
              className={classes.resolve ?? ''}
              label="Images"
              description="A checked tag is pinned to its current digest, so every node runs the same image."
              data={resolveChoices}
              value={choices.keepImages ? 'changed' : choices.resolveImage}
              onChange={(value) => {
                if (value === 'always' || value === 'changed' || value === 'never')
                  setChoices({ ...choices, keepImages: false, resolveImage: value })
              }}
            />
            {!hasExtraServices && pruneCheckbox}
            <CommandLine commands={plan?.commands ?? []} />
          </Details>
        </div>
      </FixContext>
      <footer className={classes.foot}>
        <div className={classes.footNotices}>
          <RiskNotice
            connectionId={connectionId}
            consent={consent}
            explained={findings.map(({ message }) => message)}
          />
          {(conflict !== null || hasNewRevision) && (
            <AttentionNotice tone="warn" title="Review the new plan">
              {conflict === null
                ? `${stack} was deployed after you opened this page.`
                : `${conflict.message} Your deploy did not start.`}
            </AttentionNotice>
          )}
          {deployError !== null && (
            <ErrorNotice
              title={`${stack} was not deployed.`}
              error={deployError}
              action={
                <Button size="xs" variant="default" onClick={planAgain}>
                  Plan again
                </Button>
              }
            />
          )}
        </div>
        <div className={classes.footRow}>
          {plan !== null && error === null && (
            <p className={classes.sentence} role="status" aria-label="Plan summary">
              {summarizePlan(plan)} {!isCurrent && <span className={classes.busy}>Planning again…</span>}
            </p>
          )}
          <Button variant="default" size="md" onClick={onCancel}>
            Cancel
          </Button>
          <DisabledReason reason={disabledReason}>
            <Button
              size="md"
              {...((isHarmful || removes) && { color: 'red' })}
              loading={run.busy}
              disabled={disabledReason === null && (plan === null || !isCurrent || error !== null)}
              onClick={() => {
                if (plan === null) return
                run.run([
                  consent.apply(
                    'revision' in planned
                      ? { kind: 'stack.restore', stack, revision: planned.revision, plan: plan.id }
                      : { kind: 'stack.deploy', stack, plan: plan.id },
                  ),
                ])
              }}
            >
              {`${props.confirmLabel ?? `Deploy ${stack}`}${isHarmful ? ' anyway' : ''}`}
            </Button>
          </DisabledReason>
        </div>
      </footer>
    </Page>
  )
}

interface PlanErrorProps {
  readonly error: AppErrorData
  readonly onRetry: () => void
  readonly onShow: PlanStepProps['onShow']
}

/** Shown if no plan could be created. If the cause is invalid files, also lists each problem in the files. */
function PlanError({ error, onRetry, onShow }: PlanErrorProps) {
  const problems = problemsOf(error)
  return (
    <>
      <ErrorNotice
        error={
          problems.length === 0
            ? error
            : {
                ...error,
                message: summarizeFileErrors(problems),
                hint: 'Fix the problems below, then plan again.',
              }
        }
        onRetry={onRetry}
        retryLabel="Plan again"
      />
      <PlanFindings title="Problems in the files" findings={problems} onShow={onShow} />
    </>
  )
}

function summarizeFileErrors(problems: readonly PlanFinding[]): string {
  const errors = problems.filter((each) => each.severity === 'error').length
  return `Cannot create a plan: the files have ${formatPlural(errors, 'error')}.`
}

const problemList = z.object({ problems: z.array(composeProblem) })

function problemsOf(error: AppErrorData): readonly PlanFinding[] {
  const parsed = problemList.safeParse(error.details)
  if (!parsed.success) return []
  return parsed.data.problems
    .map(withoutOriginalPlace)
    .map(({ severity, code, message, hint, path, place }) => ({
      severity,
      code,
      message,
      hint,
      item: path === '' ? null : path,
      place,
    }))
}

interface PlanOptions {
  /**
   * Whether to remove services that are not in the files. If undefined, the backend chooses a default and
   * returns it as `plan.prune`.
   */
  readonly prune: boolean | undefined
  readonly resolveImage: StackPlan['resolveImage']
  readonly keepImages?: boolean
  readonly pull?: boolean
  readonly adopt?: boolean
  readonly fileChoices?: FileChoices
}

interface PlanState {
  /** The most recent plan. `isCurrent` indicates whether it matches the current options. */
  readonly plan: StackPlan | null
  readonly isCurrent: boolean
  readonly error: AppErrorData | null
  readonly refetch: () => unknown
}

/**
 * The files or the revision to deploy. Reuse the same `source` object across renders, because each new object
 * triggers a new plan request.
 */
type PlanInput =
  | {
      readonly source: StackSource
      readonly project?: ProjectOnNode | undefined
      readonly unedited?: StackSource['files'] | undefined
      readonly domains?: DomainValues | undefined
    }
  | { readonly revision: string }

function usePlan(
  connectionId: string,
  stack: string,
  planned: PlanInput,
  options: PlanOptions & { readonly isProject: boolean; readonly rebuild: boolean },
  storageNodes: StorageChoices | undefined,
): PlanState {
  const client = useClient()
  const { prune, resolveImage, keepImages, pull, adopt, fileChoices, isProject, rebuild } = options
  // This timestamp is part of the query key, so the plan is recomputed after the user creates or recreates a volume.
  const lastVolumeCreation = useOperations()
    .filter(
      (each) =>
        each.connectionId === connectionId &&
        ['volume.create', 'volume.relocate'].includes(each.action.kind) &&
        each.state !== 'running',
    )
    .map(({ startedAt }) => startedAt)
    .toSorted()
    .at(-1)
  const domainOptions =
    'source' in planned && planned.domains ? toDomainOptions(planned.domains).data : undefined
  const query = useQuery({
    queryKey: [
      ...keys.stack(connectionId, stack),
      'plan',
      'source' in planned ? sourceKey(planned.source) : planned.revision,
      prune,
      resolveImage,
      keepImages,
      pull,
      adopt,
      fileChoices,
      storageNodes,
      lastVolumeCreation,
      rebuild,
      domainOptions,
    ],
    queryFn: ({ signal }) =>
      'source' in planned
        ? client.stacks.plan(
            {
              connectionId,
              stack,
              source: planned.source,
              prune,
              resolveImage,
              keepImages,
              prepareStorage: true,
              ...(isProject && { versionObjects: true, keepRotatedSecrets: true, rebuild, pull, adopt }),
              replacedProject: planned.project,
              unedited: planned.unedited,
              ...(isProject && domainOptions),
              storageNodes,
              fileChoices,
            },
            { signal },
          )
        : client.stacks.planRevision(
            { connectionId, stack, revision: planned.revision, prune, resolveImage, fileChoices },
            { signal },
          ),
    staleTime: Infinity,
    gcTime: 0,
    retry: false,
    placeholderData: keepPreviousData,
  })
  return {
    plan: query.data ?? null,
    isCurrent: !query.isFetching && !query.isPlaceholderData,
    error: query.error === null ? null : errorData(query.error),
    refetch: query.refetch,
  }
}
