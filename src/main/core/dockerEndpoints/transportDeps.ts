import type { AppDeps, Log } from '../deps.ts'

/**
 * Dependencies for opening connections. `env` holds environment variables such as SSH_AUTH_SOCK. Do not copy
 * this object: a copy would get its own SSH connections and connection budget.
 */
export interface TransportDeps {
  readonly homeDir: string
  readonly env: Readonly<Record<string, string | undefined>>
  readonly platform: NodeJS.Platform
  /** Contains Swarmdeck's known_hosts file. */
  readonly dataDir: string
  readonly log: Log
  readonly isOneShot?: AppDeps['isOneShot']
  /**
   * Returns the host key fingerprints that other saved connections trust for this host and port. Default:
   * none.
   */
  readonly savedFingerprints?: (host: string, port: number) => readonly string[]
  /** If omitted, this computer is assumed to be online. */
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

/** Why a connection attempt takes longer: the SSH agent, the connection budget or a slow server. */
export type WaitReason = 'agent' | 'limit' | 'server'

/** The context of one connection attempt. */
export interface Attempt {
  readonly signal: AbortSignal
  /** Reports progress text. */
  readonly onStep: (step: string, wait?: WaitReason) => void
  /** Null if the user cannot be prompted, as in a connection test. */
  readonly ask: PromptUser | null
  /** A test logs in again, because an open session does not prove that the credentials still work. */
  readonly isTest: boolean
  /** The timeout for establishing each TCP connection. */
  readonly tcpTimeoutMs: number
  /** Extends the timeout to 30 s for a server that has responded. Reports `step` if the server is slow. */
  readonly allowSlowServer: (step: string) => void
  /** Starts an attempt that has its own timeout and may outlive this attempt. */
  readonly runSeparately: <T>(
    firstStep: string,
    options: Pick<Attempt, 'signal' | 'onStep' | 'ask'>,
    work: (attempt: Attempt) => Promise<T>,
  ) => Promise<T>
  /** Runs local work that should not count toward the attempt timeout. */
  readonly withTimeoutPaused: <T>(work: () => Promise<T>) => Promise<T>
}
