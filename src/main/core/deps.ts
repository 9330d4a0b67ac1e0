// What the application needs from whoever hosts it. The desktop shell and the browser host each fill this in.

/** Seals secrets so that only this OS account can open them. Where nothing does, `persistent` is false. */
export interface SecretStore {
  readonly persistent: boolean
  /** Why secrets are not kept, for the user; null where they are. */
  readonly reason: string | null
  /** With what it seals: each program keeps what only the other can open. Default: `keychain`. */
  readonly sealer?: 'keychain' | 'keyFile'
  seal(secret: string): Promise<Uint8Array>
  open(sealed: Uint8Array): Promise<string>
  /** Whether this was sealed with a key that anybody can know. Absent where none such was ever used. */
  isWeak?(sealed: Uint8Array): boolean
}

/** One line of the program's log: facts only, never a key, passphrase, password or token. */
export type Log = (
  level: 'debug' | 'info' | 'warn' | 'error',
  message: string,
  facts?: Readonly<Record<string, unknown>>,
) => void

/** How long a host must let `App.close` wait for canceled work to clean up. */
export const SHUTDOWN_TIMEOUT_MS = 60_000

export interface AppDeps {
  readonly host: 'desktop' | 'browser'
  readonly version: string
  /** The only folder the app writes to (but for the user's known_hosts, on request). */
  readonly dataDir: string
  /** Where ~/.ssh and ~/.docker are. */
  readonly homeDir: string
  readonly env: Readonly<Record<string, string | undefined>>
  readonly platform: NodeJS.Platform
  /** The OS login, for the audit log. */
  readonly user: string
  readonly secrets: SecretStore
  /** Takes the place of `secrets` as soon as the keychain answers. */
  readonly lateSecrets?: Promise<SecretStore>
  readonly log: Log
  /** For webhooks and registries: through the proxy that this system is set to. Default: Node's own. */
  readonly fetch?: typeof fetch
  /** False while this computer has no network connection. Default: always online. */
  readonly isOnline?: () => boolean
  /** Asks the user outside of the page, which could be deceived. Absent where there is nothing but the page. */
  readonly confirm?: (question: string, detail: string, yes: string) => Promise<boolean>
  /** Starts the simulated swarm on a private socket. Default: in this very process. */
  readonly startDemo?: (size: {
    nodes: number
    services: number
  }) => Promise<{ socketPath: string; close(): Promise<void> }>
  /** Whether it also works while nobody looks: figures of saved clusters are recorded. Default: no. */
  readonly worksInBackground?: boolean
  /** The pause between background checks of mounted shares. Default: 30 seconds. */
  readonly shareCheckIntervalMs?: number
}
