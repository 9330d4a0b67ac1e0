// The app's platform-specific dependencies. The desktop app and the browser host each provide their own.
import type { Build } from './platform/build.ts'

/** Encrypts secrets so that only this OS account can decrypt them. `persistent` is false if encryption is unavailable. */
export interface SecretStore {
  readonly persistent: boolean
  /** Explains to the user why secrets cannot be saved. Null if `persistent` is true. */
  readonly reason: string | null
  /** Where the encryption key is stored (default: `keychain`). Changing this does not delete existing secrets. */
  readonly sealer?: 'keychain' | 'keyFile'
  seal(secret: string): Promise<Uint8Array>
  open(sealed: Uint8Array): Promise<string>
  /**
   * Whether the value was encrypted with a publicly known key and is therefore not protected. A store that
   * has never used such a key does not need this method.
   */
  isWeak?(sealed: Uint8Array): boolean
}

/** Writes a line to the application log. Never pass a key, passphrase, password or token. */
export type Log = (
  level: 'debug' | 'info' | 'warn' | 'error',
  message: string,
  fields?: Readonly<Record<string, unknown>>,
) => void

/**
 * How long `App.close` waits for canceled work to clean up. The host process must allow this much time
 * before it exits.
 */
export const SHUTDOWN_TIMEOUT_MS = 60_000

export interface AppDeps {
  readonly host: 'desktop' | 'browser'
  readonly version: string
  /** Absent if Swarmdeck runs from its sources. */
  readonly build?: Build | undefined
  /**
   * The folder that the app writes its files to. Outside it, the app changes only known_hosts, at the user's
   * request.
   */
  readonly dataDir: string
  /** The folder that contains .ssh and .docker. */
  readonly homeDir: string
  readonly env: Readonly<Record<string, string | undefined>>
  readonly platform: NodeJS.Platform
  /** The OS user name, for the audit log. */
  readonly user: string
  readonly secrets: SecretStore
  /** Resolves when a slow OS keychain becomes available. The resulting store then replaces `secrets`. */
  readonly lateSecrets?: Promise<SecretStore>
  readonly log: Log
  /** Sends webhook and registry requests through the system proxy. Default: Node's `fetch`. */
  readonly fetch?: typeof fetch
  /** False while this computer has no network connection. Default: always online. */
  readonly isOnline?: () => boolean
  /** Shows a native confirmation dialog, if the host has one. A compromised renderer cannot bypass it. */
  readonly confirm?: (question: string, detail: string, confirmLabel: string) => Promise<boolean>
  /** Starts the simulated swarm on a private socket. By default it runs in this process. */
  readonly startDemo?: (size: {
    nodes: number
    services: number
  }) => Promise<{ socketPath: string; close(): Promise<void> }>
  /** Whether to record metrics for saved clusters that nobody is viewing. Default: false. */
  readonly worksInBackground?: boolean
  /**
   * True if the process runs one CLI command and exits. Another Swarmdeck process may be using the same data
   * folder, so this process does not recover interrupted operations or record activity.
   */
  readonly isOneShot?: boolean
  /** The stack that the command plans or deploys. The health of other stacks is then incomplete. */
  readonly onlyStack?: string | undefined
  /** Whether registry credentials are sent to the cluster. Default: true. */
  readonly sendsRegistryAuth?: boolean
  /** The interval between background checks of mounted network shares. Default: 30 seconds. */
  readonly shareCheckIntervalMs?: number
  /**
   * Enables HTTP checks of the domains that the clusters serve. Tests omit this to avoid contacting real
   * hosts.
   */
  readonly siteChecks?: {
    /** Resolves a hostname to an IP address. Default: this computer's DNS resolver. */
    readonly resolve?: (host: string, family?: 6) => Promise<{ readonly address: string }>
    /** The interval between checks. Default: one minute. */
    readonly intervalMs?: number
  }
}
/** The time for closing streams and connections, after the operations have stopped. */
export const CLOSE_TIMEOUT_MS = 1800
