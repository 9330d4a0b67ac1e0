// Access to one server's shell and Docker engine. Node connections, setup and backups are built on this.
import type { Duplex } from 'node:stream'
import type { TerminalSize } from '#shared/model/containers/terminal.ts'
import type { Endpoint, SshAuth } from '#shared/model/connection.ts'
import type { Engine } from '../docker/engine.ts'
import type { Attempt, PromptUser } from '../dockerEndpoints/transportDeps.ts'
import type { HostKey } from '../ssh/hostKeys.ts'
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
   * Runs the script as root, through sudo unless the user is already root. If sudo prompts, it receives the
   * saved password. If sudo fails, the call throws AppError `host.rootNeeded`. In that error,
   * `details.sudo` is `missing` if a password is required, and `refused` if the password is wrong.
   */
  readonly asRoot?: boolean
  /** The script's stdin, empty by default. A string over 256 KiB is treated as a stream. */
  readonly input?: AsyncIterable<Uint8Array> | string
  /**
   * Marks a long-running script, such as the script that collects metrics. It does not count toward the limit
   * on concurrent scripts, so it never blocks other scripts. An SSH host runs one such script at a time.
   */
  readonly longRunning?: boolean
  readonly onOutput?: (text: string, from: 'stdout' | 'stderr') => void
}

/**
 * Runs POSIX sh scripts on a host, regardless of the user's login shell.
 * - Scripts run with LC_ALL=C and with the sbin directories in PATH. A script may contain any text.
 * - The script and its input do not appear in the process list, but the arguments that it passes to other
 *   programs do.
 * - Over SSH, at most 5 scripts run on a host at a time. Further scripts are queued.
 *
 * If the signal aborts or the connection drops, the script and all its child processes receive SIGTERM. Use
 * `trap` to clean up, and `setsid` for processes that must survive.
 *
 * A script with streamed input is an exception: it may keep running until it next writes output. It cannot
 * tell a dropped connection from the end of its input, so it should verify the input's length or checksum.
 */
export interface Shell {
  /**
   * Runs a script to completion. A nonzero exit code is returned, not thrown.
   * @throws AppError `link.lost`, `host.rootNeeded` or `host.noShell` (the user cannot run
   * commands). If the signal aborts, its reason is thrown.
   */
  run(script: string, options: ShellOptions): Promise<ShellResult>
  /** Returns stdout. On a nonzero exit code, throws AppError `host.commandFailed` with the tail of stderr. */
  runOrThrow(script: string, options: ShellOptions): Promise<string>
  /** Streams stdout with backpressure. Throws AppError `host.commandFailed` at the end if the exit code is nonzero. */
  bytes(script: string, options: ShellOptions): AsyncIterable<Uint8Array>
}

/** A process with a TTY on a host. */
export interface HostTerminal {
  /** Write keyboard input to this stream and read terminal output from it. */
  readonly stream: Duplex
  /** Null if resizing requires a separate `stty` command. */
  readonly setSize: ((size: TerminalSize) => void) | null
  /**
   * The exit code, or null if killed by a signal. Rejects with the error code `link.lost` if the connection
   * drops first.
   */
  readonly ended: Promise<number | null>
  /** Sends a hangup, like closing a terminal window. */
  readonly close: () => void
}

/**
 * Manages the connection to one server. The connection opens on first use and reopens after a failure. An
 * SSH connection closes after 15 idle minutes. A stored engine can therefore go stale, so call `engine()`
 * again instead of keeping its result.
 */
export interface Host {
  /** For display, for example `root@10.20.0.12`. */
  readonly address: string
  readonly overSsh?: true
  /** Whether the SSH login uses only a key, without a password or prompts. */
  readonly usesKey?: boolean
  /**
   * Returns a shell that works without Docker and stays valid after a reconnect.
   * Throws AppError `ssh.*` if the connection fails. TLS and demo hosts have no shell and throw
   * `host.noShell`.
   */
  shell(signal: AbortSignal): Promise<Shell>
  /**
   * Returns a shell that can reach the Docker socket, for clients such as Compose. Unlike `shell`, this also
   * works if Docker runs in a VM. If this method is absent, use `shell`.
   */
  clientShell?(signal: AbortSignal): Promise<Shell>
  /** Throws AppError `ssh.*` if the server cannot be reached, or `docker.*` if Docker is unavailable. */
  engine(signal: AbortSignal): Promise<Engine>
  /**
   * Accepts connections on 127.0.0.1:`port` of the host until the returned function is called.
   * Throws AppError `ssh.forwardRefused` if the port is in use or the host does not allow
   * reverse forwarding. Other SSH errors are passed on.
   */
  listen?(port: number, onConnection: (socket: Duplex) => void, signal: AbortSignal): Promise<() => void>
  /**
   * Simulates operations that need a shell on a real host. Only demo hosts have this function.
   * - `counters` returns the data from /proc and cgroups.
   * - `mounts` returns the lines of /proc/self/mountinfo.
   * - `past` returns the swarm's recorded metrics.
   * - `network` returns the connections between nodes that a firewall blocks.
   * - `openPort` unblocks the connections to this host.
   * - `firewall` reads or changes the addresses that may reach the swarm ports.
   */
  readonly simulated?: (
    what: 'counters' | 'mounts' | 'past' | 'network' | 'openPort' | 'firewall' | `firewall?command=${string}`,
    signal: AbortSignal,
  ) => Promise<unknown>
  /**
   * Runs /bin/sh with a TTY as the login user. Arguments must not contain a single quote, a newline or a `!`.
   * Throws AppError `terminal.tooMany` if too many terminals are open (SSH hosts allow at most
   * 3). Also throws AppError `ssh.*` or `host.noShell`.
   */
  terminal?(argv: readonly string[], size: TerminalSize, signal: AbortSignal): Promise<HostTerminal>
  /**
   * Opens a TCP connection from the host, for example to one of its containers. Absent if unsupported.
   * Throws AppError `port.closed` if nothing is listening on the port. SSH errors are passed
   * on.
   */
  connect?(address: string, port: number, signal: AbortSignal): Promise<Duplex>
  /**
   * Tests `auth` by opening a new SSH connection as the same user and running a command. No other
   * authentication method is tried. Only SSH hosts have this method.
   * Throws AppError `ssh.*` if the login fails, or `host.noShell` if the user cannot run
   * commands.
   */
  testLogin?(auth: SshAuth, signal: AbortSignal): Promise<void>
  /** Returns the server's key, as verified for the current connection. Only SSH hosts have this method. */
  hostKey?(signal: AbortSignal): Promise<HostKey>
  /** Reports the progress of SSH logins, such as a wait for the agent. Returns an unsubscribe function. */
  onLoginStep?(listener: Attempt['onStep']): () => void
  /** Ends the pause after failed SSH connections. Call it only at the user's request. */
  retryNow?(): void
  /** Lets the next script try sudo again after a refusal. Call it only at the user's request. */
  forgetSudoRefusal?(): void
  /** Makes the next host with these credentials log in again, for example after a group change. */
  forgetLogin?(): void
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
