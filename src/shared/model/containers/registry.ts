// Registry credentials. The password or token never leaves the main process.
import { z } from 'zod'

const dockerHubHosts: ReadonlySet<string> = new Set([
  'docker.io',
  'index.docker.io',
  'registry-1.docker.io',
  'registry.hub.docker.com',
  'hub.docker.com',
  'www.docker.com',
])

/**
 * Returns a registry address as it is written in image names. For example, `https://index.docker.io/v1/`
 * becomes `docker.io`.
 */
export function normalizeRegistry(address: string): string {
  const host = address
    .trim()
    .replace(/^https?:\/\//i, '')
    .replace(/\/.*$/, '')
    .toLowerCase()
  return dockerHubHosts.has(host) ? 'docker.io' : host
}

/** A host with an optional port. A pasted scheme or path is stripped. */
export const registryServer = z
  .string()
  .transform(normalizeRegistry)
  .pipe(
    z
      .string()
      .min(1, 'Enter the registry’s address.')
      .max(255)
      .regex(
        /^(?:\[[0-9a-f:]+\]|[a-z0-9._-]+)(?::\d{1,5})?$/,
        'Enter a registry address, such as registry.example.com:5000.',
      ),
  )

/** Stored as one encrypted string. A registry may issue an identity token that replaces the password. */
export const registrySecret = z.union([
  z.object({ password: z.string() }),
  z.object({ identitytoken: z.string() }),
])
export type RegistrySecret = z.infer<typeof registrySecret>

export const registryLogin = z.object({
  /**
   * The registry, such as `docker.io`. If a global credential helper cannot list its registries, it gets a
   * single entry with an empty `server`.
   */
  server: z.string(),
  /** Empty if only the credential helper knows the username. */
  username: z.string(),
  /**
   * Where the credentials are stored: in Swarmdeck, in Docker's config.json, or in a credential helper that
   * config.json names.
   */
  source: z.enum(['saved', 'dockerConfig', 'helper']),
  /** The name of the credential helper, or the path of config.json. */
  from: z.string(),
  /**
   * How the password is stored:
   * - `saved`: encrypted in the data folder.
   * - `session`: in memory until Swarmdeck exits.
   * - `missing`: it was saved, but can no longer be decrypted.
   */
  kept: z.enum(['saved', 'session', 'missing']).nullable(),
  /** True if other credentials for the same registry take precedence. */
  shadowed: z.boolean(),
  /** Why the credential helper failed, as a sentence fragment. Null if there was no failure. */
  trouble: z.string().nullable(),
  addedAt: z.string().nullable(),
})
export type RegistryLogin = z.infer<typeof registryLogin>
