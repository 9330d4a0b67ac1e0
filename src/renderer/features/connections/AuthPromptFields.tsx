// Input fields for keyboard-interactive SSH prompts.
import { PasswordInput, TextInput } from '@mantine/core'
import type { KeyboardEvent } from 'react'
import type { AuthPrompt } from '#shared/model/connection.ts'

export interface AuthPromptFieldsProps {
  readonly prompts: AuthPrompt['prompts']
  readonly answers: readonly string[]
  readonly onChange: (answers: readonly string[]) => void
  readonly autoFocus?: boolean
  /** If set, pressing Enter calls this function instead of submitting the surrounding form. */
  readonly onEnter?: () => void
}

export function AuthPromptFields({
  prompts,
  answers,
  onChange,
  autoFocus = false,
  onEnter,
}: AuthPromptFieldsProps) {
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key !== 'Enter' || onEnter === undefined) return
    event.preventDefault()
    onEnter()
  }
  return prompts.map((prompt, index) => {
    const Field = prompt.echo ? TextInput : PasswordInput
    return (
      <Field
        key={index}
        label={prompt.text}
        value={answers[index] ?? ''}
        onChange={(event) => {
          const text = event.currentTarget.value
          onChange(prompts.map((_, position) => (position === index ? text : (answers[position] ?? ''))))
        }}
        onKeyDown={onKeyDown}
        autoComplete="off"
        data-autofocus={(autoFocus && index === 0) || undefined}
      />
    )
  })
}
