// Access to one server's shell and Docker engine. Node connections, setup and backups are built on this.
import type { Duplex } from 'node:stream'
import type { TerminalSize } from '../../../shared/model/terminal.ts'
import type { Endpoint, SshAuth } from '../../../shared/model/connection.ts'
import type { Engine } from '../docker/engine.ts'
import type { PromptUser } from '../endpoints/transportDeps.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'

export interface ShellResult {
  /** Null if the script was killed by a signal. */
  readonly code: number | null
  /** stdout and stderr are each truncated at 1 MiB. */
  readonly stdout: string
  readonly stderr: string
}

export interface ShellOptions {
  readonly signal: AbortSignal
  /**
   * Runs as root, through sudo unless the user is already root. A known password is passed to sudo if it prompts.
   * Throws `host.rootNeeded` if sudo fails. `details.sudo` is `missing` if a password is required and `refused` if
   * the password is wrong.
   */
  readonly asRoot?: boolean
  /** The script's stdin, empty by default. A string over 256 KiB is treated as a stream. */
  readonly input?: AsyncIterable<Uint8Array> | string
  /**
   * Marks a long-running script, such as the metrics reader. Each host reserves a separate slot for one such
   * script, so that it never blocks other scripts.
   */
  readonly longRunning?: boolean
  readonly onOutput?: (text: string, from: 'stdout' | 'stderr') => void
}

/**
 * Runs POSIX sh scripts on a host, regardless of the user's login shell. Scripts run with LC_ALL=C and with
 * the sbin directories in PATH. A script may contain any text.
 * The script and its input do not appear in the process list. Arguments that the script passes to other
 * programs do appear there.
 * At most 5 scripts run on a host at a time. Further scripts are queued.
 *
 * If the signal aborts or the connection drops, the script and all its child processes receive SIGTERM. Use
 * `trap` to clean up and `setsid` for processes that must survive. A script with streamed input is an exception:
 * it may run until its next write. To such a script, a dropped connection looks like the end of its input, so the
 * script should verify the input's length or checksum.
 */
export interface Shell {
  /**
   * Runs a script to completion. A nonzero exit code is returned, not thrown.
   * Errors: `link.lost`, `host.rootNeeded`, `host.noShell` if the user cannot run commands, or the signal's reason.
   */
  run(script: string, options: ShellOptions): Promise<ShellResult>
  /** Returns stdout. On a nonzero exit code, throws `host.commandFailed` with the tail of stderr. */
  runOrThrow(script: string, options: ShellOptions): Promise<string>
  /** Streams stdout with backpressure. Throws `host.commandFailed` at the end if the exit code is nonzero. */
  bytes(script: string, options: ShellOptions): AsyncIterable<Uint8Array>
}

/** A process with a TTY on a host. */
export interface HostTerminal {
  /** Write keyboard input to this stream and read terminal output from it. */
  readonly stream: Duplex
  /** Null if resizing requires a separate `stty` command. */
  readonly setSize: ((size: TerminalSize) => void) | null
  /** The exit code, or null if killed by a signal. Rejects with `link.lost` if the connection drops first. */
  readonly ended: Promise<number | null>
  /** Sends a hangup, like closing a terminal window. */
  readonly close: () => void
}

/**
 * Manages the connection to one server. It opens on first use, reopens after a failure and closes after 15 idle
 * minutes. Do not store the engine: call `engine()` again after a pause.
 */
export interface Host {
  /** For display, for example `root@10.20.0.12`. */
  readonly address: string
  readonly overSsh?: true
  /**
   * Returns a shell that works without Docker and stays valid after a reconnect.
   * Errors: `ssh.*`. TLS and demo hosts throw `host.noShell`.
   */
  shell(signal: AbortSignal): Promise<Shell>
  /**
   * Returns a shell that can reach the Docker socket, for clients such as Compose. Unlike `shell`, this also
   * works if Docker runs in a VM. If this method is absent, use `shell`.
   */
  clientShell?(signal: AbortSignal): Promise<Shell>
  /** Errors: `ssh.*`, `docker.*`. */
  engine(signal: AbortSignal): Promise<Engine>
  /**
   * Accepts connections on 127.0.0.1:`port` of the host until the returned function is called.
   * Errors: `ssh.*`; `ssh.forwardRefused` if reverse forwarding is unavailable or disabled, or the port is in use.
   */
  listen?(port: number, onConnection: (socket: Duplex) => void, signal: AbortSignal): Promise<() => void>
  /**
   * Simulates host features. Only demo hosts have this function.
   * - `counters` returns the data from /proc and cgroups.
   * - `past` returns the swarm's recorded metrics.
   * - `network` returns the routes between nodes that a firewall blocks.
   * - `openPort` unblocks the routes to this host.
   * - `firewall` reads or changes the addresses that may reach the swarm ports.
   */
  readonly simulated?: (
    what: 'counters' | 'past' | 'network' | 'openPort' | 'firewall' | `firewall?command=${string}`,
    signal: AbortSignal,
  ) => Promise<unknown>
  /**
   * Runs /bin/sh with a TTY as the login user. Arguments must not contain a single quote, a newline or a `!`.
   * Errors: `ssh.*`, `host.noShell`, `terminal.tooMany` (at most 3 at once over SSH).
   */
  terminal?(argv: readonly string[], size: TerminalSize, signal: AbortSignal): Promise<HostTerminal>
  /**
   * Opens a TCP connection from the host, for example to one of its containers. Absent if unsupported.
   * Errors: `ssh.*`, `port.closed`.
   */
  connect?(address: string, port: number, signal: AbortSignal): Promise<Duplex>
  /**
   * Tests `auth` by opening a new SSH connection as the same user and running a command. No other
   * authentication method is tried. Only SSH hosts have this method.
   * Errors: `ssh.*`, `host.noShell`.
   */
  testLogin?(auth: SshAuth, signal: AbortSignal): Promise<void>
  /**
   * Rejects new work and waits for active terminals, transfers and connections to finish. Then closes the
   * host.
   */
  leave?(): Promise<void>
  /** Closes immediately, interrupting any active work. */
  close(): Promise<void>
}

/**
 * @param getPrompter returns the handler for authentication prompts, if any. Called for each connection
 * attempt.
 */
export type OpenHost = (
  endpoint: Endpoint,
  secrets: EndpointSecrets,
  getPrompter?: () => PromptUser | null,
) => Host
