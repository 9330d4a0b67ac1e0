// Lets the user choose which services to restart in order to redistribute their tasks.
import { Checkbox } from '@mantine/core'
import { useMemo } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { ActionForm } from '../actions/ActionForm.tsx'
import classes from './RebalanceDialog.module.css'
import type { ActionDialogProps } from '../actions/useActionDialog.tsx'

type RebalanceAction = Extract<ActionInput, { readonly kind: 'cluster.rebalance' }>

export interface RebalanceDialogProps extends Omit<ActionDialogProps, 'actions'> {
  /** The action's `services` are offered as checkboxes, all selected by default. */
  readonly action: RebalanceAction
}

export function RebalanceDialog({ action: requested, ...common }: RebalanceDialogProps) {
  const form = useFormState<{ excluded: ReadonlySet<string> }>({ initial: { excluded: new Set() } })
  const { excluded } = form.values
  const { services } = requested
  const actions = useMemo<readonly [RebalanceAction]>(
    () => [{ ...requested, services: services.filter((each) => !excluded.has(each)) }],
    [requested, services, excluded],
  )
  const toggle = (name: string) => {
    const next = new Set(excluded)
    if (!next.delete(name)) next.add(name)
    form.set({ excluded: next })
  }
  const hasSelection = excluded.size < services.length
  return (
    <ActionForm
      {...common}
      actions={actions}
      confirm="Rebalance"
      provisional={hasSelection ? 'Rebalance' : 'No services selected'}
      isReady={hasSelection}
      hasField={false}
    >
      {services.length > 1 && (
        <div className={classes.list} role="group" aria-label="Services to restart">
          {services.map((name) => (
            <Checkbox key={name} label={name} checked={!excluded.has(name)} onChange={() => toggle(name)} />
          ))}
        </div>
      )}
    </ActionForm>
  )
}
