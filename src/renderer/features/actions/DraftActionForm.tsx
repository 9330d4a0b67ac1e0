// An ActionForm for an action that is built from form fields. The preview loads when the user stops typing.
import { useDebouncedValue } from '@mantine/hooks'
import { useMemo } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import { ActionForm, type ActionFormProps } from './ActionForm.tsx'

const TYPING_DELAY_MS = 250

export interface DraftActionFormProps extends Omit<
  ActionFormProps,
  'actions' | 'redactedActions' | 'ruleActions' | 'isDebouncing'
> {
  /**
   * The action to preview and run, compared by value. Pass undefined while the fields are invalid. Exception:
   * if the action can be scheduled, always pass it and use `isReady`. The scheduling options depend on the
   * action's kind.
   */
  readonly action: ActionInput | undefined
  /** If false, there is no preview and the button is disabled. */
  readonly isReady?: boolean
  /** Placeholders for the action's secret fields. The preview's cache key uses them instead of the secrets. */
  readonly masked?: Readonly<Record<string, unknown>>
}

export function DraftActionForm({ action, isReady = true, masked, ...props }: DraftActionFormProps) {
  const serialized = JSON.stringify([action, masked])
  const current = useMemo(
    () =>
      action === undefined
        ? { actions: [] }
        : { actions: [action], redactedActions: [Object.assign({}, action, masked)] },
    // oxlint-disable-next-line react/exhaustive-deps
    [serialized],
  )
  const [debouncedActions] = useDebouncedValue(current, TYPING_DELAY_MS)
  return (
    <ActionForm
      {...props}
      {...debouncedActions}
      isReady={isReady && action !== undefined}
      isDebouncing={debouncedActions !== current}
    />
  )
}
