// The values of the channel form.
import { channelChange, channelDraft, type AlertChannel, type AlertRule } from '#shared/state/alert.ts'
import { isSameServer } from '#shared/state/channelEndpoint.ts'
import { randomText } from '#shared/util/randomText.ts'
import { validate } from '#ui/form/validation.ts'

export const KIND_LABELS = {
  email: 'Email',
  ntfy: 'ntfy',
  telegram: 'Telegram',
  webhook: 'Webhook',
  command: 'Command',
} as const satisfies Record<AlertChannel['kind'], string>

export const SMTP_PORTS = { starttls: '587', tls: '465', none: '25' } as const

/** Users type the topic on a phone, so it has no capitals and no characters that look alike. */
const randomTopic = (): string => `swarmdeck-${randomText('abcdefghjkmnpqrstuvwxyz23456789', 16)}`

/** Returns an empty string in the desktop app, which has no URL that other people could open. */
const getCurrentPageUrl = (): string =>
  window.location.protocol.startsWith('http') ? `${window.location.origin}${window.location.pathname}` : ''

/** Resets the fields of the previous kind, so that no credential carries over to another service. */
export const startKind = (kind: AlertChannel['kind']) => ({
  kind,
  target: '',
  server: kind === 'ntfy' ? 'https://ntfy.sh' : '',
  hasLogin: kind === 'email',
  user: '',
  password: '',
  token: '',
  chat: '',
})

export function toFormValues(channel: AlertChannel | null, rules: readonly AlertRule[]) {
  const chosen = rules
    .filter((rule) => channel === null || rule.channels.includes(channel.id))
    .map(({ id }) => id)
  const email = channel?.settings?.kind === 'email' ? channel.settings : undefined
  const fields: ReturnType<typeof startKind> = {
    ...startKind(channel?.kind ?? 'email'),
    ...channel?.settings,
  }
  return {
    ...fields,
    topic: channel === null ? randomTopic() : '',
    name: channel?.name ?? '',
    target: channel?.kind === 'command' ? channel.target : '',
    security: email?.security ?? 'starttls',
    port: String(email?.port ?? SMTP_PORTS.starttls),
    from: email?.from ?? '',
    to: email?.to.join(', ') ?? '',
    page: channel?.page ?? getCurrentPageUrl(),
    isAll: chosen.length === rules.length,
    chosen,
  }
}
export type ChannelValues = ReturnType<typeof toFormValues>

export const canKeepCredentials = (
  { kind, server, port }: ChannelValues,
  channel: AlertChannel | null,
): boolean =>
  channel?.usable === true &&
  isSameServer(channel.settings ?? { kind }, {
    kind,
    ...(server !== '' && { server }),
    ...(kind === 'email' && { port: Number(port) }),
  })

export const validateChannel = (values: ChannelValues, channel: AlertChannel | null) =>
  validate(canKeepCredentials(values, channel) ? channelChange : channelDraft, {
    ...values,
    ...(values.kind === 'ntfy' && !values.hasLogin && { token: '' }),
    name: values.name.trim() || KIND_LABELS[values.kind],
    port: Number(values.port),
    to: values.to.split(/[\s,;]+/).filter((each) => each !== ''),
    rules: values.isAll ? null : values.chosen,
  })
