// The editor for automation rules. Changes stay in a local draft until the user saves. While the user edits
// an action, that action's form replaces the editor's form, and the draft is preserved.
import { ActionIcon, Button, Input, SegmentedControl, Select, TextInput } from '@mantine/core'
import { useWindowEvent } from '@mantine/hooks'
import { IconArrowUp, IconPlus, IconTrash } from '@tabler/icons-react'
import { useMutation } from '@tanstack/react-query'
import { useEffect, useEffectEvent, useRef, useState, type FormEvent, type ReactNode } from 'react'
import { z } from 'zod'
import { commandLine, type Action } from '#shared/actions/index.ts'
import { automationRule, type AutomationDraft, type AutomationState } from '#shared/state/automation.ts'
import { useClient } from '#api/ApiProvider.tsx'
import type { ClusterSnapshot } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { CommandLine } from '#ui/CommandLine.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { validate, validIf, type Validated } from '#ui/form/validation.ts'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { ActionDialog } from '../actions/useActionDialog.tsx'
import { BackUpDialog } from '../backups/BackUpDialog.tsx'
import { ActionPicker } from './ActionPicker.tsx'
import { stacksOf } from './ruleActionOptions.ts'
import { applyEditedActions, validateStep, toSteps, type RuleStep } from './ruleSteps.ts'
import { StepFields, summaryOf, titleOf } from './StepFields.tsx'
import { ApplyToRuleContext } from '../actions/useSaveAsRule.tsx'
import { useDialogDraft } from '../drafts/useDialogDraft.tsx'
import {
  InitialTriggerContext,
  shouldCatchUp,
  useTrigger,
  type TriggerState,
  type TriggerValues,
} from '../ruleTriggers/useTrigger.ts'
import { useTriggerKinds, TriggerFields } from '../ruleTriggers/TriggerFields.tsx'
import classes from './Automation.module.css'
import dialog from '#ui/form/DialogForm.module.css'
import { useHostOffer } from '#api/hostOffer.ts'
import { useRulePlacement } from '../ruleTriggers/useRulePlacement.tsx'

/** A saved rule, or the initial values of a new rule. */
export type EditedRule = Pick<AutomationDraft, 'name' | 'actions'> &
  Partial<Pick<AutomationState, 'id' | 'when' | 'overlap' | 'nextAt' | 'host'>>

export const RULE_DIALOG_WIDTH_PX = 600

export const openRuleEditor = (rule: EditedRule, cluster: ClusterSnapshot): void =>
  openDialog(
    rule.id === undefined ? 'New rule' : 'Edit rule',
    (control) => (
      <InitialTriggerContext value="schedule">
        <RuleEditor rule={rule} cluster={cluster} control={control} />
      </InitialTriggerContext>
    ),
    RULE_DIALOG_WIDTH_PX,
  )

const OVERLAP_OPTIONS = [
  { value: 'skip', label: 'Skip this run' },
  { value: 'wait', label: 'Run as soon as the previous run has finished' },
] as const

/** Each of these triggers is valid only if the rule has exactly one action, of the listed `kind`. */
const SINGLE_ACTION_TRIGGERS = [
  {
    value: 'load',
    label: 'Based on load',
    kind: 'service.scale',
    error: 'An autoscaling rule must have exactly one action: scaling a service.',
  },
  {
    value: 'commit',
    label: 'On new commits',
    kind: 'stack.deployNewest',
    error: 'A rule for new commits must have exactly one action: deploying a stack from Git.',
  },
] as const

type Screen =
  | { readonly kind: 'rule' }
  | { readonly kind: 'add' }
  | { readonly kind: 'step'; readonly step: RuleStep }

const nameSchema = z.object({ name: automationRule.shape.name })

const findCompatibleTriggers = (actions: RuleStep['actions']) =>
  SINGLE_ACTION_TRIGGERS.filter(({ kind }) => actions.length === 1 && actions[0]?.kind === kind)

const isValidStep = (step: RuleStep): boolean => Object.keys(validateStep(step)).length === 0

/**
 * Validates the whole rule and returns its trigger. Errors in individual step and trigger fields are not
 * returned, because those fields display their own errors.
 */
function validateRule(
  name: string,
  steps: readonly RuleStep[],
  trigger: TriggerState,
): Validated<AutomationDraft['when']> {
  const actions = steps.flatMap((step) => step.actions)
  const special = SINGLE_ACTION_TRIGGERS.find(({ value }) => value === trigger.values.kind)
  const isIncompatible =
    special !== undefined && actions.length > 0 && !findCompatibleTriggers(actions).includes(special)
  const stepsError = steps.length === 0 ? 'Add at least one action.' : isIncompatible && special.error
  const { errors } = validate(nameSchema, { name }, { steps: stepsError })
  if (errors !== undefined || trigger.when === null) return { errors: errors ?? {} }
  return validIf(steps.every(isValidStep), trigger.when)
}

const isSame = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b)

interface RuleEditorProps {
  readonly rule: EditedRule
  readonly cluster: ClusterSnapshot
  readonly control: DialogControl
}

export function RuleEditor({ rule, cluster, control }: RuleEditorProps) {
  const client = useClient()
  const hostOffer = useHostOffer()
  const connectionId = cluster.connection.id
  const [initialSteps] = useState<readonly RuleStep[]>(() => toSteps(rule.actions))
  // This is state because the form's validation needs the trigger, whose proposal needs the form's actions.
  const [proposesCatchUp, setProposesCatchUp] = useState(true)
  const triggerState = useTrigger(rule.when, proposesCatchUp)
  const trigger = triggerState.values.kind
  const form = useFormState({
    initial: { name: rule.name, overlap: rule.overlap, steps: initialSteps },
    validate: (values) => validateRule(values.name, values.steps, triggerState),
  })
  const { name, overlap, steps } = form.values
  const [screen, setScreen] = useState<Screen>({ kind: 'rule' })
  const [isConfirmingRemoval, setConfirmingRemoval] = useState(false)
  const actions = steps.flatMap((step) => step.actions)
  if (proposesCatchUp !== shouldCatchUp(actions, cluster)) setProposesCatchUp(!proposesCatchUp)
  // By default, a rule with an alert trigger queues overlapping runs, so that no alert is missed.
  const chosenOverlap = overlap ?? (trigger === 'alert' ? 'wait' : 'skip')
  const { notice, close } = useDialogDraft(
    { connectionId, form: 'rule', subject: rule.id ?? `new ${rule.name}`.slice(0, 255) },
    {
      values: { name, overlap, actions, trigger: triggerState.values },
      initial: {
        name: rule.name,
        overlap: rule.overlap,
        actions: rule.actions,
        trigger: triggerState.initial,
      },
      set: (draft) => {
        form.set({ name: draft.name, overlap: draft.overlap, steps: toSteps(draft.actions) })
        triggerState.change(draft.trigger)
      },
    },
    control,
  )

  const placement = useRulePlacement(connectionId, triggerState.when, rule.id === undefined ? actions : null)
  const save = useMutation({
    mutationFn: async (when: AutomationDraft['when']) => {
      const draft = { name, when, overlap: chosenOverlap, actions }
      if (rule.id === undefined) {
        await client.automation.add({ ...draft, connectionId, on: true, ...placement.input })
        if (when.kind === 'schedule') hostOffer.make(connectionId)
        return
      }
      // Send only the changed fields, to avoid overwriting concurrent edits.
      const to = {
        ...(name !== rule.name && { name }),
        ...(!isSame(when, rule.when) && { when }),
        ...(chosenOverlap !== rule.overlap && { overlap: chosenOverlap }),
        ...(!isSame(actions, rule.actions) && { actions }),
      }
      if (Object.keys(to).length > 0) await client.automation.change({ id: rule.id, to })
    },
    onSuccess: close,
  })
  const remove = useMutation({
    mutationFn: (id: string) => client.automation.remove({ id }),
    onSuccess: close,
  })
  const changeSteps = (next: readonly RuleStep[]) => {
    form.set({ steps: next })
    save.reset()
  }

  const formRef = useRef<HTMLFormElement>(null)
  const pendingFocusSelector = useRef<string | null>(null)
  const returnToEditor = (focusSelector: string) => {
    pendingFocusSelector.current = focusSelector
    setScreen({ kind: 'rule' })
  }
  const leaveScreen = () =>
    returnToEditor(screen.kind === 'step' ? `[data-settings="${screen.step.key}"], [data-add]` : '[data-add]')
  useEffect(() => {
    if (pendingFocusSelector.current === null) return
    formRef.current?.querySelector<HTMLElement>(pendingFocusSelector.current)?.focus()
    pendingFocusSelector.current = null
  })
  // The schedule text is parsed after a short delay. If the user submits before the result is available, the
  // form is submitted again when parsing has finished.
  const isParsing = trigger === 'schedule' && triggerState.when === null && triggerState.error === null
  const submitsWhenParsed = useRef(false)
  useEffect(() => {
    if (isParsing || !submitsWhenParsed.current) return
    submitsWhenParsed.current = false
    formRef.current?.requestSubmit()
  }, [isParsing])
  const isDirty =
    name !== rule.name || overlap !== rule.overlap || triggerState.isDirty || !isSame(actions, rule.actions)
  // Escape or a click outside must not discard the draft.
  const isLocked = isDirty || screen.kind !== 'rule'
  const mainTitle = rule.id === undefined ? 'New rule' : `Edit rule${rule.host ? ` on ${rule.host}` : ''}`
  const title =
    screen.kind === 'rule'
      ? mainTitle
      : screen.kind === 'add'
        ? 'Add an action'
        : titleOf(screen.step, cluster)
  const updateDialog = useEffectEvent((locked: boolean, text: string) => {
    control.setLocked(locked)
    control.setTitle(text)
  })
  useEffect(() => updateDialog(isLocked, title), [isLocked, title])
  useWindowEvent(
    'keydown',
    ({ key, target }) => {
      const closesDropdown = target instanceof Element && target.hasAttribute('data-mantine-stop-propagation')
      if (key === 'Escape' && screen.kind !== 'rule' && !closesDropdown) leaveScreen()
    },
    true,
  )

  if (screen.kind === 'add')
    return (
      <ActionPicker
        cluster={cluster}
        isForExistingRule
        onCancel={leaveScreen}
        onPick={(choice, target) => {
          const [step] = toSteps([choice.create(target)])
          if (step === undefined) return
          if (summaryOf(step.template) !== null) return setScreen({ kind: 'step', step })
          changeSteps([...steps, step])
          returnToEditor(`[data-step="${step.key}"] input, [data-add]`)
        }}
      />
    )
  if (screen.kind === 'step') {
    const { step } = screen
    return (
      <StepDialog
        rule={rule}
        step={step}
        cluster={cluster}
        trigger={trigger}
        onCancel={leaveScreen}
        onApply={(edited) => {
          const index = steps.indexOf(step)
          changeSteps(
            steps.toSpliced(index === -1 ? steps.length : index, 1, ...applyEditedActions(step, edited)),
          )
          leaveScreen()
        }}
      />
    )
  }

  const [first] = actions
  const compatibleTriggers = findCompatibleTriggers(actions)
  const special = SINGLE_ACTION_TRIGGERS.find(({ value }) => value === trigger)
  const saveError = save.error === null ? null : errorData(save.error)
  const [errorField, errorIndex] = saveError?.field?.replace(/^to\./, '').split('.') ?? []
  const errorText = saveError === null ? undefined : `${saveError.message} ${saveError.hint}`
  const invalidAction = errorField === 'actions' ? actions[Number(errorIndex)] : undefined
  const isFieldError = ['name', 'when', 'actions'].includes(errorField ?? '')
  const otherError = remove.error === null ? (isFieldError ? null : saveError) : errorData(remove.error)
  const actionsError =
    form.errors['steps'] ?? (errorField === 'actions' && invalidAction === undefined ? errorText : undefined)
  const showFirstError = () => {
    const field = formRef.current?.querySelector<HTMLElement>('[aria-invalid="true"], [role="alert"]')
    field?.scrollIntoView({ block: 'center' })
    field?.focus()
  }
  const submit = (event: FormEvent) => {
    event.preventDefault()
    submitsWhenParsed.current = isParsing
    if (isParsing) return
    form.submit((when) => save.mutate(when, { onError: () => requestAnimationFrame(showFirstError) }))
    if (!form.isValid) requestAnimationFrame(showFirstError)
  }
  return (
    <form
      className={`${dialog.form} ${classes.editor}`}
      onSubmit={submit}
      onChange={() => (submitsWhenParsed.current = false)}
      noValidate
      ref={formRef}
    >
      {notice}
      <TextInput
        label="Name"
        {...form.text('name')}
        error={form.errors['name'] ?? (errorField === 'name' && errorText)}
        data-autofocus
      />
      <div className={classes.steps} role="group" aria-label="Actions">
        {steps.map((step, index) => {
          const stepTitle = titleOf(step, cluster)
          return (
            <div
              key={step.key}
              className={classes.step}
              role="group"
              aria-label={stepTitle}
              data-step={step.key}
            >
              <div className={classes.stepHead}>
                <b>{steps.length > 1 ? `${index + 1}. ${stepTitle}` : stepTitle}</b>
                {index > 0 && (
                  <ActionIcon
                    size="sm"
                    aria-label={`Move up: ${stepTitle}`}
                    onClick={() => {
                      changeSteps(steps.toSpliced(index, 1).toSpliced(index - 1, 0, step))
                      pendingFocusSelector.current = `[data-step="${step.key}"] button`
                    }}
                  >
                    <IconArrowUp size={15} stroke={1.6} aria-hidden />
                  </ActionIcon>
                )}
                <ActionIcon
                  size="sm"
                  aria-label={`Remove action: ${stepTitle}`}
                  onClick={() => {
                    changeSteps(steps.toSpliced(index, 1))
                    pendingFocusSelector.current = '[data-add]'
                  }}
                >
                  <IconTrash size={15} stroke={1.6} aria-hidden />
                </ActionIcon>
              </div>
              <StepFields
                step={step}
                cluster={cluster}
                errors={form.wasSubmitted ? validateStep(step) : {}}
                isByLoad={trigger === 'load'}
                onChange={(changed) => changeSteps(steps.with(index, changed))}
                onOpenDialog={() => setScreen({ kind: 'step', step })}
              />
              {invalidAction !== undefined && step.actions.includes(invalidAction) && (
                <Input.Error role="alert">{errorText}</Input.Error>
              )}
            </div>
          )
        })}
        {actionsError !== undefined && <Input.Error role="alert">{actionsError}</Input.Error>}
        <Button
          variant="subtle"
          leftSection={<IconPlus size={14} stroke={1.8} aria-hidden />}
          onClick={() => setScreen({ kind: 'add' })}
          data-add
        >
          Add action…
        </Button>
      </div>
      <TriggerChoice
        value={trigger}
        special={SINGLE_ACTION_TRIGGERS.filter(
          (each) => each === special || compatibleTriggers.includes(each),
        )}
        onChange={(kind) => {
          triggerState.change({ kind })
          save.reset()
        }}
      />
      <TriggerFields
        trigger={triggerState}
        isSubmitted={form.wasSubmitted}
        scaleTarget={first?.kind === 'service.scale' ? { connectionId, service: first.service } : null}
      />
      {errorField === 'when' && <Input.Error role="alert">{errorText}</Input.Error>}
      {special === undefined && (
        <Select
          label="If the previous run is still running"
          data={[...OVERLAP_OPTIONS]}
          value={chosenOverlap}
          onChange={(value) => form.set({ overlap: value ?? 'skip' })}
        />
      )}
      {placement.field}
      {trigger !== 'load' && steps.every(isValidStep) && (
        <CommandLine commands={actions.flatMap(commandLine)} />
      )}
      {otherError !== null && <ErrorNotice error={otherError} />}
      <div className={`${dialog.foot} ${classes.footer}`}>
        <span className={dialog.note}>
          {rule.id !== undefined && (
            <Button
              variant="subtle"
              color="red"
              loading={remove.isPending}
              onClick={() =>
                isConfirmingRemoval ? remove.mutate(rule.id ?? '') : setConfirmingRemoval(true)
              }
            >
              {isConfirmingRemoval ? 'Remove rule and history' : 'Remove rule'}
            </Button>
          )}
        </span>
        <Button variant="default" size="md" onClick={close}>
          Cancel
        </Button>
        <Button type="submit" size="md" loading={save.isPending} disabled={placement.isBlocked}>
          {rule.id === undefined ? 'Create rule' : 'Save'}
        </Button>
      </div>
    </form>
  )
}

interface TriggerChoiceProps {
  readonly value: TriggerValues['kind']
  readonly special: ReadonlyArray<(typeof SINGLE_ACTION_TRIGGERS)[number]>
  readonly onChange: (kind: TriggerValues['kind']) => void
}

function TriggerChoice({ value, special, onChange }: TriggerChoiceProps) {
  const kinds = [...useTriggerKinds().filter((each) => each.value !== 'now'), ...special]
  return (
    <SegmentedControl
      aria-label="Trigger"
      fullWidth
      value={value}
      onChange={onChange}
      data={kinds.map((each) => ({ value: each.value, label: each.label }))}
    />
  )
}

interface StepDialogProps {
  readonly rule: EditedRule
  readonly step: RuleStep
  readonly cluster: ClusterSnapshot
  readonly trigger: TriggerValues['kind']
  readonly onApply: (actions: readonly Action[]) => void
  readonly onCancel: () => void
}

/**
 * Focuses the `data-autofocus` element on mount. Use it when replacing the content of an open modal, because a
 * modal sets the focus only when it opens.
 */
export function Autofocus({ children }: { readonly children: ReactNode }) {
  const ref = useRef<HTMLDivElement>(null)
  useEffect(() => ref.current?.querySelector<HTMLElement>('[data-autofocus]')?.focus(), [])
  return <div ref={ref}>{children}</div>
}

const ignore = (): void => {}

/**
 * Edits one step of a rule. It reuses the regular action dialog, such as the Scale dialog. When the user
 * confirms, the edited actions are passed to `onApply` and are not run.
 */
function StepDialog({ rule, step, cluster, trigger, onApply, onCancel }: StepDialogProps) {
  const connectionId = cluster.connection.id
  // An action that updates to the newest image (`newest`) ignores its `image` field, which may be outdated.
  // Show the service's current image instead.
  const [first = step.template, ...others] = step.actions.map((action) => {
    if (action.kind !== 'service.image' || action.newest === undefined) return action
    const current = cluster.services.find(({ name }) => name === action.service)
    return { ...action, image: current?.image ?? action.image }
  })
  return (
    <Autofocus>
      {first.kind === 'backup.create' ? (
        <BackUpDialog
          connectionId={connectionId}
          selection={{ kind: 'sources', sources: first.sources }}
          control={{ close: onCancel, setTitle: ignore, setLocked: ignore }}
          editing={{
            // The dialog uses the rule's ID to find existing backups. An unsaved rule has neither an ID nor
            // backups, so it gets a placeholder ID.
            rule: { id: rule.id ?? 'new', nextAt: rule.nextAt ?? null },
            action: first,
            stacks: stacksOf(cluster),
            onApply: (action) => onApply([action]),
          }}
        />
      ) : (
        <InitialTriggerContext value={trigger === 'alert' ? 'alert' : 'schedule'}>
          <ApplyToRuleContext value={onApply}>
            <ActionDialog
              connectionId={connectionId}
              actions={first.kind === 'service.exec' ? [first] : [first, ...others]}
              onTitle={ignore}
              onClose={onCancel}
            />
          </ApplyToRuleContext>
        </InitialTriggerContext>
      )}
    </Autofocus>
  )
}
