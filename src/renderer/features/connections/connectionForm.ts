// The address form: what the user typed, what it means as a connection, and which field is wrong. Pure.
import { assertNever } from '../../../shared/errors.ts'
import { parseAddress, parseTarget, type ParsedHop } from '../../../shared/network/sshAddress.ts'
import {
  connectionDraft,
  type Connection,
  type ConnectionDraft,
  type Endpoint,
} from '../../../shared/model/connection.ts'
import type { FieldErrors } from '../../ui/form/validation.ts'

export type AuthKind = 'auto' | 'agent' | 'key' | 'password' | 'interactive'

/** One machine on the way, as typed. */
export interface HopForm {
  readonly host: string
  readonly port: string
  readonly user: string
  readonly auth: AuthKind
  readonly keyPath: string
  /** The password, or the passphrase of the key; empty keeps what is saved. */
  readonly secret: string
  /** Only for the form's list. */
  readonly key: string
}

export interface ConnectionForm {
  readonly name: string
  readonly readOnly: boolean
  readonly kind: 'ssh' | 'local' | 'tls'
  readonly target: HopForm
  readonly jump: readonly HopForm[]
  /** Where it is not the login's own; empty keeps what is saved. */
  readonly sudoPassword: string
  /** The engine's socket on the far machine. */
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

/** A hop, and the jump hosts that lead to it. */
interface SpreadHop {
  readonly hop: HopForm
  readonly jump: readonly HopForm[]
}

/** Puts what the host field holds besides the host where it belongs: `root@10.0.0.1:2222`, or a whole ssh command. */
export function spreadHop(hop: HopForm): SpreadHop {
  const read = /[@:\s]/.test(hop.host.trim()) ? parseAddress(hop.host) : null
  if (read === null || typeof read === 'string') return { hop, jump: [] }
  const { host, user, port, keyPath } = read
  // An IPv6 address is only that.
  if (host === hop.host && user === null && port === null && keyPath === null) return { hop, jump: [] }
  const key = read.keyPath === null ? {} : ({ auth: 'key', keyPath: read.keyPath, secret: '' } as const)
  return { hop: { ...hop, ...addressOf(read, hop), ...key }, jump: read.jump.map(jumpOf) }
}

const jumpOf = (hop: ParsedHop): HopForm => {
  const empty = emptyHop()
  return { ...empty, ...addressOf(hop, empty) }
}

const addressOf = (
  { host, user, port }: ParsedHop,
  before: HopForm,
): Pick<HopForm, 'host' | 'user' | 'port'> => ({
  host,
  user: user ?? before.user,
  port: port === null ? before.port : String(port),
})

/** Logs in with this key at one machine on the way (0 the target, 1… the jump hosts); null where the form does not name it. */
export function withKey(
  form: ConnectionForm,
  hop: number,
  keyPath: string,
): { readonly form: ConnectionForm; readonly field: string } | null {
  const set = (each: HopForm): HopForm => ({ ...each, auth: 'key', keyPath, secret: '' })
  if (form.kind !== 'ssh' || hop > form.jump.length) return null
  if (hop === 0) return { form: { ...form, target: set(form.target) }, field: 'target.keyPath' }
  const jump = form.jump.map((each, at) => (at === hop - 1 ? set(each) : each))
  return { form: { ...form, jump }, field: `jump.${hop - 1}.keyPath` }
}

/** The same for an engine on TCP: `10.0.0.1:2376`, or `tcp://…` as in DOCKER_HOST. */
export function spreadTls({ tlsHost, tlsPort }: ConnectionForm): Pick<ConnectionForm, 'tlsHost' | 'tlsPort'> {
  const read = parseTarget(tlsHost.trim().replace(/^(?:tcp|https):\/\//i, ''))
  if (typeof read === 'string' || read.user !== null) return { tlsHost, tlsPort }
  return { tlsHost: read.host, tlsPort: read.port === null ? tlsPort : String(read.port) }
}

/** The form as it reads once the user has left its fields. */
export function spreadForm(form: ConnectionForm): ConnectionForm {
  if (form.kind === 'tls') return { ...form, ...spreadTls(form) }
  if (form.kind !== 'ssh') return form
  const target = spreadHop(form.target)
  const jump = form.jump.map(spreadHop).flatMap((each) => [...each.jump, each.hop])
  return { ...form, target: target.hop, jump: [...jump, ...target.jump] }
}

/** A saved connection or a found place in the form, to be changed. Secrets never come back: their fields are empty. */
export function formOf(saved: Pick<Connection, 'name' | 'readOnly' | 'endpoint'>): ConnectionForm {
  const base: ConnectionForm = { ...emptyForm(), name: saved.name, readOnly: saved.readOnly }
  const { endpoint } = saved
  switch (endpoint.kind) {
    case 'ssh':
      return {
        ...base,
        kind: 'ssh',
        target: hopForm(endpoint),
        jump: endpoint.jump.map(hopForm),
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
 * The connection that the form describes, or the errors by field. `kept` is the endpoint being changed: pinned host keys
 * of hops that stay the same machine are carried over.
 */
export function readForm(
  typed: ConnectionForm,
  kept?: Endpoint,
): { readonly draft: ConnectionDraft } | { readonly errors: FieldErrors } {
  const form = spreadForm(typed)
  const name = form.name.trim() === '' ? suggestedName(form) : form.name
  const parsed = connectionDraft.safeParse({
    name,
    readOnly: form.readOnly,
    endpoint: endpointOf(form, kept),
  })
  if (parsed.success) return { draft: parsed.data }
  const errors: Record<string, string> = {}
  for (const issue of parsed.error.issues)
    errors[fieldOf(form.kind, issue.path.map(String))] ??= issue.message
  return { errors }
}

/** Where an error that main names (`endpoint.jump.0.host`) stands in the form. */
export function fieldOf(kind: ConnectionForm['kind'], path: readonly string[]): string {
  const [root, ...rest] = path
  if (root !== 'endpoint') return root ?? 'name'
  if (kind === 'local') return 'localSocket'
  if (kind === 'tls') return tlsFields[rest[0] ?? ''] ?? 'tlsHost'
  if (rest[0] === 'socket') return 'remoteSocket'
  if (rest[0] === 'jump') return rest[1] === undefined ? 'jump' : `jump.${rest[1]}.${hopField(rest.slice(2))}`
  return `target.${hopField(rest)}`
}

/** The name used where none is typed: the host, or what it is. */
export function suggestedName(form: ConnectionForm): string {
  if (form.kind === 'ssh') return form.target.host.trim()
  return form.kind === 'tls' ? form.tlsHost.trim() : 'This machine'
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

function endpointOf(form: ConnectionForm, kept?: Endpoint): unknown {
  const sudo = form.sudoPassword === '' ? {} : { sudoPassword: form.sudoPassword }
  if (form.kind === 'local') return { kind: 'local', socket: form.localSocket, ...sudo }
  if (form.kind === 'tls') {
    const { tlsHost: host, tlsPort, ca, cert, certKey: key } = form
    return { kind: 'tls', host, port: portOf(tlsPort), ca, cert, key }
  }
  const before = kept?.kind === 'ssh' ? kept : null
  return {
    kind: 'ssh',
    ...hopOf(form.target, before === null ? [] : [before]),
    jump: form.jump.map((hop) => hopOf(hop, before?.jump ?? [])),
    socket: form.remoteSocket,
    ...sudo,
  }
}

interface PinnedHop {
  readonly host: string
  readonly port: number
  readonly hostKey?: string | null | undefined
}

function hopOf(hop: HopForm, before: readonly PinnedHop[]): Readonly<Record<string, unknown>> {
  const port = portOf(hop.port)
  const pinned = before.find((each) => each.host === hop.host.trim() && each.port === port)?.hostKey
  return {
    host: hop.host,
    port,
    user: hop.user,
    auth: authOf(hop),
    ...(pinned === undefined || pinned === null ? {} : { hostKey: pinned }),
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

/** Digits only: `22x`, `1e3` and the empty field are no port. */
const portOf = (text: string): number => (/^\d+$/.test(text.trim()) ? Number(text.trim()) : Number.NaN)

function hopForm(hop: {
  readonly host: string
  readonly port: number
  readonly user: string
  readonly auth: { readonly kind: AuthKind; readonly path?: string }
}): HopForm {
  return {
    ...emptyHop(),
    host: hop.host,
    port: String(hop.port),
    user: hop.user,
    auth: hop.auth.kind,
    keyPath: hop.auth.path ?? '',
  }
}
