// The "Scale back at" field, which creates a one-time rule that restores the current replica count.
import { TextInput } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { useState, type ReactNode } from 'react'
import type { Operation } from '../../../shared/model/operation.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { errorData } from '../../api/followStream.ts'
import { scheduleQuery } from '../../api/queries.ts'
import { localTimeZone, SCHEDULE_DEBOUNCE_MS } from '../automation/useTrigger.ts'
import { formatDay } from '../automation/ruleLabels.ts'
import { notifyError } from '../connections/notifyError.ts'

interface ScaleBack {
  readonly field: ReactNode
  /** The field is empty or holds a valid time. */
  readonly isReady: boolean
  /** Creates rules that undo these scale operations at the entered time. */
  readonly save: (done: readonly Operation[]) => void
}

export function useScaleBack(connectionId: string): ScaleBack {
  const client = useClient()
  const [typed, setTyped] = useState('')
  const [text] = useDebouncedValue(typed.trim(), SCHEDULE_DEBOUNCE_MS)
  const parsed = useQuery({ ...scheduleQuery(client, text, localTimeZone), enabled: text !== '' })
  const isParsed = text === typed.trim() && parsed.data !== undefined
  const error = text === '' || parsed.error === null ? null : errorData(parsed.error)
  const [next] = parsed.data?.next ?? []
  return {
    isReady: typed.trim() === '' || isParsed,
    field: (
      <TextInput
        label="Scale back at"
        placeholder="Never, or a time such as 18:00"
        inputWrapperOrder={['label', 'input', 'description', 'error']}
        description={
          isParsed && text !== '' && next !== undefined && `on ${formatDay(next)} (${localTimeZone})`
        }
        value={typed}
        onChange={(event) => setTyped(event.currentTarget.value)}
        error={error !== null && `${error.message} ${error.hint}`}
        spellCheck={false}
        autoComplete="off"
      />
    ),
    save: (done) => {
      if (text === '' || parsed.data === undefined) return
      const { next: _, ...schedule } = parsed.data
      for (const { undo } of done) {
        if (undo?.kind !== 'service.scale') continue
        const { from: __, ...back } = undo
        const name = `Scale ${back.service} back to ${back.replicas}`
        const when = { kind: 'schedule', ...schedule, once: true } as const
        client.automation.add({ connectionId, name, on: true, when, actions: [back] }).catch(notifyError)
      }
    },
  }
}
