// Separates passwords and passphrases from the endpoint that they belong to.
import { assertNever } from '../../../shared/errors.ts'
import { sudoHop, type Endpoint, type SshAuth, type SshHop } from '../../../shared/model/connection.ts'

/** Passwords and passphrases by hop: index 0 is the target itself, 1… the jump hosts in order. */
export interface EndpointSecrets {
  readonly hops: ReadonlyArray<string | null>
  /** The sudo password on the target, if it differs from the login password. */
  readonly sudo?: string | null
}

export interface SplitEndpoint {
  /** All passwords and passphrases are null, so this is safe to save and to send to the renderer. */
  readonly endpoint: Endpoint
  /** Indexed by hop, with null for a hop without a secret. Empty for non-SSH endpoints. */
  readonly hops: ReadonlyArray<string | null>
  readonly sudo: string | null
}

/** Separates an endpoint from the secrets inside it. An empty secret counts as none. */
export function splitEndpoint(given: Endpoint): SplitEndpoint {
  if (given.kind !== 'ssh' && given.kind !== 'local') return { endpoint: given, hops: [], sudo: null }
  const { sudoPassword, ...bare } = given
  const sudo = sudoPassword ? sudoPassword : null
  if (bare.kind === 'local') return { endpoint: bare, hops: [], sudo }
  return {
    endpoint: {
      ...bare,
      auth: withoutSecret(bare.auth),
      jump: bare.jump.map((hop) => ({ ...hop, auth: withoutSecret(hop.auth) })),
    },
    hops: hopsOf(given).map((hop) => secretOf(hop.auth)),
    sudo,
  }
}

/** The target followed by the jump hosts. Secrets use the same indexes. */
export function hopsOf(given: Endpoint): readonly SshHop[] {
  return given.kind === 'ssh' ? [given, ...given.jump] : []
}

/** A saved secret may be reused only for the same host, port, user and authentication method. */
export function keepsSecret(before: SshHop | undefined, after: SshHop): boolean {
  return (
    before !== undefined &&
    before.host === after.host &&
    before.port === after.port &&
    before.user === after.user &&
    before.auth.kind === after.auth.kind &&
    (before.auth.kind !== 'key' || after.auth.kind !== 'key' || before.auth.path === after.auth.path)
  )
}

/**
 * Returns the hops whose secrets were saved for `before` and must not be sent to `after`. The sudo password (`sudoHop`)
 * belongs to the target's user.
 */
export function strangersOn(after: Endpoint, before: Endpoint): number[] {
  const now = hopsOf(after)
  const strangers = [...hopsOf(before).entries()].flatMap(([hop, old]) => {
    const same = now[hop]
    return same !== undefined && keepsSecret(old, same) ? [] : [hop]
  })
  return before.kind === after.kind && !strangers.includes(0) ? strangers : [sudoHop, ...strangers]
}

function secretOf(auth: SshAuth): string | null {
  switch (auth.kind) {
    case 'password':
      return auth.password ? auth.password : null
    case 'key':
      return auth.passphrase ? auth.passphrase : null
    case 'auto':
    case 'agent':
    case 'interactive':
      return null
    default:
      return assertNever(auth)
  }
}

function withoutSecret(auth: SshAuth): SshAuth {
  switch (auth.kind) {
    case 'password':
      return { kind: 'password', password: null }
    case 'key':
      return { kind: 'key', path: auth.path, passphrase: null }
    case 'auto':
    case 'agent':
    case 'interactive':
      return auth
    default:
      return assertNever(auth)
  }
}
