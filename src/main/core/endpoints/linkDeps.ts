// What a link to an engine needs from its surroundings, and the secrets it is given.
import type { AppDeps, Log } from '../deps.ts'

/** The machine and program a link runs on; `env` is that of the process, read for SSH_AUTH_SOCK and the like. */
export interface LinkDeps {
  readonly homeDir: string
  readonly env: Readonly<Record<string, string | undefined>>
  readonly platform: NodeJS.Platform
  /** Holds the app's own known_hosts. */
  readonly dataDir: string
  readonly log: Log
  /** Fingerprints that saved connections are pinned to for this host and port; left out: none. */
  readonly pinnedElsewhere?: (host: string, port: number) => readonly string[]
  /** Default: always online. */
  readonly isOnline?: () => boolean
  /** Subscribes to the computer waking up or coming back online. Returns a function that unsubscribes. */
  readonly onResume?: (listener: () => void) => () => void
  /** Starts the simulated swarm on a private socket. */
  readonly startDemo: NonNullable<AppDeps['startDemo']>
}

/** A question of the server (keyboard-interactive) that the user answers. */
export interface Question {
  readonly host: string
  readonly title: string
  readonly prompts: ReadonlyArray<{ readonly text: string; readonly echo: boolean }>
}

/** Answers in the order of the prompts; null gives up. */
export type Ask = (question: Question) => Promise<readonly string[] | null>

/** What accompanies one attempt to open a link. */
export interface Attempt {
  readonly signal: AbortSignal
  /** Says in words what is being tried. */
  readonly onStep: (step: string) => void
  /** Absent where nobody can answer (a test of a connection). */
  readonly ask: Ask | null
  /** How long one TCP connection may take, in milliseconds. */
  readonly tcpTimeoutMs: number
  /** For what this machine does by itself: its time does not count. */
  readonly unhurried: <T>(work: () => Promise<T>) => Promise<T>
}
