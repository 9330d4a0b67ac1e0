// Form state for a rule's trigger. The main process parses the schedule and computes its next run times.
import { useDebouncedValue } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { createContext, useContext } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import { runsToCompletion } from '#shared/model/swarm/service.ts'
import type { AppErrorData } from '#shared/errors.ts'
import { loadTrigger, type AutomationRule, type ByLoad } from '#shared/state/automation.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { serviceOf, type ClusterSnapshot } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { scheduleQuery } from '#api/queries.ts'
import { useFormState } from '#ui/form/useFormState.ts'

export interface TriggerValues {
  /** `now` runs the action immediately and creates no rule. */
  readonly kind: 'now' | AutomationRule['when']['kind']
  readonly text: string
  readonly timeZone: string
  /** Null until the user has decided. */
  readonly catchUp: boolean | null
  /** The ID of the alert rule that triggers the automation rule. */
  readonly alertRule: string | null
  /** The autoscaling settings as entered, before validation. */
  readonly load: Omit<ByLoad, 'kind'>
}

export interface TriggerState {
  readonly values: TriggerValues
  readonly initial: TriggerValues
  /** The user's choice, or else the proposal for the rule's actions. */
  readonly catchUp: boolean
  readonly isDirty: boolean
  readonly change: (changes: Partial<TriggerValues>) => void
  /** The trigger to save. Null if "Run now" is selected, or if the input is invalid or has not been parsed yet. */
  readonly when: AutomationRule['when'] | null
  /** The next run times, as ISO timestamps. */
  readonly next: readonly string[]
  readonly error: AppErrorData | null
}

export const SCHEDULE_DEBOUNCE_MS = 250
export const localTimeZone = Intl.DateTimeFormat().resolvedOptions().timeZone

/** The trigger that is preselected in an action dialog. */
export const InitialTriggerContext = createContext<TriggerValues['kind']>('now')

/** A restart or drain that was planned for the night must not start when the computer wakes in the morning. */
export const shouldCatchUp = (
  actions: readonly ActionInput[],
  cluster: ClusterSnapshot | undefined,
): boolean =>
  !actions.some((action) => {
    if (action.kind === 'node.availability') return action.availability === 'drain'
    if (action.kind !== 'service.restart')
      return ['node.drain', 'node.update', 'cluster.rebalance'].includes(action.kind)
    // Restarting a job runs it.
    const service = cluster && serviceOf(cluster, action.service)
    return !service || !runsToCompletion(service)
  })

export function useTrigger(initial?: AutomationRule['when'], proposesCatchUp = true): TriggerState {
  const client = useClient()
  const initialKind = useContext(InitialTriggerContext)
  const form = useFormState<TriggerValues>({
    initial: {
      kind: initial?.kind ?? initialKind,
      text: initial?.kind === 'schedule' ? initial.words : 'daily at 03:00',
      timeZone: initial?.kind === 'schedule' ? initial.timeZone : localTimeZone,
      catchUp: initial?.kind === 'schedule' ? initial.catchUp : null,
      alertRule: initial?.kind === 'alert' ? initial.rule : null,
      load: initial?.kind === 'load' ? initial : { figure: 'cpu', target: 60, min: 2, max: 10 },
    },
  })
  const { values } = form
  const { timeZone } = values
  const catchUp = values.catchUp ?? proposesCatchUp
  const [text] = useDebouncedValue(values.text, SCHEDULE_DEBOUNCE_MS)
  const parsed = useQuery({ ...scheduleQuery(client, text, timeZone), enabled: values.kind === 'schedule' })
  const isParsed = values.kind === 'schedule' && text === values.text && parsed.data !== undefined
  const { next = [], ...schedule } = parsed.data ?? {}
  const load = loadTrigger.safeParse({ ...values.load, kind: 'load' })
  const buildTrigger = (): TriggerState['when'] => {
    const saved = initial?.kind === values.kind ? initial : undefined
    if (values.kind === 'load') return load.data ?? null
    if (values.kind === 'commit') return { ...saved, kind: 'commit' }
    if (values.kind === 'alert')
      return values.alertRule === null ? null : { ...saved, kind: 'alert', rule: values.alertRule }
    // If the schedule text and time zone are unchanged, reuse the saved schedule instead of the parsed one. This
    // guarantees that editing other fields does not change when the rule runs.
    if (saved?.kind === 'schedule' && values.text === saved.words && timeZone === saved.timeZone)
      return { ...saved, catchUp }
    return isParsed && 'cron' in schedule ? { ...saved, kind: 'schedule', ...schedule, catchUp } : null
  }
  return {
    values,
    initial: form.initial,
    catchUp,
    isDirty: form.isDirty,
    change: form.set,
    when: buildTrigger(),
    next: values.kind === 'schedule' ? next : [],
    error:
      values.kind === 'schedule' && text === values.text && parsed.error !== null
        ? errorData(parsed.error)
        : null,
  }
}
