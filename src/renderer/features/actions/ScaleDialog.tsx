// Scales services. The preview updates as the replica count is typed.
import { Group, NumberInput } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { useMemo, useState } from 'react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { useFormState } from '../../ui/form/useFormState.ts'
import { ActionForm } from './ActionForm.tsx'
import { groupName, targetOf } from './actionWords.ts'
import { replicasOf } from './replicasField.ts'
import { useBackAt } from './useBackAt.tsx'
import { withoutFrom } from './withoutFrom.ts'

type Scale = Extract<ActionInput, { readonly kind: 'service.scale' }>

export interface ScaleDialogProps {
  readonly connectionId: string
  readonly actions: readonly [Scale, ...Scale[]]
  readonly onTitle: (title: string) => void
  readonly onClose: () => void
}

/** One service, or the same count for several. */
export function ScaleDialog({ actions: asked, ...common }: ScaleDialogProps) {
  const [wanted, setWanted] = useState(asked)
  const initial: { readonly replicas: string | number } = { replicas: asked[0].replicas }
  const form = useFormState({ initial, validate: ({ replicas }) => replicasOf(replicas) })
  const [settled] = useDebouncedValue(form.data ?? wanted[0].replicas, 150)
  const actions = useMemo<readonly [Scale, ...Scale[]]>(() => {
    const [first, ...rest] = wanted
    return [{ ...first, replicas: settled }, ...rest.map((each) => ({ ...each, replicas: settled }))]
  }, [wanted, settled])
  const back = useBackAt(common.connectionId)
  const name = actions.length === 1 ? targetOf(actions[0]) : groupName(actions)
  return (
    <ActionForm
      {...common}
      actions={actions}
      confirm={`Scale ${name}`}
      asked={(isLater) =>
        form.isValid &&
        (isLater || back.isReady) &&
        (isLater || !(actions.length === 1 && form.data === wanted[0].from))
      }
      settling={settled !== form.data}
      onAccepted={(done) => {
        back.save(done)
        common.onClose()
      }}
      onLookAgain={() => setWanted(withoutFrom(wanted))}
    >
      {({ kind }) =>
        kind !== 'load' && (
          <Group align="flex-start" grow>
            <NumberInput
              label={actions.length === 1 ? 'Replicas' : 'Replicas per service'}
              {...form.field('replicas')}
              step={1}
              clampBehavior="none"
              allowNegative
              allowDecimal
              thousandSeparator=","
              selectAllOnFocus
              data-autofocus
            />
            {kind === 'now' && back.field}
          </Group>
        )
      }
    </ActionForm>
  )
}
