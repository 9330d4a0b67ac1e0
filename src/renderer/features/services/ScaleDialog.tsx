// The dialog for scaling services. Its preview updates while the user types the replica count.
import { NumberInput } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { useMemo, useState } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { ActionForm } from '../actions/ActionForm.tsx'
import { formatBulkTargets, targetOf } from '../actions/actionLabels.ts'
import { parseReplicas } from './replicasField.ts'
import { useScaleBack } from './useScaleBack.tsx'
import { withoutPreconditions } from '../actions/withoutPreconditions.ts'
import type { ActionDialogProps } from '../actions/useActionDialog.tsx'

type Scale = Extract<ActionInput, { readonly kind: 'service.scale' }>

export interface ScaleDialogProps extends Omit<ActionDialogProps, 'actions'> {
  readonly actions: readonly [Scale, ...Scale[]]
}

/** Scales one or more services to the same replica count. */
export function ScaleDialog({ actions: initialActions, ...common }: ScaleDialogProps) {
  const [baseActions, setBaseActions] = useState(initialActions)
  const initial: { readonly replicas: string | number } = { replicas: initialActions[0].replicas }
  const form = useFormState({ initial, validate: ({ replicas }) => parseReplicas(replicas) })
  const [debouncedReplicas] = useDebouncedValue(form.data ?? baseActions[0].replicas, 150)
  const actions = useMemo<readonly [Scale, ...Scale[]]>(() => {
    const [first, ...rest] = baseActions
    return [
      { ...first, replicas: debouncedReplicas },
      ...rest.map((each) => ({ ...each, replicas: debouncedReplicas })),
    ]
  }, [baseActions, debouncedReplicas])
  const scaleBack = useScaleBack(common.connectionId)
  const name = actions.length === 1 ? targetOf(actions[0]) : formatBulkTargets(actions)
  const current = actions.length === 1 ? actions[0].from : undefined
  return (
    <ActionForm
      {...common}
      actions={actions}
      confirm={`Scale ${name}`}
      isReady={(isLater) =>
        form.isValid &&
        (isLater || scaleBack.isReady) &&
        (isLater || !(actions.length === 1 && form.data === baseActions[0].from))
      }
      isDebouncing={debouncedReplicas !== form.data}
      onAccepted={(operations) => {
        scaleBack.save(operations)
        common.onClose()
      }}
      renderDetails={({ kind }) => kind === 'now' && scaleBack.field}
      onRecheck={() => setBaseActions(withoutPreconditions(baseActions))}
    >
      {({ kind }) =>
        kind !== 'load' && (
          <NumberInput
            label={actions.length === 1 ? 'Replicas' : 'Replicas per service'}
            description={current !== undefined && `Now ${current}`}
            inputWrapperOrder={['label', 'input', 'description', 'error']}
            {...form.field('replicas')}
            step={1}
            clampBehavior="none"
            allowNegative
            allowDecimal
            thousandSeparator=","
            selectAllOnFocus
            data-autofocus
          />
        )
      }
    </ActionForm>
  )
}
