// An input for a value that can have line breaks, such as a PEM key or a script. A single-line input removes them.
import { PasswordInput, Textarea, TextInput, type TextInputProps } from '@mantine/core'
import { useState, type ClipboardEvent, type FocusEvent } from 'react'
import { mayBeSecret } from '#shared/access/mayBeSecret.ts'
import classes from './DialogForm.module.css'

type ValueInputProps = Pick<
  TextInputProps,
  | 'id'
  | 'label'
  | 'description'
  | 'placeholder'
  | 'error'
  | 'readOnly'
  | 'disabled'
  | 'className'
  | 'autoComplete'
  | 'spellCheck'
  | 'rightSection'
  | 'inputWrapperOrder'
> & {
  readonly value?: string
  readonly onChange: (event: { readonly currentTarget: { readonly value: string } }) => void
  readonly classNames?: { readonly input: string }
  /** The name of the variable, label or option. The value is masked if it or this name suggests a secret. */
  readonly variable?: string
  /** Overrides the detection. */
  readonly isSecret?: boolean | undefined
}

/** Becomes a text area when the value has a line break, or the user pastes several lines. */
export function ValueInput({ variable, isSecret: override, value = '', ...rest }: ValueInputProps) {
  // Masking replaces the input element, so it must not change while the user types.
  const [wasSecretAtFocus, setSecretAtFocus] = useState<boolean | null>(null)
  const isSecret =
    override ?? wasSecretAtFocus ?? (variable !== undefined && mayBeSecret(variable, value || undefined))
  const props = {
    ...rest,
    value,
    onFocus: () => setSecretAtFocus(isSecret),
    // The input remains the active element if the user switches to another window.
    onBlur: ({ target }: FocusEvent) => target !== document.activeElement && setSecretAtFocus(null),
  }
  const [isMultiline, setMultiline] = useState(false)
  const [wasPasted, setPasted] = useState(false)
  if (!isMultiline && value.includes('\n')) setMultiline(true)
  if (isMultiline)
    return (
      <Textarea
        {...props}
        wrapperProps={{ 'data-secret': isSecret || undefined }}
        className={`${classes.multiline} ${props.className ?? ''}`}
        autosize
        maxRows={8}
        autoFocus={wasPasted}
      />
    )
  const onPaste = (event: ClipboardEvent<HTMLInputElement>) => {
    const text = event.clipboardData.getData('text').replaceAll('\r\n', '\n')
    if (!text.trim().includes('\n') || props.readOnly) return
    event.preventDefault()
    const { selectionStart, selectionEnd } = event.currentTarget
    setPasted(true)
    props.onChange({
      currentTarget: { value: value.slice(0, selectionStart ?? 0) + text + value.slice(selectionEnd ?? 0) },
    })
  }
  return isSecret ? (
    <PasswordInput {...props} onPaste={onPaste} />
  ) : (
    <TextInput {...props} onPaste={onPaste} />
  )
}
