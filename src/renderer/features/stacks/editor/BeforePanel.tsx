// The fields for the commands that run before each release of a project's services.
import { Stack, TextInput } from '@mantine/core'
import { findBeforeService, toBeforeChoice } from '#shared/compose/beforeCommands.ts'
import type { AdaptChoices } from '#shared/model/swarm/stack.ts'
import { monoText } from '#ui/form/inputProps.ts'
import { Panel } from '#ui/page/Panel.tsx'
import type { Translation } from '../../stackDrafts/stackDraft.ts'

interface BeforePanelProps {
  readonly translation: Translation
  readonly onChoices: (choices: AdaptChoices) => void
}

export function BeforePanel({ translation: { adaptations, choices }, onChoices }: BeforePanelProps) {
  const fields = adaptations.flatMap(({ id, effect, title, text }) => {
    const service = findBeforeService(id)
    if (service === undefined) return []
    return (
      <TextInput
        {...monoText}
        key={id}
        label={service}
        value={(choices[id] ?? { text }).text ?? ''}
        onChange={({ currentTarget: { value } }) =>
          onChoices({ ...choices, ...toBeforeChoice(service, value || null) })
        }
        error={effect === 'refused' && `${title}.`}
      />
    )
  })
  if (fields.length === 0) return null
  return (
    <Panel title="Command before each release" count="optional, such as a migration">
      <Stack gap="xs">{fields}</Stack>
    </Panel>
  )
}
