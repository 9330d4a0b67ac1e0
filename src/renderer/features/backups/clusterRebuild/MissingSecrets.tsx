import { Checkbox, Textarea } from '@mantine/core'
import { useState } from 'react'
import type { RebuildProposal } from '#shared/contract/rebuild.ts'
import { plainText } from '#ui/form/inputProps.ts'
import { formatList } from '#ui/format.ts'
import classes from './Rebuild.module.css'

interface MissingSecretsProps {
  readonly secrets: RebuildProposal['secrets']
  readonly values: ReadonlyMap<string, string>
  readonly onChange: (name: string, value: string) => void
}

export function MissingSecrets({ secrets, values, onChange }: MissingSecretsProps) {
  const [isShown, setShown] = useState(false)
  if (secrets.length === 0) return null
  return (
    <fieldset className={classes.secrets} data-covered={!isShown || undefined}>
      <legend>Required secrets</legend>
      {secrets.map(({ name, services, isDatabasePassword }) => {
        const value = values.get(name) ?? ''
        const notes = [
          services.length > 0 && `Used by ${formatList(services, 3)}.`,
          isDatabasePassword && 'You can choose a new password, unless a warning asks for the previous one.',
          /\s$/.test(value) && 'The trailing space or line break will become part of the secret.',
        ]
        // Use a textarea, because a password field would drop the line breaks of a pasted key or certificate.
        return (
          <Textarea
            key={name}
            label={name}
            description={notes.filter(Boolean).join(' ')}
            autosize
            maxRows={4}
            value={value}
            onChange={(event) => onChange(name, event.currentTarget.value)}
            {...plainText}
          />
        )
      })}
      <Checkbox
        label="Show values"
        checked={isShown}
        onChange={(event) => setShown(event.currentTarget.checked)}
      />
    </fieldset>
  )
}
