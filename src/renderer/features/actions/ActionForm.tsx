// The form that all action dialogs share. It shows the preview, runs the action and shows any error.
import { Button, Checkbox } from '@mantine/core'
import { useQueries } from '@tanstack/react-query'
import { useContext, useEffect, type ReactNode, useState, useEffectEvent, useMemo } from 'react'
import { mayRepeat, type ActionInput } from '#shared/actions/index.ts'
import type { AppErrorData } from '#shared/errors.ts'
import type { ActionPreview, Consequence, Operation } from '#shared/state/operation.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useLiveCluster } from '#api/clusterHooks.ts'
import type { ClusterStore } from '#api/clusterStore.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { ConfirmForm } from '#ui/dialog/ConfirmForm.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { useSaveAsRule } from './useSaveAsRule.tsx'
import type { TriggerValues } from '../ruleTriggers/useTrigger.ts'
import { ScheduleOptions, TriggerMenuItems, TriggerPicker } from '../ruleTriggers/TriggerFields.tsx'
import {
  provisionalTitle,
  targetOf,
  mergeOutdated,
  mergePreviews,
  isCurrent as isUpToDate,
} from './actionLabels.ts'
import { RiskNotice, omitRiskError, useRiskConsent } from './RiskNotice.tsx'
import { AdviceText } from './AdviceText.tsx'
import { mergeAdvice } from './mergeAdvice.ts'
import { AutoUpdateRiskNotice } from './AutoUpdateRiskNotice.tsx'
import { useDialogBlock } from './useDisabledReason.ts'
import { StackFileDiff } from './StackFileDiff.tsx'
import { withConfirmationName } from './withConfirmationName.ts'
import { ActionFixes } from './ActionFixes.tsx'
import { useOverrides } from './useOverrides.tsx'
import { ActionOriginContext } from './useActionDialog.tsx'

export interface ActionFormProps {
  readonly connectionId: string
  /** Empty while the fields do not form an action yet. There is then no preview, and the button is disabled. */
  readonly actions: readonly ActionInput[]
  /**
   * A copy of the actions without tokens and keys. It is used as the preview's cache key, which must not
   * contain secrets.
   */
  readonly redactedActions?: readonly ActionInput[]
  readonly onTitle?: (title: string) => void
  readonly onClose: () => void
  /** Called once Docker has accepted the actions. Default: `onClose`. */
  readonly onAccepted?: (operations: readonly Operation[]) => void
  /** The button label to show until the preview has loaded. */
  readonly confirm: string
  /** A custom label for the checkbox with which the user accepts possible data loss. */
  readonly consentLabel?: string
  /** The title to show until the preview has loaded. By default, it is derived from the actions. */
  readonly provisional?: string
  /** Pass false while a field is invalid or unchanged, to hide the preview and disable the button. */
  readonly isReady?: boolean | ((isLater: boolean) => boolean)
  /** Pass true while a required checkbox is unchecked. This blocks submission but still shows the preview. */
  readonly isConsentMissing?: boolean
  /** True while the input is being debounced. The last preview stays visible, and submission is delayed. */
  readonly isDebouncing?: boolean
  /**
   * Called when the user clicks "Check again" after a conflict. The callback should remove the action's
   * `from` field, which holds the outdated value.
   */
  readonly onRecheck?: () => void
  /** The form's fields, or a render function that receives the current preview and error. */
  readonly children?: ReactNode | ((state: ActionFormState) => ReactNode)
  /** Rare options, shown under Details. */
  readonly details?: ReactNode
  /** Use it instead of `details` if the options depend on the preview or the trigger. */
  readonly renderDetails?: (state: ActionFormState) => ReactNode
  /** Opens Details. Set it if an option there is invalid, or starts with a value other than its default. */
  readonly showDetails?: boolean
  /** Renders content below the error, such as a button that lets the user proceed. */
  readonly afterError?: (refusal: AppErrorData) => ReactNode
  /** The fields whose errors `children` show. The form does not repeat those errors. */
  readonly errorFields?: readonly string[]
  /** Whether `children` contain a field to focus. Default: true if there are children. */
  readonly hasField?: boolean
  /** The actions to save in an automation rule, if they differ from `actions`. */
  readonly ruleActions?: readonly [ActionInput, ...ActionInput[]]
  /**
   * Called with true if submitting will create an automation rule instead of running the action now. The
   * callback must be stable.
   */
  readonly onLater?: (isLater: boolean) => void
}

export interface ActionFormState {
  readonly preview: ActionPreview | null
  /** True while `preview` belongs to earlier input. */
  readonly isPending: boolean
  readonly refusal: AppErrorData | null
  /** When the action should run. */
  readonly kind: TriggerValues['kind']
}

export function ActionForm(props: ActionFormProps) {
  return (
    <ActionFixes connectionId={props.connectionId}>
      <PreviewedForm {...props} />
    </ActionFixes>
  )
}

function PreviewedForm(props: ActionFormProps) {
  const {
    connectionId,
    onTitle,
    onClose,
    onAccepted = onClose,
    isReady = true,
    isConsentMissing = false,
    isDebouncing = false,
    onRecheck,
    children,
    afterError,
    hasField = children !== undefined,
  } = props
  const overrides = useOverrides()
  const { apply } = overrides
  const [actions, redactedActions] = useMemo(
    () => [props.actions.map(apply), (props.redactedActions ?? props.actions).map(apply)],
    [props.actions, props.redactedActions, apply],
  )
  const ruleSaver = useSaveAsRule(connectionId, onClose, props.ruleActions ?? redactedActions)
  const { isEditing } = ruleSaver
  const [first] = actions
  const requestsFile = first !== undefined && 'stackFile' in first ? first.stackFile : undefined
  const [ruleChangesFile, setRuleChangesFile] = useState(!isEditing || requestsFile === true)
  const { trigger } = ruleSaver
  const { kind } = trigger.values
  // The user may skip the stack file only in a rule, because a frequent rule would fill the stack's history.
  const changesFile = !isEditing && kind === 'now' ? requestsFile !== false : ruleChangesFile
  const [previewActions, cacheKeyActions] = useMemo(
    () => [withStackFile(actions, changesFile), withStackFile(redactedActions, changesFile)],
    [actions, redactedActions, changesFile],
  )
  const mayRepeatAll = first !== undefined && actions.every(mayRepeat)
  const isInputReady =
    (first !== undefined || isDebouncing) &&
    (typeof isReady === 'boolean' ? isReady : isReady(mayRepeatAll && kind !== 'now'))
  const {
    preview: latestPreview,
    isCurrent,
    error,
    retry,
    skipped,
  } = usePreview(
    connectionId,
    previewActions,
    isInputReady && !isDebouncing,
    cacheKeyActions,
    !isEditing && kind === 'now',
  )
  const preview = isInputReady ? latestPreview : null
  const run = useRunActions(connectionId, onAccepted)
  const blocked = useDialogBlock(connectionId, actions)
  // An action cannot be scheduled if the user has to confirm it by typing a name.
  const canSchedule = mayRepeatAll && (preview?.typedName ?? null) === null
  const isLater = isEditing || (canSchedule && kind !== 'now')
  const { onLater } = props
  useEffect(() => onLater?.(isLater), [onLater, isLater])
  // An autoscaling rule has no fixed replica count, so the preview's title and consequences do not apply.
  const isAutoscaling = isLater && kind === 'load'
  const title =
    isAutoscaling && first !== undefined
      ? `Scale ${targetOf(first)} based on load`
      : ((isLater ? ruleSaver.ruleName : null) ??
        preview?.title ??
        props.provisional ??
        (isNonEmpty(actions) ? provisionalTitle(actions) : props.confirm))
  useEffect(() => {
    onTitle?.(title)
    // Omit `onTitle` from the dependencies, so that the effect runs only when the title changes.
    // oxlint-disable-next-line react/exhaustive-deps
  }, [title])

  const isPreviewPending = isDebouncing || !isCurrent
  const consent = useRiskConsent(preview, run.error)
  const [willAddLines, setWillAddLines] = useState(false)
  const asksForLines = !isLater && (preview?.advice?.some(({ mustConfirm }) => mustConfirm) ?? false)
  const refusal = omitRiskError(run.error) ?? ruleSaver.error ?? error
  const recheck = () => {
    run.reset()
    onRecheck?.()
    retry()
  }
  const canRecheck = refusal !== null && (run.error === null || refusal.code === 'engine.conflict')
  const state: ActionFormState = {
    preview,
    isPending: isPreviewPending && error === null,
    refusal,
    kind: isLater ? kind : 'now',
  }
  const content = typeof children === 'function' ? children(state) : children
  const scaleTarget =
    actions.length === 1 && first?.kind === 'service.scale' ? { connectionId, service: first.service } : null
  const options = props.renderDetails?.(state) ?? props.details
  const hasSchedule = isLater && !isEditing && kind === 'schedule'
  const stackFile = preview?.stackFile
  const details = (Boolean(options) || hasSchedule || stackFile !== undefined) && (
    <>
      {options}
      {hasSchedule && <ScheduleOptions trigger={trigger} />}
      {isLater && stackFile && (
        <Checkbox
          label={`Update ${stackFile.path} on each run`}
          checked={ruleChangesFile}
          onChange={(event) => setRuleChangesFile(event.currentTarget.checked)}
        />
      )}
      {changesFile && stackFile && <StackFileDiff {...stackFile} />}
    </>
  )
  const note = isLater ? null : (preview?.note ?? null)
  // A stack's plan also lists each risk as a finding.
  const consequences = (preview?.consequences ?? []).filter(
    ({ text }) => !consent.risks.some((risk) => risk.text === text),
  )
  // Fields normally appear above the list of consequences. A form with a consent checkbox (`isConsentMissing`)
  // shows its fields below that list.
  const isFieldsFirst = hasField && props.isConsentMissing === undefined
  return (
    <ConfirmForm
      onClose={onClose}
      onConfirm={(typedName) => {
        const submittedActions =
          preview?.stackFile === undefined ? actions : withStackFile(actions, changesFile)
        if (!isNonEmpty(submittedActions)) return
        if (isLater) ruleSaver.save(preview?.confirm ?? props.confirm, props.ruleActions ?? submittedActions)
        else
          run.run(
            submittedActions.map((each) => consent.apply(withConfirmationName(each, typedName))),
            skipped,
          )
      }}
      intro={isAutoscaling ? undefined : preview?.intro}
      services={actions.length === 1 && first?.kind === 'service.image' ? [] : (preview?.services ?? [])}
      changed={preview?.settings?.changed ?? []}
      consequences={isAutoscaling ? [] : [...consequences, ...toNotes(note)]}
      commands={isAutoscaling ? [] : (preview?.commands ?? [])}
      typedName={isEditing ? null : (preview?.typedName ?? null)}
      note={isEditing ? 'Nothing changes until you save the rule.' : null}
      confirm={isEditing ? 'Apply' : isLater ? 'Create rule' : (preview?.confirm ?? props.confirm)}
      confirmMenu={
        canSchedule && !isEditing && <TriggerMenuItems trigger={trigger} scaleTarget={scaleTarget} />
      }
      details={details}
      showDetails={props.showDetails ?? false}
      destructive={!isLater && (preview?.destructive ?? false)}
      busy={run.busy || ruleSaver.busy}
      blocked={isEditing ? null : blocked}
      waiting={
        // Do not wait for the preview when editing an automation rule. Rules must stay editable while the cluster
        // is unreachable.
        isEditing
          ? isConsentMissing || isDebouncing || !isInputReady
          : isConsentMissing ||
            isPreviewPending ||
            (asksForLines && !willAddLines) ||
            skipped.length === actions.length ||
            preview === null ||
            error !== null ||
            (isLater ? trigger.when === null || ruleSaver.placement.isBlocked : consent.isMissing)
      }
      pending={
        isInputReady &&
        !isConsentMissing &&
        (isEditing ? isDebouncing : isPreviewPending && (isDebouncing || error === null))
      }
      error={props.errorFields?.includes(refusal?.field ?? '') ? null : refusal}
      {...(run.errorTitle === undefined ? {} : { errorTitle: run.errorTitle })}
      errorAction={
        canRecheck ? (
          <Button size="xs" variant="default" onClick={recheck}>
            Check again
          </Button>
        ) : undefined
      }
      afterError={
        <>
          {overrides.render(refusal, run.reset)}
          {refusal && afterError?.(refusal)}
        </>
      }
      hasField={hasField}
      fields={isFieldsFirst && content}
      risks={
        <RiskNotice
          connectionId={connectionId}
          consent={consent}
          consentLabel={props.consentLabel}
          isRule={isLater}
        />
      }
    >
      {!isFieldsFirst && content}
      {mergeAdvice(preview?.advice ?? []).map((advice) => (
        <AdviceText key={`${advice.text}${advice.yaml}`} {...advice} />
      ))}
      {asksForLines && (
        <Checkbox
          label="I will add these lines to the stack’s file"
          checked={willAddLines}
          onChange={(event) => setWillAddLines(event.currentTarget.checked)}
        />
      )}
      {isLater && !isEditing && <TriggerPicker trigger={trigger} scaleTarget={scaleTarget} />}
      {isLater && ruleSaver.placement.field}
      {isLater && <AutoUpdateRiskNotice connectionId={connectionId} risks={preview?.unattended ?? []} />}
      {preview === null && error === null && isInputReady && <LoadingRows label="Loading preview" rows={2} />}
    </ConfirmForm>
  )
}

const toNotes = (text: string | null): Consequence[] => (text ? [{ tone: 'idle', text, detail: '' }] : [])

const CHANGES_STACK_FILE = new Set<ActionInput['kind']>([
  'service.scale',
  'service.image',
  'service.edit',
  'service.rollback',
  'service.move',
  'secret.rotate',
  'config.rotate',
  'backup.restore',
  'volume.migrate',
  'volume.mount',
])

/** The window saves the stack file by default, but a rule needs the choice in its actions. */
const withStackFile = (actions: readonly ActionInput[], stackFile: boolean): readonly ActionInput[] =>
  actions.map((each) => (CHANGES_STACK_FILE.has(each.kind) ? Object.assign({}, each, { stackFile }) : each))

const isNonEmpty = (actions: readonly ActionInput[]): actions is readonly [ActionInput, ...ActionInput[]] =>
  actions.length > 0

export interface RunActions {
  readonly busy: boolean
  readonly error: AppErrorData | null
  /** The error heading for a bulk action. Undefined for a single action. */
  readonly errorTitle: string | undefined
  /** @param skipped the indexes of the actions that would change nothing */
  readonly run: (actions: readonly ActionInput[], skipped?: readonly number[]) => void
  readonly reset: () => void
}

interface RunState {
  readonly busy: boolean
  /** The operations of the actions accepted so far, by index. A retry skips those actions. */
  readonly accepted: ReadonlyMap<number, Operation>
  readonly error: AppErrorData | null
  readonly errorTitle: string | undefined
}
const idle: RunState = { busy: false, accepted: new Map(), error: null, errorTitle: undefined }

/** @param onDone called once Docker has accepted all actions, which may still be in progress */
export function useRunActions(
  connectionId: string,
  onDone: (operations: readonly Operation[]) => void,
): RunActions {
  const client = useClient()
  const origin = useContext(ActionOriginContext)
  const [state, setState] = useState(idle)

  const runRemaining = async (actions: readonly ActionInput[], skipped: readonly number[]) => {
    const accepted = new Map(state.accepted)
    for (const [index, action] of actions.entries()) {
      if (accepted.has(index) || skipped.includes(index)) continue
      try {
        accepted.set(index, await client.actions.run({ connectionId, action, ...origin }))
      } catch (error) {
        const title =
          actions.length > 1
            ? `The action on ${targetOf(action)} was rejected. Actions already started: ${accepted.size} of ${actions.length - skipped.length}.`
            : undefined
        setState({ busy: false, accepted, error: errorData(error), errorTitle: title })
        return
      }
    }
    setState(idle)
    onDone([...accepted.values()])
  }
  return {
    busy: state.busy,
    error: state.error,
    errorTitle: state.errorTitle,
    run: (actions, skipped = []) => {
      setState({ ...state, busy: true, error: null, errorTitle: undefined })
      void runRemaining(actions, skipped)
    },
    reset: () => setState({ ...state, error: null, errorTitle: undefined }),
  }
}

export interface Preview {
  /** The last loaded preview, kept to avoid flicker while typing. Null until the first preview loads. */
  readonly preview: ActionPreview | null
  /** Whether the preview belongs to the current actions. */
  readonly isCurrent: boolean
  readonly error: AppErrorData | null
  readonly retry: () => void
  /** The indexes of the actions that the preview leaves out. */
  readonly skipped: readonly number[]
}

const REFETCH_INTERVAL_MS = 5_000
const ESTIMATE_REFETCH_INTERVAL_MS = 500

/** The first preview of a move does not wait for its estimate, which is usually ready a moment later. */
const getRefetchInterval = (query: {
  readonly state: { readonly data: ActionPreview | undefined; readonly dataUpdateCount: number }
}): number =>
  query.state.data?.copy?.seconds === null && query.state.dataUpdateCount < 3
    ? ESTIMATE_REFETCH_INTERVAL_MS
    : REFETCH_INTERVAL_MS
/** Throttles refetches for a cluster that changes constantly. */
const MIN_REFETCH_MS = 1_500

/**
 * Loads the previews of the actions and merges them into one.
 * @param enabled false while a field is invalid
 * @param redactedActions the same actions without tokens and keys, used as the cache key
 * @param skipsCurrent whether a bulk update leaves out the services that run their newest image
 */
export function usePreview(
  connectionId: string,
  actions: readonly ActionInput[],
  enabled = true,
  redactedActions: readonly ActionInput[] = actions,
  skipsCurrent = false,
): Preview {
  const client = useClient()
  const origin = useContext(ActionOriginContext)
  const results = useQueries({
    queries: actions.map((action, index) => ({
      queryKey: ['preview', connectionId, redactedActions[index] ?? action],
      queryFn: ({ signal }: { readonly signal: AbortSignal }) =>
        client.actions.preview({ connectionId, action, ...origin }, { signal }),
      enabled,
      refetchInterval: getRefetchInterval,
      staleTime: 0,
      gcTime: 0,
    })),
  })
  const refetch = async (): Promise<void> => {
    await Promise.all(results.map((result) => result.refetch({ cancelRefetch: false })))
  }
  useClusterChange(useLiveCluster(connectionId), enabled, refetch)
  const previews = results.flatMap((result) => result.data ?? [])
  const failedQuery = results.find((result) => result.error !== null)
  const signature = previews.map((each) => each.asOf).join()
  // `previews` is a new array on every render, so depend on the previews' timestamps instead.
  const merged = useMemo(
    () => (isNonEmpty(actions) ? (skipsCurrent ? mergeOutdated : mergePreviews)(actions, previews) : null),
    // oxlint-disable-next-line react/exhaustive-deps
    [actions, signature, previews.length, skipsCurrent],
  )
  const [lastPreview, setLastPreview] = useState<ActionPreview | null>(null)
  if (merged !== null && merged !== lastPreview) setLastPreview(merged)
  return {
    preview: merged ?? lastPreview,
    isCurrent: merged !== null,
    error: failedQuery
      ? errorData(failedQuery.error)
      : (previews.find((each) => each.refusal)?.refusal ?? null),
    retry: () => void refetch(),
    skipped: results.flatMap(({ data }, index) =>
      skipsCurrent && results.length > 1 && isUpToDate(data) ? index : [],
    ),
  }
}

/** Calls `onChange` when the cluster's objects change. Calls are throttled and never overlap. */
function useClusterChange(store: ClusterStore | null, enabled: boolean, onChange: () => Promise<void>): void {
  const notify = useEffectEvent(onChange)
  useEffect(() => {
    if (store === null || !enabled) return undefined
    const getObjects = (): readonly unknown[] => {
      const { nodes, services, tasksByService, networks } = store.get()
      return [nodes, services, tasksByService, networks]
    }
    let lastObjects = getObjects()
    let timer: ReturnType<typeof setTimeout> | null = null
    let isSubscribed = true
    const check = (): void => {
      if (!isSubscribed || timer !== null || getObjects().every((each, index) => each === lastObjects[index]))
        return
      timer = setTimeout(() => {
        lastObjects = getObjects()
        void notify().finally(() => {
          timer = null
          check()
        })
      }, MIN_REFETCH_MS)
    }
    const unsubscribe = store.subscribe(check)
    return () => {
      isSubscribed = false
      unsubscribe()
      if (timer !== null) clearTimeout(timer)
    }
  }, [store, enabled])
}
