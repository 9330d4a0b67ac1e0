// The address form of an app or a project's service.
import { Checkbox, Group, PasswordInput, Stack, TextInput } from '@mantine/core'
import type { ReactNode } from 'react'
import { monoText, plainText } from '#ui/form/inputProps.ts'
import { KeyValueEditor } from '#ui/form/KeyValueEditor.tsx'
import { splitDomains, type AddressValues } from './addressValues.ts'

interface AddressFieldsProps {
  readonly values: AddressValues
  readonly onChange: (changes: Partial<AddressValues>) => void
  /** Returns the error of a field of the address schema. */
  readonly getError: (field: string) => string | undefined
  /** The user who already has a password. */
  readonly savedUser?: string | undefined
  readonly hasFocus: boolean
  /** The fields that say where the requests go. */
  readonly target?: ReactNode
  /** Shown below the domains. */
  readonly children?: ReactNode
}

export function AddressFields(props: AddressFieldsProps) {
  const { values, onChange, getError, savedUser, hasFocus, target, children } = props
  const { text, path = '', redirect = false, user, password = '', headers = [] } = values
  const [first, second] = splitDomains(text)
  return (
    <Stack gap="xs">
      <Group gap="xs" align="flex-start">
        <TextInput
          {...monoText}
          label="Domain"
          placeholder="example.com, www.example.com"
          value={text}
          onChange={(event) => onChange({ text: event.currentTarget.value })}
          error={getError('domains')}
          flex="1 1 240px"
          data-autofocus={hasFocus || undefined}
        />
        <TextInput
          {...monoText}
          label="Path"
          placeholder="/"
          value={path}
          onChange={(event) => onChange({ path: event.currentTarget.value })}
          error={getError('path')}
          w={110}
        />
        {target}
      </Group>
      {children}
      {second !== undefined && (
        <Checkbox
          label={`Redirect the other domains to ${first}`}
          checked={redirect}
          onChange={(event) => onChange({ redirect: event.currentTarget.checked })}
        />
      )}
      {first !== undefined && (
        <Checkbox
          label="Require a password"
          checked={user !== undefined}
          onChange={(event) =>
            onChange({ user: event.currentTarget.checked ? (savedUser ?? 'admin') : undefined })
          }
        />
      )}
      {first !== undefined && user !== undefined && (
        <Group gap="xs" align="flex-start" grow>
          <TextInput
            {...plainText}
            label="User"
            value={user}
            onChange={(event) => onChange({ user: event.currentTarget.value })}
            error={getError('user')}
          />
          <PasswordInput
            label="Password"
            placeholder={user === savedUser ? 'Unchanged' : ''}
            value={password}
            onChange={(event) => onChange({ password: event.currentTarget.value })}
            error={getError('password')}
            autoComplete="new-password"
          />
        </Group>
      )}
      {first !== undefined && (
        <KeyValueEditor
          noun="response header"
          pairs={headers}
          onChange={(next) => onChange({ headers: next })}
          errors={headers.map(({ key }) => ({ key: getError(`headers.${key}`) ?? '' }))}
          keyPlaceholder="X-Frame-Options"
        />
      )}
    </Stack>
  )
}
