// One logged-in SSH connection, by ssh2 or by the system's ssh.
import type { Duplex, Readable } from 'node:stream'
import type { Client } from 'ssh2'
import type { TerminalSize } from '../../../shared/model/terminal.ts'
import { openChannel } from './sshChannel.ts'

/** What is used of ssh2's channels. Both 'exit' and 'close' bring the status of a command. */
export interface Channel extends Duplex {
  readonly stderr: Readable
  /** `session` for a command, whose end is told by its status. */
  readonly type: string
  close(): void
  signal(name: string): void
}

/** A command with a terminal of its own. */
export interface TerminalChannel extends Channel {
  /** Absent where only `stty` over there can do it. */
  setSize?(size: TerminalSize): void
}

export interface HopClient {
  /** A TCP connection from there to another machine. */
  forward(host: string, port: number, signal: AbortSignal): Promise<Duplex>
  /** A unix socket there (direct-streamlocal@openssh.com). */
  streamLocal(path: string, signal: AbortSignal): Promise<Channel>
  exec(command: string, signal: AbortSignal): Promise<Channel>
  /** Starts a command with a terminal. */
  terminal(command: string, size: TerminalSize, signal: AbortSignal): Promise<TerminalChannel>
  /** Takes connections to 127.0.0.1:`port` there, until the returned function is called. */
  listen(port: number, onConnection: (socket: Duplex) => void): Promise<() => void>
  /** Calls back when the server has answered. */
  ping(onAnswer: () => void): void
  /** May call more than once. */
  onEnd(listener: () => void): void
  end(): void
  /** Without a goodbye. */
  destroy(): void
}

export function bySsh2(client: Client): HopClient {
  const listeners = new Map<number, (socket: Duplex) => void>()
  client.on('tcp connection', ({ destPort }, accept, reject) => {
    const listener = listeners.get(destPort)
    if (listener) listener(accept())
    else reject()
  })
  return {
    forward: (host, port, signal) =>
      openChannel(signal, (done) => client.forwardOut('127.0.0.1', 0, host, port, done)),
    streamLocal: (path, signal) =>
      openChannel(signal, (done) => client.openssh_forwardOutStreamLocal(path, done)),
    exec: (command, signal) => openChannel(signal, (done) => client.exec(command, done)),
    terminal: async (command, { cols, rows }, signal) => {
      const pty = { term: 'xterm-256color', cols, rows }
      const channel = await openChannel(signal, (done) => client.exec(command, { pty }, done))
      return Object.assign(channel, {
        setSize: (size: TerminalSize) => channel.setWindow(size.rows, size.cols, 0, 0),
      })
    },
    listen: async (port, onConnection) => {
      await new Promise<void>((resolve, reject) => {
        client.forwardIn('127.0.0.1', port, (error) => (error ? reject(error) : resolve()))
      })
      listeners.set(port, onConnection)
      return () => {
        listeners.delete(port)
        try {
          client.unforwardIn('127.0.0.1', port, () => {})
        } catch {
          // The connection was lost, and the forwarding with it.
        }
      }
    },
    // Every server refuses this request at once, and it needs no channel.
    ping: (onAnswer) => void client.unforwardIn('127.0.0.1', 1, onAnswer),
    onEnd: (listener) => void client.once('close', listener).once('end', listener),
    end: () => void client.end(),
    destroy: () => void client.destroy(),
  }
}
