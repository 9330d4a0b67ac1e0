/** Docker's AuthConfig format. */
export interface RegistryAuthConfig {
  readonly username?: string
  readonly password?: string
  readonly identitytoken?: string
  readonly registrytoken?: string
  readonly serveraddress: string
}

/**
 * Returns the X-Registry-Auth value for an image's registry. Returns null if this computer has no credentials
 * for that registry.
 */
export type RegistryAuthProvider = (image: string) => Promise<string | null>
