// Separates passwords and passphrases from the endpoint that they belong to.
import { assertNever } from '#shared/errors.ts'
import { SUDO_HOP, withSecret, type Endpoint, type SshAuth, type SshHop } from '#shared/model/connection.ts'

/** The password or passphrase for each SSH hop. Index 0 is the target host, followed by the jump hosts in order. */
export interface EndpointSecrets {
  readonly hops: ReadonlyArray<string | null>
  /** The sudo password on the target, if it differs from the login password. */
  readonly sudo?: string | null
}

export interface EndpointWithSecrets {
  readonly endpoint: Endpoint
  readonly secrets: EndpointSecrets
}

export interface SplitEndpoint {
  /** All passwords and passphrases are null, so this is safe to save and to send to the renderer. */
  readonly endpoint: Endpoint
  /**
   * The secret of each SSH hop, in hop order. Null for a hop without a secret. Empty for non-SSH endpoints.
   */
  readonly hops: ReadonlyArray<string | null>
  readonly sudo: string | null
}

/** Extracts the passwords and passphrases from an endpoint. An empty string is treated as no secret. */
export function splitEndpoint(input: Endpoint): SplitEndpoint {
  if (input.kind !== 'ssh' && input.kind !== 'local') return { endpoint: input, hops: [], sudo: null }
  const { sudoPassword, ...bare } = input
  const sudo = sudoPassword ? sudoPassword : null
  if (bare.kind === 'local') return { endpoint: bare, hops: [], sudo }
  return {
    endpoint: {
      ...bare,
      auth: withSecret(bare.auth, null),
      jump: bare.jump.map((hop) => ({ ...hop, auth: withSecret(hop.auth, null) })),
    },
    hops: hopsOf(input).map((hop) => secretOf(hop.auth)),
    sudo,
  }
}

/** The target followed by the jump hosts. Secrets use the same indexes. */
export function hopsOf(input: Endpoint): readonly SshHop[] {
  return input.kind === 'ssh' ? [input, ...input.jump] : []
}

/** A saved secret may be reused only for the same host, port, user and authentication method. */
export function canReuseSecret(before: SshHop | undefined, after: SshHop): boolean {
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
 * Finds the saved secrets that must not be reused after an endpoint is edited, and returns their hop indexes.
 * If the target host's secret is stale, the sudo password (`SUDO_HOP`) is stale too.
 */
export function findStaleSecretHops(after: Endpoint, before: Endpoint): number[] {
  const newHops = hopsOf(after)
  const stale = [...hopsOf(before).entries()].flatMap(([hop, old]) => {
    const current = newHops[hop]
    return current !== undefined && canReuseSecret(old, current) ? [] : [hop]
  })
  return before.kind === after.kind && !stale.includes(0) ? stale : [SUDO_HOP, ...stale]
}

/** Fills in each omitted secret with the saved secret for the same SSH account, if there is one. */
export function fillMissingSecrets(
  endpoint: Endpoint,
  enteredSecrets: EndpointSecrets,
  savedRoutes: readonly EndpointWithSecrets[],
): EndpointSecrets {
  const known = savedRoutes.flatMap((route) =>
    hopsOf(route.endpoint).map((hop, index) => ({ hop, secret: route.secrets.hops[index] ?? null })),
  )
  const sameAccountRoutes = savedRoutes.filter(
    (route) => !findStaleSecretHops(endpoint, route.endpoint).includes(SUDO_HOP),
  )
  return {
    hops: hopsOf(endpoint).map(
      (targetHop, index) =>
        enteredSecrets.hops[index] ??
        known.find(({ hop, secret }) => secret !== null && canReuseSecret(hop, targetHop))?.secret ??
        null,
    ),
    sudo: enteredSecrets.sudo ?? sameAccountRoutes.find(({ secrets }) => secrets.sudo)?.secrets.sudo ?? null,
  }
}

export const listSavedHops = ({ hops, sudo }: EndpointSecrets): number[] => [
  ...(sudo ? [SUDO_HOP] : []),
  ...hops.flatMap((secret, hop) => (secret === null ? [] : hop)),
]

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
