/** As engines take it. */
export interface Login {
  readonly username?: string
  readonly password?: string
  readonly identitytoken?: string
  readonly registrytoken?: string
  readonly serveraddress: string
}

/** The value of X-Registry-Auth for an image's registry, or null where this machine has no login there. */
export type RegistryLogins = (image: string) => Promise<string | null>
