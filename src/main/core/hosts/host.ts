// One machine: its shell and its engine, over one way. Node links, the set-up and backups all work on this.
import type { Duplex } from 'node:stream'
import type { TerminalSize } from '../../../shared/model/terminal.ts'
import type { Endpoint } from '../../../shared/model/connection.ts'
import type { Engine } from '../docker/engine.ts'
import type { Ask } from '../endpoints/linkDeps.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'

/** What a script on a machine said. */
export interface ShellResult {
  /** The exit status; null where a signal ended it. */
  readonly code: number | null
  /** At most 1 MiB each; what is longer is cut. */
  readonly stdout: string
  readonly stderr: string
}

export interface ShellOptions {
  readonly signal: AbortSignal
  /**
   * As root: as it is for a root login, else through sudo, which is given the password where it asks and one is known.
   * Errors: `host.rootNeeded` where sudo refuses, with `details.sudo` where that is for want of a password (`missing`) or for a
   * wrong one (`refused`).
   */
  readonly asRoot?: boolean
  /** Fed to the script's stdin; without it stdin is empty. A text over 256 KiB counts as a stream. */
  readonly input?: AsyncIterable<Uint8Array> | string
  /**
   * For a script that goes on for as long as somebody looks, as a reader of figures does. It has a place of its own, one a
   * machine, so that it never keeps others waiting.
   */
  readonly lasting?: boolean
  /** Each piece of output as it comes. */
  readonly onOutput?: (text: string, from: 'stdout' | 'stderr') => void
}

/**
 * Runs POSIX sh scripts on a machine, whatever the login's own shell is, with LC_ALL=C and the sbin folders in PATH. A
 * script is one text, whatever it holds; neither it nor what is fed to it is shown in a process list by us (what it passes
 * to programs as arguments is). At most 5 at once on a machine; more wait for their turn.
 *
 * When its signal fires or the link breaks, a script gets SIGTERM with all that it started in the foreground or background:
 * use `trap` to clean up, `setsid` for what must live on. Only while a stream is fed to it (not a text) it may live on
 * until it writes, and a link that breaks then looks to it like the end of its input: check the length or a checksum.
 */
export interface Shell {
  /**
   * To its end. A status other than 0 is an answer, not an error.
   * Errors: `link.lost`, `host.rootNeeded`, `host.noShell` where the login may run nothing, the signal's reason.
   */
  run(script: string, options: ShellOptions): Promise<ShellResult>
  /** Like `run`, throwing `host.commandFailed` with the end of stderr where the status is not 0. */
  must(script: string, options: ShellOptions): Promise<string>
  /** The script's stdout as bytes, with back pressure. Throws `host.commandFailed` at the end where the status is not 0. */
  bytes(script: string, options: ShellOptions): AsyncIterable<Uint8Array>
}

/** A program with a terminal of its own on a machine. */
export interface HostTerminal {
  /** What is typed goes in, what it shows comes out. */
  readonly stream: Duplex
  /** null where only `stty` beside it can do it. */
  readonly setSize: ((size: TerminalSize) => void) | null
  /** Its status; null where a signal ended it. Rejects with `link.lost` where the link broke before. */
  readonly ended: Promise<number | null>
  /** Hangs up, as closing a terminal's window does. */
  readonly close: () => void
}

/**
 * Owns the way to one machine: opened on first use, opened again after a loss, let go after 15 min without use, closed
 * with `close`. An engine is good for the requests that follow at once: ask for it again after a pause.
 */
export interface Host {
  /** One line for people, as in `root@10.20.0.12`. */
  readonly address: string
  readonly overSsh?: true
  /** Works without an engine there; stays of use over a loss. Errors: `ssh.*`, `host.noShell` over TLS or to the demo. */
  shell(signal: AbortSignal): Promise<Shell>
  /**
   * A shell next to the engine's socket, for Docker clients such as Compose. Unlike `shell`, it may be outside the VM
   * that runs the engine. If absent, use `shell`.
   */
  clientShell?(signal: AbortSignal): Promise<Shell>
  /** Errors: `ssh.*`, `docker.*`. */
  engine(signal: AbortSignal): Promise<Engine>
  /**
   * Takes connections to 127.0.0.1:`port` on the machine, until the returned function is called.
   * Errors: `ssh.*`; `ssh.forwardRefused` where there is no way back, sshd allows none, or the port is taken.
   */
  listen?(port: number, onConnection: (socket: Duplex) => void, signal: AbortSignal): Promise<() => void>
  /**
   * Only on the demo's machines: what /proc and the cgroups would hold there, what a recorder would have kept of the whole
   * swarm, or which ways between nodes a firewall shuts, as its engine tells it; `openPort` opens those into this machine.
   */
  readonly simulated?: (
    what: 'counters' | 'past' | 'network' | 'openPort',
    signal: AbortSignal,
  ) => Promise<unknown>
  /**
   * /bin/sh with these arguments and a terminal, as the login. No word may hold a single quote, a newline or a `!`.
   * Errors: `ssh.*`, `host.noShell`, `terminal.tooMany`: over SSH at most 3 at once.
   */
  terminal?(words: readonly string[], size: TerminalSize, signal: AbortSignal): Promise<HostTerminal>
  /**
   * A TCP connection from there to an address that the machine reaches, as those of its containers. Absent where there is no way.
   * Errors: `ssh.*`, `port.closed`.
   */
  connect?(address: string, port: number, signal: AbortSignal): Promise<Duplex>
  /** Takes nothing new, and closes once its terminals, transfers and connections have ended: resolves then. */
  leave?(): Promise<void>
  /** Ends all that runs over it. */
  close(): Promise<void>
}

/** @param asker who answers what the machine asks, looked up each time it is connected; without it nobody does */
export type OpenHost = (endpoint: Endpoint, secrets: EndpointSecrets, asker?: () => Ask | null) => Host
