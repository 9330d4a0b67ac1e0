// An authenticated SSH connection, implemented with either ssh2 or the system's ssh.
import type { Duplex, Readable } from 'node:stream'
import type { Client, ClientChannel } from 'ssh2'
import type { TerminalSize } from '#shared/model/containers/terminal.ts'
import { FlowControl } from './flowControl.ts'

/**
 * The part of ssh2's channel API that Swarmdeck uses. The 'exit' and 'close' events both carry the exit code.
 */
export interface Channel extends Duplex {
  readonly stderr: Readable
  /** The SSH channel type. It is `session` if the channel runs a command. */
  readonly type: string
  close(): void
  signal(name: string): void
}

export interface TerminalChannel extends Channel {
  /** Absent if resizing requires running `stty` on the host. */
  setSize?(size: TerminalSize): void
}

export interface HopClient {
  readonly isSystemSsh?: true
  /** Opens a TCP connection from the remote host. */
  forward(host: string, port: number, signal: AbortSignal): Promise<Duplex>
  /** Connects to a Unix socket on the remote host (direct-streamlocal@openssh.com). */
  streamLocal(path: string, signal: AbortSignal): Promise<Channel>
  exec(command: string, signal: AbortSignal): Promise<Channel>
  /** Starts a command with a TTY. */
  terminal(command: string, size: TerminalSize, signal: AbortSignal): Promise<TerminalChannel>
  /** Accepts connections on 127.0.0.1:`port` of the remote host until the returned function is called. */
  listen(port: number, onConnection: (socket: Duplex) => void): Promise<() => void>
  ping(onResponse: () => void): void
  /** Makes the server send data now. Present if `ping` only waits for the next keepalive. */
  requestData?(): void
  /** The listener may be called more than once. */
  onEnd(listener: () => void): void
  end(): void
  /** Closes without sending a disconnect message. */
  destroy(): void
}

export function wrapSsh2Client(client: Client): HopClient {
  const flow = new FlowControl(client)
  const open: typeof openChannel = (signal, request) =>
    openChannel(signal, (done) =>
      request((error, channel) => done(error, error ? channel : flow.limit(channel))),
    )
  const listeners = new Map<number, (socket: Duplex) => void>()
  client.on('tcp connection', ({ destPort }, accept, reject) => {
    const listener = listeners.get(destPort)
    if (listener) listener(flow.limit(accept()))
    else reject()
  })
  return {
    forward: (host, port, signal) =>
      open(signal, (done) => client.forwardOut('127.0.0.1', 0, host, port, done)),
    streamLocal: (path, signal) => open(signal, (done) => client.openssh_forwardOutStreamLocal(path, done)),
    exec: (command, signal) => open(signal, (done) => client.exec(command, done)),
    terminal: async (command, { cols, rows }, signal) => {
      const pty = { term: 'xterm-256color', cols, rows }
      const channel = await open(signal, (done) => client.exec(command, { pty }, done))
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
          // The connection is already closed, which also ended the forwarding.
        }
      }
    },
    ping: (onResponse) => flow.ping(onResponse),
    onEnd: (listener) => void client.once('close', listener).once('end', listener),
    end: () => void client.end(),
    destroy: () => void client.destroy(),
  }
}

/** Opens an SSH channel. If it opens after the signal has aborted, it is closed immediately. */
function openChannel(
  signal: AbortSignal,
  open: (done: (error: Error | undefined, channel: ClientChannel) => void) => void,
): Promise<ClientChannel> {
  return new Promise((resolve, reject) => {
    const reason = (): Error => (signal.reason instanceof Error ? signal.reason : new Error('stopped'))
    if (signal.aborted) return reject(reason())
    const stop = (): void => reject(reason())
    signal.addEventListener('abort', stop, { once: true })
    try {
      open((error, channel) => {
        signal.removeEventListener('abort', stop)
        if (error) reject(error)
        else if (signal.aborted) {
          channel.close()
          channel.resume()
        } else resolve(channel)
      })
    } catch (error) {
      signal.removeEventListener('abort', stop)
      reject(error instanceof Error ? error : new Error(String(error)))
    }
  })
}
