// The form fields for each kind of channel.
import { Button, Checkbox, Group, PasswordInput, Select, TextInput } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import type { AlertChannel } from '#shared/state/alert.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { CopyButton } from '#ui/CopyButton.tsx'
import { monoText, plainText } from '#ui/form/inputProps.ts'
import type { FormState } from '#ui/form/useFormState.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { SMTP_PORTS, type ChannelValues } from './channelValues.ts'
import classes from './Alerts.module.css'
import { ValueInput } from '#ui/form/ValueInput.tsx'

interface FieldsProps {
  readonly form: FormState<ChannelValues, unknown>
  /** The channel whose credentials are kept if their fields stay empty. */
  readonly saved: AlertChannel | null
}

const keepsSaved = (isSaved: boolean) => ({
  placeholder: isSaved ? 'Leave empty to keep the saved value' : undefined,
})

function EmailFields({ form, saved }: FieldsProps) {
  const { security, port, hasLogin } = form.values
  const login = keepsSaved(saved !== null && form.initial.hasLogin)
  return (
    <>
      <div className={classes.mailServer}>
        <TextInput
          label="SMTP server"
          placeholder="smtp.example.com"
          {...form.text('server')}
          {...plainText}
        />
        <Select<ChannelValues['security']>
          label="Encryption"
          data={[
            { value: 'starttls', label: 'STARTTLS' },
            { value: 'tls', label: 'TLS' },
            { value: 'none', label: 'None' },
          ]}
          value={security}
          onChange={(next) => {
            if (next !== null)
              form.set({ security: next, port: port === SMTP_PORTS[security] ? SMTP_PORTS[next] : port })
          }}
        />
        <TextInput label="Port" inputMode="numeric" {...form.text('port')} {...plainText} />
      </div>
      <Checkbox
        label="Log in to the server"
        description={
          hasLogin && 'Gmail, iCloud and many others require an app password instead of your usual password.'
        }
        error={form.errors['hasLogin']}
        {...form.checkbox('hasLogin')}
      />
      {hasLogin && (
        <Group grow align="start" gap={8}>
          <TextInput label="User name" {...login} {...form.text('user')} {...plainText} />
          <PasswordInput label="Password" autoComplete="new-password" {...login} {...form.text('password')} />
        </Group>
      )}
      <Group grow align="start" gap={8}>
        <TextInput label="From" placeholder="ana@example.com" {...form.text('from')} {...plainText} />
        <TextInput
          label="To"
          placeholder="ana@example.com, bo@example.com"
          {...form.text('to')}
          {...plainText}
        />
      </Group>
    </>
  )
}

function NtfyFields({ form, saved }: FieldsProps) {
  const { server, topic, hasLogin } = form.values
  return (
    <>
      <TextInput label="Server" {...form.text('server')} {...plainText} />
      <TextInput
        label="Topic"
        description="Subscribe to this topic in the ntfy app on your phone before you save, because it is not shown again. On a public server, anyone who knows it can read your alerts."
        rightSection={topic !== '' && <CopyButton text={topic} label="Copy topic" />}
        rightSectionPointerEvents="all"
        {...keepsSaved(saved !== null)}
        {...form.text('topic')}
        {...monoText}
      />
      <Checkbox label="Log in to the server" {...form.checkbox('hasLogin')} />
      {hasLogin && (
        <PasswordInput
          label="Access token"
          description={`Create it under Account in ntfy’s web app.${server.startsWith('http:') ? ' With http://, it is sent unencrypted.' : ''}`}
          autoComplete="new-password"
          {...keepsSaved(saved !== null && form.initial.hasLogin)}
          {...form.text('token')}
        />
      )}
    </>
  )
}

function TelegramFields({ form, saved }: FieldsProps) {
  const client = useClient()
  const search = useMutation({
    mutationFn: () => client.alerts.findTelegramChats({ token: form.values.token }),
    onError: (error) => {
      const { field, message } = errorData(error)
      if (field === 'token') form.setErrors({ token: message })
    },
  })
  const failure = search.error && errorData(search.error)
  return (
    <>
      <PasswordInput
        label="Bot token"
        description="In Telegram, send /newbot to @BotFather, and copy the token from its last reply."
        autoComplete="new-password"
        {...keepsSaved(saved !== null)}
        {...form.text('token')}
      />
      <TextInput
        label="Chat ID"
        description="Send your new bot a message, or add it to a group. Then choose Find chats."
        {...form.text('chat')}
        {...plainText}
      />
      <Group gap={8} aria-live="polite">
        <Button size="xs" variant="default" loading={search.isPending} onClick={() => search.mutate()}>
          Find chats
        </Button>
        {/* Anyone can write to a bot, so even a single chat is not selected automatically. */}
        {search.data?.map(({ id, name }) => (
          <Button key={id} size="xs" variant="light" onClick={() => form.set({ chat: id })}>
            Use “{name}”
          </Button>
        ))}
        {search.data?.length === 0 && 'No chats found. Send the bot a message, then try again.'}
      </Group>
      {failure !== null && failure.field !== 'token' && <ErrorNotice error={failure} />}
    </>
  )
}

const WebhookFields = ({ form, saved }: FieldsProps) => (
  <TextInput
    label="Address"
    description="Swarmdeck sends a JSON POST request to this address. The format works with Slack, Mattermost, Discord, Google Chat and Teams workflows."
    placeholder={saved === null ? undefined : `Leave empty to keep the saved address (${saved.target})`}
    {...form.text('target')}
    {...plainText}
  />
)

const CommandFields = ({ form }: FieldsProps) => (
  <ValueInput
    label="Command"
    description="Runs on the same computer as Swarmdeck. The message is in $ALERT_TEXT (%ALERT_TEXT% on Windows), and the cluster name is in $ALERT_CLUSTER."
    {...form.text('target')}
    {...plainText}
  />
)

const FIELDS = {
  email: EmailFields,
  ntfy: NtfyFields,
  telegram: TelegramFields,
  webhook: WebhookFields,
  command: CommandFields,
}

export function ChannelFields(props: FieldsProps) {
  const Fields = FIELDS[props.form.values.kind]
  return <Fields {...props} />
}
