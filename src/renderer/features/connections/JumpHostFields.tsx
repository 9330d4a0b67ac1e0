// Edits the ordered list of SSH jump hosts. Each jump host has separate credentials.
import { ActionIcon, Tooltip } from '@mantine/core'
import { IconX } from '@tabler/icons-react'
import { AddButton } from '#ui/AddButton.tsx'
import type { FieldErrors } from '#ui/form/validation.ts'
import { emptyHop, type HopForm } from './connectionForm.ts'
import { SshHostFields } from './SshHostFields.tsx'
import dialog from './Dialog.module.css'

export interface JumpFieldsProps {
  readonly jump: readonly HopForm[]
  readonly onChange: (jump: readonly HopForm[]) => void
  /** Keyed by path, such as `jump.0.host`. */
  readonly errors: FieldErrors
}

export function JumpHostFields({ jump, onChange, errors }: JumpFieldsProps) {
  const set = (index: number, hop: HopForm) =>
    onChange(jump.map((each, position) => (position === index ? hop : each)))
  return (
    <>
      {jump.map((hop, index) => (
        <fieldset
          key={hop.key}
          className={`${dialog.group} ${dialog.hop}`}
          aria-label={`Jump host ${index + 1}`}
        >
          <div className={dialog.hopHead}>
            Jump host {jump.length > 1 ? index + 1 : ''}
            <Tooltip label="Remove this jump host">
              <ActionIcon
                size="xs"
                aria-label={`Remove jump host ${index + 1}`}
                onClick={() => onChange(jump.filter((_, position) => position !== index))}
              >
                <IconX size={14} stroke={1.6} aria-hidden />
              </ActionIcon>
            </Tooltip>
          </div>
          <SshHostFields
            hop={hop}
            onChange={(next) => set(index, next)}
            onJump={(before, next) => onChange(jump.toSpliced(index, 1, ...before, next))}
            errors={errors}
            path={`jump.${index}`}
          />
        </fieldset>
      ))}
      <div>
        <AddButton size="xs" disabled={jump.length >= 8} onAdd={() => onChange([...jump, emptyHop()])}>
          Add a jump host
        </AddButton>
      </div>
    </>
  )
}
