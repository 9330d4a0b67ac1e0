/** Dependencies for opening connections. `env` is the process environment, used for SSH_AUTH_SOCK and others. */
import type { AppDeps, Log } from '../deps.ts'

export interface TransportDeps {
  readonly homeDir: string
  readonly env: Readonly<Record<string, string | undefined>>
  readonly platform: NodeJS.Platform
  /** Contains Swarmdeck's known_hosts file. */
  readonly dataDir: string
  readonly log: Log
  /** Returns the fingerprints that saved connections have pinned for this host and port. Default: none. */
  readonly pinnedElsewhere?: (host: string, port: number) => readonly string[]
  /** Default: always online. */
  readonly isOnline?: () => boolean
  /** Subscribes to the computer waking up or coming back online. Returns a function that unsubscribes. */
  readonly onResume?: (listener: () => void) => () => void
  /** Starts the simulated swarm on a private socket. */
  readonly startDemo: NonNullable<AppDeps['startDemo']>
}

/** A keyboard-interactive prompt from an SSH server. */
export interface AuthPrompt {
  readonly host: string
  readonly title: string
  readonly prompts: ReadonlyArray<{ readonly text: string; readonly echo: boolean }>
}

/** Resolves to the answers in prompt order, or null if the user cancels. */
export type PromptUser = (question: AuthPrompt) => Promise<readonly string[] | null>

/** The context of one connection attempt. */
export interface Attempt {
  readonly signal: AbortSignal
  /** Reports progress text. */
  readonly onStep: (step: string) => void
  /** Null if the user cannot be prompted, as in a connection test. */
  readonly ask: PromptUser | null
  /** The timeout for establishing each TCP connection. */
  readonly tcpTimeoutMs: number
  /** Runs local work that should not count toward the attempt timeout. */
  readonly withTimeoutPaused: <T>(work: () => Promise<T>) => Promise<T>
}
