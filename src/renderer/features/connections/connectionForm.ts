// Converts between the connection form's values and a `ConnectionDraft`, and maps validation errors to fields.
import { assertNever } from '#shared/errors.ts'
import { parseAddress, parseTarget, validateIpAddress, type ParsedHop } from '#shared/text/sshAddress.ts'
import {
  connectionDraft,
  SUDO_HOP,
  type Connection,
  type ConnectionDraft,
  type Endpoint,
  type SshHop,
} from '#shared/model/connection.ts'
import type { FieldErrors } from '#ui/form/validation.ts'

export type AuthKind = 'auto' | 'agent' | 'key' | 'password' | 'interactive'

/** The form values for one SSH hop: the target or a jump host. */
export interface HopForm {
  readonly host: string
  readonly port: string
  readonly user: string
  readonly auth: AuthKind
  readonly keyPath: string
  /** The password or key passphrase. If empty, the saved secret is kept. */
  readonly secret: string
  /** The login that the saved secret belongs to, if one is saved. */
  readonly savedFor?: Login | undefined
  /** The expected fingerprint, if the saved settings have one. */
  readonly hostKey?: string | undefined
  /** React list key. */
  readonly key: string
}

type Login = Pick<HopForm, 'host' | 'port' | 'user' | 'auth' | 'keyPath'>

const isSameMethod = (a: Login, b: Login): boolean =>
  a.auth === b.auth && (a.auth !== 'key' || a.keyPath.trim() === b.keyPath.trim())

/** Whether a secret that was saved for `saved` applies to `hop`. The main process decides this in the same way. */
export const isSameLogin = (hop: Login, saved: Login | undefined): boolean =>
  saved !== undefined &&
  isSameMethod(hop, saved) &&
  (['host', 'port', 'user'] as const).every((field) => hop[field].trim() === saved[field])

export interface ConnectionForm {
  readonly name: string
  readonly readOnly: boolean
  readonly kind: 'ssh' | 'local' | 'tls'
  readonly target: HopForm
  readonly jump: readonly HopForm[]
  /** Needed only if it differs from the login password. If empty, the saved sudo password is kept. */
  readonly sudoPassword: string
  readonly savedSudo?: { readonly kind: ConnectionForm['kind']; readonly target: Login }
  readonly remoteSocket: string
  readonly localSocket: string
  readonly tlsHost: string
  readonly tlsPort: string
  readonly ca: string
  readonly cert: string
  readonly certKey: string
}

let nextKey = 0
export const emptyHop = (): HopForm => ({
  host: '',
  port: '22',
  user: '',
  auth: 'auto',
  keyPath: '',
  secret: '',
  key: `hop${(nextKey += 1)}`,
})

export const emptyForm = (): ConnectionForm => ({
  name: '',
  readOnly: false,
  kind: 'ssh',
  target: emptyHop(),
  jump: [],
  sudoPassword: '',
  remoteSocket: '/var/run/docker.sock',
  localSocket: '/var/run/docker.sock',
  tlsHost: '',
  tlsPort: '2376',
  ca: '',
  cert: '',
  certKey: '',
})

/** An SSH host, together with the jump hosts that were parsed from its address field. */
interface ExpandedHop {
  readonly hop: HopForm
  readonly jump: readonly HopForm[]
}

/** Splits a host field such as `root@10.0.0.1:2222`, or a whole ssh command, into separate fields. */
export function expandHop(hop: HopForm): ExpandedHop {
  const parsed = /[@:\s]/.test(hop.host.trim()) ? parseAddress(hop.host) : null
  if (parsed === null || typeof parsed === 'string') return { hop, jump: [] }
  const { host, user, port, keyPath } = parsed
  // Leave the form unchanged if the input is just a host, such as a bare IPv6 address.
  if (host === hop.host && user === null && port === null && keyPath === null) return { hop, jump: [] }
  const key = parsed.keyPath === null ? {} : ({ auth: 'key', keyPath: parsed.keyPath, secret: '' } as const)
  return { hop: { ...hop, ...addressOf(parsed, hop), ...key }, jump: parsed.jump.map(jumpOf) }
}

const jumpOf = (hop: ParsedHop): HopForm => {
  const empty = emptyHop()
  return { ...empty, ...addressOf(hop, empty) }
}

const addressOf = (
  { host, user, port }: ParsedHop,
  previous: HopForm,
): Pick<HopForm, 'host' | 'user' | 'port'> => ({
  host,
  user: user ?? previous.user,
  port: port === null ? previous.port : String(port),
})

/**
 * Switches one SSH hop to key authentication. Hop 0 is the target host, and jump hosts start at 1. Returns
 * null if the hop does not exist.
 */
export function withKeyAuth(
  form: ConnectionForm,
  hop: number,
  keyPath: string,
): { readonly form: ConnectionForm; readonly field: string } | null {
  const set = (each: HopForm): HopForm => ({ ...each, auth: 'key', keyPath, secret: '' })
  if (form.kind !== 'ssh' || hop > form.jump.length) return null
  if (hop === 0) return { form: { ...form, target: set(form.target) }, field: 'target.keyPath' }
  const jump = form.jump.map((each, index) => (index === hop - 1 ? set(each) : each))
  return { form: { ...form, jump }, field: `jump.${hop - 1}.keyPath` }
}

/** Splits `10.0.0.1:2376`, or a DOCKER_HOST value such as `tcp://…`, into host and port. */
export function expandTlsAddress({
  tlsHost,
  tlsPort,
}: ConnectionForm): Pick<ConnectionForm, 'tlsHost' | 'tlsPort'> {
  const parsed = parseTarget(tlsHost.trim().replace(/^(?:tcp|https):\/\//i, ''))
  if (typeof parsed === 'string' || parsed.user !== null) return { tlsHost, tlsPort }
  return { tlsHost: parsed.host, tlsPort: parsed.port === null ? tlsPort : String(parsed.port) }
}

/** Splits combined addresses, such as `root@host:2222`, into separate fields throughout the form. */
export function expandForm(form: ConnectionForm): ConnectionForm {
  if (form.kind === 'tls') return { ...form, ...expandTlsAddress(form) }
  if (form.kind !== 'ssh') return form
  const target = expandHop(form.target)
  const jump = form.jump.map(expandHop).flatMap((each) => [...each.jump, each.hop])
  return { ...form, target: target.hop, jump: [...jump, ...target.jump] }
}

/** Secret fields start empty, because saved secrets are never sent to the renderer. */
export function toConnectionForm(
  saved: Pick<Connection, 'name' | 'readOnly' | 'endpoint' | 'savedSecrets'>,
): ConnectionForm {
  const { name, readOnly, endpoint, savedSecrets = [] } = saved
  const target = endpoint.kind === 'ssh' ? hopForm(endpoint, savedSecrets.includes(0)) : emptyHop()
  const savedSudo = { kind: endpoint.kind === 'ssh' ? 'ssh' : 'local', target } as const
  const base = {
    ...emptyForm(),
    name,
    readOnly,
    target,
    ...(savedSecrets.includes(SUDO_HOP) && { savedSudo }),
  }
  switch (endpoint.kind) {
    case 'ssh':
      return {
        ...base,
        kind: 'ssh',
        jump: endpoint.jump.map((hop, index) => hopForm(hop, savedSecrets.includes(index + 1))),
        remoteSocket: endpoint.socket,
      }
    case 'local':
      return { ...base, kind: 'local', localSocket: endpoint.socket }
    case 'tls':
      return {
        ...base,
        kind: 'tls',
        tlsHost: endpoint.host,
        tlsPort: String(endpoint.port),
        ca: endpoint.ca,
        cert: endpoint.cert,
        certKey: endpoint.key,
      }
    case 'demo':
      return base
  }
  return assertNever(endpoint)
}

/**
 * Validates the form and returns a connection draft or field errors. When editing, pass the saved endpoint as
 * `existing`, so that SSH hosts with an unchanged address and port keep their trusted host keys.
 */
export function validateConnectionForm(
  input: ConnectionForm,
  existing?: Endpoint,
): { readonly draft: ConnectionDraft } | { readonly errors: FieldErrors } {
  const form = expandForm(input)
  const name = form.name.trim() === '' ? suggestedName(form) : form.name
  const parsed = connectionDraft.safeParse({
    name,
    readOnly: form.readOnly,
    endpoint: endpointOf(form, existing),
  })
  const errors = validateHosts(form, existing)
  for (const [index, hop] of (form.kind === 'ssh' ? [form.target, ...form.jump] : []).entries())
    if (losesSecret(hop))
      errors[`${index === 0 ? 'target' : `jump.${index - 1}`}.secret`] =
        `Enter the ${hop.auth === 'key' ? 'passphrase' : 'password'} again. It was saved for another host, port or login.`
  if (parsed.success && Object.keys(errors).length === 0) return { draft: parsed.data }
  for (const issue of parsed.error?.issues ?? [])
    errors[fieldOf(form.kind, issue.path.map(String))] ??= issue.message
  return { errors }
}

/** Reports mistyped IP addresses. This check is not in the schema, which must still accept saved connections. */
function validateHosts(form: ConnectionForm, existing?: Endpoint): Record<string, string> {
  const saved =
    existing?.kind === 'ssh' ? [existing, ...existing.jump] : existing?.kind === 'tls' ? [existing] : []
  const hosts =
    form.kind === 'tls'
      ? [form.tlsHost]
      : form.kind === 'ssh'
        ? [form.target, ...form.jump].map(({ host }) => host)
        : []
  const errors: Record<string, string> = {}
  for (const [index, text] of hosts.entries()) {
    const host = text.trim().replace(/^(?:tcp|https):\/\//i, '')
    const problem = /[@:]/.test(host) ? parseAddress(host) : validateIpAddress(host)
    if (typeof problem !== 'string' || saved.some((each) => each.host === host)) continue
    errors[form.kind === 'tls' ? 'tlsHost' : index === 0 ? 'target.host' : `jump.${index - 1}.host`] = problem
  }
  return errors
}

const losesSecret = ({ savedFor, ...hop }: HopForm): boolean =>
  savedFor !== undefined &&
  hop.secret === '' &&
  (hop.auth === 'key' || hop.auth === 'password') &&
  isSameMethod(hop, savedFor) &&
  !isSameLogin(hop, savedFor)

/** Maps an error path such as `endpoint.jump.0.host` to a form field. */
export function fieldOf(kind: ConnectionForm['kind'], path: readonly string[]): string {
  const [root, ...rest] = path
  if (root !== 'endpoint') return root ?? 'name'
  if (kind === 'local') return 'localSocket'
  if (kind === 'tls') return tlsFields[rest[0] ?? ''] ?? 'tlsHost'
  if (rest[0] === 'socket') return 'remoteSocket'
  if (rest[0] === 'jump') return rest[1] === undefined ? 'jump' : `jump.${rest[1]}.${hopField(rest.slice(2))}`
  return `target.${hopField(rest)}`
}

/** The default name if the user enters none. */
export function suggestedName(form: ConnectionForm): string {
  if (form.kind === 'ssh') return form.target.host.trim()
  return form.kind === 'tls' ? form.tlsHost.trim() : 'This computer'
}

const tlsFields: Readonly<Record<string, string>> = {
  host: 'tlsHost',
  port: 'tlsPort',
  ca: 'ca',
  cert: 'cert',
  key: 'certKey',
}

function hopField(path: readonly string[]): string {
  if (path[0] !== 'auth') return path[0] ?? 'host'
  return path[1] === 'path' ? 'keyPath' : 'secret'
}

function endpointOf(form: ConnectionForm, existing?: Endpoint): unknown {
  const sudo = form.sudoPassword === '' ? {} : { sudoPassword: form.sudoPassword }
  if (form.kind === 'local') return { kind: 'local', socket: form.localSocket, ...sudo }
  if (form.kind === 'tls') {
    const { tlsHost: host, tlsPort, ca, cert, certKey: key } = form
    return { kind: 'tls', host, port: portOf(tlsPort), ca, cert, key }
  }
  const previous = existing?.kind === 'ssh' ? existing : null
  return {
    kind: 'ssh',
    ...hopOf(form.target, previous === null ? [] : [previous]),
    jump: form.jump.map((hop) => hopOf(hop, previous?.jump ?? [])),
    socket: form.remoteSocket,
    ...sudo,
  }
}

interface PinnedHop {
  readonly host: string
  readonly port: number
  readonly hostKey?: string | null | undefined
}

function hopOf(hop: HopForm, previous: readonly PinnedHop[]): Readonly<Record<string, unknown>> {
  const port = portOf(hop.port)
  const pinned = previous.find((each) => each.host === hop.host.trim() && each.port === port)?.hostKey
  return {
    host: hop.host,
    port,
    user: hop.user,
    auth: authOf(hop),
    ...(pinned && hop.hostKey !== '' && { hostKey: hop.hostKey ?? pinned }),
  }
}

function authOf(hop: HopForm): unknown {
  const secret = hop.secret === '' ? null : hop.secret
  switch (hop.auth) {
    case 'key':
      return { kind: 'key', path: hop.keyPath, passphrase: secret }
    case 'password':
      return { kind: 'password', password: secret }
    case 'auto':
    case 'agent':
    case 'interactive':
      return { kind: hop.auth }
  }
  return assertNever(hop.auth)
}

/** Parses a port number strictly. Returns NaN for input such as `22x`, `1e3` or an empty string. */
const portOf = (text: string): number => (/^\d+$/.test(text.trim()) ? Number(text.trim()) : Number.NaN)

function hopForm({ host, port, user, auth, hostKey }: SshHop, hasSecret: boolean): HopForm {
  const login = {
    host,
    port: String(port),
    user,
    auth: auth.kind,
    keyPath: auth.kind === 'key' ? auth.path : '',
  }
  return { ...emptyHop(), ...login, ...(hasSecret && { savedFor: login }), ...(hostKey && { hostKey }) }
}
