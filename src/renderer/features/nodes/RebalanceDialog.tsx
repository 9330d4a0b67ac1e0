// Lets the user choose which services to restart in order to redistribute their tasks.
import { Checkbox } from '@mantine/core'
import { useMemo, useState } from 'react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { ActionForm } from '../actions/ActionForm.tsx'
import classes from './RebalanceDialog.module.css'

type Rebalance = Extract<ActionInput, { readonly kind: 'cluster.rebalance' }>

export interface RebalanceDialogProps {
  readonly connectionId: string
  /** Lists all candidate services. They are checked initially. */
  readonly action: Rebalance
  readonly onTitle: (title: string) => void
  readonly onClose: () => void
}

export function RebalanceDialog({ action: asked, ...common }: RebalanceDialogProps) {
  const [left, setLeft] = useState<ReadonlySet<string>>(new Set())
  const { services } = asked
  const actions = useMemo<readonly [Rebalance]>(
    () => [{ ...asked, services: services.filter((each) => !left.has(each)) }],
    [asked, services, left],
  )
  const toggle = (name: string) =>
    setLeft((before) => {
      const next = new Set(before)
      if (!next.delete(name)) next.add(name)
      return next
    })
  const isAny = left.size < services.length
  return (
    <ActionForm
      {...common}
      actions={actions}
      confirm="Rebalance"
      provisional={isAny ? 'Rebalance' : 'No services selected'}
      asked={isAny}
      hasField={false}
    >
      {services.length > 1 && (
        <div className={classes.list} role="group" aria-label="Services to restart">
          {services.map((name) => (
            <Checkbox key={name} label={name} checked={!left.has(name)} onChange={() => toggle(name)} />
          ))}
        </div>
      )}
    </ActionForm>
  )
}
