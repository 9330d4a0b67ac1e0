// A channel's endpoint is everything that a delivery needs: its settings, which viewers can read, and its
// credentials, which are never returned.
import { z } from 'zod'
import { hostName, portNumber } from '../text/sshAddress.ts'
import { isLoopbackHost, isLoopbackUrl } from '../util/loopback.ts'

const ENTER_URL = 'Enter a URL that starts with https:// or http://.'
export const webAddress = z.url({ protocol: /^https?$/, error: ENTER_URL })

const emailAddress = z
  .string()
  .trim()
  .max(254)
  .regex(z.regexes.html5Email, 'Enter an email address without a name, such as ana@example.com.')

const emailSettings = z.object({
  kind: z.literal('email'),
  server: hostName
    .toLowerCase()
    .refine((host) => !/^[^:]*:\d*$/.test(host), 'Enter the server without its port.'),
  port: portNumber,
  security: z.enum(['starttls', 'tls', 'none']),
  hasLogin: z.boolean(),
  from: emailAddress,
  to: z.array(emailAddress).min(1, 'Enter a recipient.').max(20, 'Enter at most 20 recipients.'),
})
const ntfySettings = z.object({
  kind: z.literal('ntfy'),
  server: webAddress
    .regex(/^https?:\/\/[^/\\@?#]+\/?$/i, 'Enter only the server, without a topic or credentials.')
    .overwrite((url) => URL.parse(url)?.origin ?? url),
  hasLogin: z.boolean(),
})
const telegramSettings = z.object({
  kind: z.literal('telegram'),
  chat: z
    .string()
    .trim()
    .regex(/^(-?\d{1,19}|@\w{4,32})$/, 'Enter a numeric chat ID, or the @name of a public channel.'),
})
export const channelSettings = z.discriminatedUnion('kind', [emailSettings, ntfySettings, telegramSettings])

const credential = (pattern: RegExp, error: string) =>
  z
    .string()
    .trim()
    .refine((value) => value === '' || pattern.test(value), error)
    .default('')

const BOT_TOKEN = /^\d{1,20}:[\w-]{20,80}$/
const ENTER_BOT_TOKEN = 'Enter the whole token from @BotFather, including the digits before the colon.'
export const botToken = z.string().trim().regex(BOT_TOKEN, ENTER_BOT_TOKEN)

/** Returns the schema of each kind of endpoint, with additional fields. Credentials may be empty. */
export const endpointWith = <Fields extends z.ZodRawShape>(fields: Fields) =>
  [
    z.object({ ...fields, kind: z.literal('webhook'), target: webAddress.or(z.literal('')) }),
    z.object({
      ...fields,
      kind: z.literal('command'),
      target: z.string().trim().min(1, 'Enter a command.').max(4000),
    }),
    z.object({
      ...fields,
      ...emailSettings.shape,
      /** A credential, because some providers use an API token as the user name. */
      user: z.string().trim().max(500).default(''),
      password: z.string().max(1000).default(''),
    }),
    z.object({
      ...fields,
      ...ntfySettings.shape,
      /** A credential, because anyone who knows a topic on a public server can read it. */
      topic: credential(/^[\w-]{1,64}$/, 'Use up to 64 letters, digits, hyphens and underscores.'),
      token: credential(/^tk_[\w-]{1,100}$/, 'Enter an access token that starts with tk_.'),
    }),
    z.object({ ...fields, ...telegramSettings.shape, token: credential(BOT_TOKEN, ENTER_BOT_TOKEN) }),
  ] as const

export const channelEndpoint = z.discriminatedUnion('kind', endpointWith({}))
export type ChannelEndpoint = z.infer<typeof channelEndpoint>
export type EndpointOf<Kind extends ChannelEndpoint['kind']> = Extract<ChannelEndpoint, { kind: Kind }>

interface Credential {
  readonly field: string
  readonly value: string
  /** The error if the value is empty. */
  readonly message: string
}

/** The credentials that the endpoint requires. */
export function listCredentials(endpoint: ChannelEndpoint): Credential[] {
  if (endpoint.kind === 'webhook') return [{ field: 'target', value: endpoint.target, message: ENTER_URL }]
  if (endpoint.kind === 'telegram')
    return [{ field: 'token', value: endpoint.token, message: ENTER_BOT_TOKEN }]
  if (endpoint.kind === 'ntfy')
    return [
      { field: 'topic', value: endpoint.topic, message: 'Enter the topic.' },
      ...(endpoint.hasLogin
        ? [{ field: 'token', value: endpoint.token, message: 'Enter the access token for this server.' }]
        : []),
    ]
  if (endpoint.kind === 'command' || !endpoint.hasLogin) return []
  return [
    { field: 'user', value: endpoint.user, message: 'Enter the user name for this server.' },
    { field: 'password', value: endpoint.password, message: 'Enter the password for this server.' },
  ]
}

export const findMissingCredentials = (endpoint: ChannelEndpoint): Credential[] =>
  listCredentials(endpoint).filter(({ value }) => value === '')

interface Server {
  readonly kind: ChannelEndpoint['kind']
  readonly server?: string
  readonly port?: number
}

/** Saved credentials are used only for the server for which they were entered. */
export const isSameServer = (one: Server, other: Server): boolean =>
  one.server === other.server && one.port === other.port

export const needsThisComputer = ({
  kind,
  server = '',
  target = '',
}: Omit<Server, 'port'> & { readonly target?: string }): boolean =>
  kind === 'command' || isLoopbackHost(server) || isLoopbackUrl(server) || isLoopbackUrl(target)
