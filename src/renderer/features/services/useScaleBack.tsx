// A field that schedules a one-time automation rule to restore the current replica count.
import { TextInput } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { useState, type ReactNode } from 'react'
import type { Operation } from '#shared/state/operation.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { scheduleQuery } from '#api/queries.ts'
import { localTimeZone, SCHEDULE_DEBOUNCE_MS } from '../ruleTriggers/useTrigger.ts'
import { formatRunTime } from '../ruleTriggers/ruleLabels.ts'
import { notifyError } from '#ui/notice/notifyError.ts'

interface ScaleBack {
  readonly field: ReactNode
  /** True if the field is empty or holds a valid time. */
  readonly isReady: boolean
  /** Creates automation rules that undo these scale operations at the time that the user entered. */
  readonly save: (operations: readonly Operation[]) => void
}

export function useScaleBack(connectionId: string): ScaleBack {
  const client = useClient()
  const [input, setInput] = useState('')
  const [text] = useDebouncedValue(input.trim(), SCHEDULE_DEBOUNCE_MS)
  const parsed = useQuery({ ...scheduleQuery(client, text, localTimeZone), enabled: text !== '' })
  const isParsed = text === input.trim() && parsed.data !== undefined
  const error = text === '' || parsed.error === null ? null : errorData(parsed.error)
  const [next] = parsed.data?.next ?? []
  return {
    isReady: input.trim() === '' || isParsed,
    field: (
      <TextInput
        label="When to restore the replica count"
        placeholder="Never, or a time such as 18:00"
        inputWrapperOrder={['label', 'input', 'description', 'error']}
        description={
          isParsed && text !== '' && next !== undefined && `on ${formatRunTime(next)} (${localTimeZone})`
        }
        value={input}
        onChange={(event) => setInput(event.currentTarget.value)}
        error={error !== null && `${error.message} ${error.hint}`}
        spellCheck={false}
        autoComplete="off"
      />
    ),
    save: (operations) => {
      if (text === '' || parsed.data === undefined) return
      const { next: _, ...schedule } = parsed.data
      for (const { undo } of operations) {
        if (undo?.kind !== 'service.scale') continue
        const { from: __, ...undoAction } = undo
        const name = `Scale ${undoAction.service} back to ${undoAction.replicas}`
        const when = { kind: 'schedule', ...schedule, once: true } as const
        client.automation
          .add({ connectionId, name, on: true, when, actions: [undoAction] })
          .catch(notifyError)
      }
    },
  }
}
