// Form state for a rule's trigger. The main process parses the schedule and computes its next run times.
import { useDebouncedValue } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { createContext, useContext, useState } from 'react'
import type { AppErrorData } from '../../../shared/errors.ts'
import { byLoad, type AutomationRule, type ByLoad } from '../../../shared/model/automation.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { errorData } from '../../api/followStream.ts'
import { scheduleQuery } from '../../api/queries.ts'

export interface WhenTyped {
  /** `now` runs the action immediately and creates no rule. */
  readonly kind: 'now' | AutomationRule['when']['kind']
  readonly text: string
  readonly timeZone: string
  readonly catchUp: boolean
  /** The id of the alert rule. */
  readonly alertRule: string | null
  /** May be invalid while the user types. */
  readonly load: Omit<ByLoad, 'kind'>
}

export interface WhenRead {
  readonly typed: WhenTyped
  readonly change: (part: Partial<WhenTyped>) => void
  /** Null while the input is invalid or not parsed yet. */
  readonly when: AutomationRule['when'] | null
  /** The next run times, as ISO timestamps. */
  readonly next: readonly string[]
  readonly error: AppErrorData | null
}

export const typingMs = 250
export const here = Intl.DateTimeFormat().resolvedOptions().timeZone

/** The trigger that is preselected in an action dialog. */
export const FirstWhen = createContext<WhenTyped['kind']>('now')

export function useWhen(before?: AutomationRule['when']): WhenRead {
  const client = useClient()
  const first = useContext(FirstWhen)
  const [typed, setTyped] = useState<WhenTyped>({
    kind: before?.kind ?? first,
    text: before?.kind === 'schedule' ? before.words : 'daily at 03:00',
    timeZone: before?.kind === 'schedule' ? before.timeZone : here,
    catchUp: before?.kind !== 'schedule' || before.catchUp,
    alertRule: before?.kind === 'alert' ? before.rule : null,
    load: before?.kind === 'load' ? before : { figure: 'cpu', target: 60, min: 2, max: 10 },
  })
  const { timeZone } = typed
  const [text] = useDebouncedValue(typed.text, typingMs)
  const read = useQuery({ ...scheduleQuery(client, text, timeZone), enabled: typed.kind === 'schedule' })
  const isRead = typed.kind === 'schedule' && text === typed.text && read.data !== undefined
  const { next = [], ...schedule } = read.data ?? {}
  const load = byLoad.safeParse({ ...typed.load, kind: 'load' })
  const readWhen = (): WhenRead['when'] => {
    const saved = before?.kind === typed.kind ? before : undefined
    if (typed.kind === 'load') return load.data ?? null
    if (typed.kind === 'commit') return { ...saved, kind: 'commit' }
    if (typed.kind === 'alert')
      return typed.alertRule === null ? null : { ...saved, kind: 'alert', rule: typed.alertRule }
    const { catchUp } = typed
    // A saved schedule is not parsed again, so editing other fields cannot change its times.
    if (saved?.kind === 'schedule' && typed.text === saved.words && timeZone === saved.timeZone)
      return { ...saved, catchUp }
    return isRead && 'cron' in schedule ? { ...saved, kind: 'schedule', ...schedule, catchUp } : null
  }
  return {
    typed,
    change: (part) => setTyped((now) => ({ ...now, ...part })),
    when: readWhen(),
    next: typed.kind === 'schedule' ? next : [],
    error:
      typed.kind === 'schedule' && text === typed.text && read.error !== null ? errorData(read.error) : null,
  }
}
