// Adapts an SSH channel to a socket for node:http. It buffers writes until the channel is open.
import { Duplex } from 'node:stream'
import { AppError } from '#shared/errors.ts'
import type { Channel } from './hopClient.ts'

const MAX_STDERR_CHARS = 4096

/**
 * Thrown if a remote command exits without output. `docker system dial-stdio` does this if it cannot reach
 * Docker.
 */
export class CommandEnded extends Error {
  readonly exitCode: number | null
  readonly stderr: string

  constructor(exitCode: number | null, stderr: string) {
    super(`the remote command exited with ${exitCode === null ? 'a signal' : `code ${exitCode}`}`)
    this.name = 'CommandEnded'
    this.exitCode = exitCode
    this.stderr = stderr
  }
}

/**
 * node:http cannot use an ssh2 channel directly: the channel lacks some socket methods, and its destroy()
 * waits for the peer. The constructor calls `open` immediately. Destroying the socket aborts that call.
 */
export class ChannelSocket extends Duplex {
  readonly #abortOpen = new AbortController()
  readonly #onData: (bytes: number) => void
  #channel: Channel | null = null
  #whenOpen: (() => void) | null = null
  #hasReceivedData = false
  #stderr = ''

  constructor(open: (signal: AbortSignal) => Promise<Channel>, onData: (bytes: number) => void) {
    super({ allowHalfOpen: true })
    this.#onData = onData
    open(this.#abortOpen.signal).then(
      (channel) => this.#attach(channel),
      (error: unknown) => this.destroy(error instanceof Error ? error : new Error(String(error))),
    )
  }

  // node:http calls these socket methods, but they do not apply to a channel.
  setKeepAlive(): this {
    return this
  }
  setNoDelay(): this {
    return this
  }
  setTimeout(): this {
    return this
  }
  ref(): this {
    return this
  }
  unref(): this {
    return this
  }
  destroySoon(): void {
    if (this.writableFinished) this.destroy()
    else this.end(() => this.destroy())
  }

  override _read(): void {
    this.#channel?.resume()
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: (error?: Error | null) => void): void {
    this.#onceOpen((channel) => {
      // A write error would hide the error output of a command that exited at once.
      if (channel.type === 'session' && channel.writableEnded && !this.#hasReceivedData) done()
      else channel.write(chunk, done)
    })
  }

  override _final(done: (error?: Error | null) => void): void {
    this.#onceOpen((channel) => {
      channel.end()
      done()
    })
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#abortOpen.abort()
    this.#channel?.close()
    this.#channel?.resume() // Unread data would keep the channel open.
    done(error)
  }

  #onceOpen(act: (channel: Channel) => void): void {
    if (this.#channel) act(this.#channel)
    else this.#whenOpen = () => this.#channel && act(this.#channel)
  }

  #attach(channel: Channel): void {
    if (this.destroyed) {
      channel.close()
      channel.resume()
      return
    }
    this.#channel = channel
    channel.on('data', (chunk: Buffer) => {
      this.#hasReceivedData = true
      this.#onData(chunk.length)
      if (!this.destroyed && !this.push(chunk)) channel.pause()
    })
    channel.stderr.on('data', (chunk: Buffer) => {
      if (this.#stderr.length < MAX_STDERR_CHARS) this.#stderr += chunk.toString('utf8')
    })
    channel.on('error', (error: Error) => this.destroy(error))
    channel.on('end', () => {
      // If the channel runs a command, do not end the stream yet. The 'close' handler needs the exit code
      // first.
      if (channel.type !== 'session') this.push(null)
    })
    // Take the exit code from 'close', because 'exit' may have fired before the listeners were attached.
    channel.on('close', (exitCode?: number | null) => {
      if (this.destroyed) return
      if (exitCode !== undefined && !this.#hasReceivedData)
        this.destroy(new CommandEnded(exitCode, this.#stderr.trim()))
      // If `docker system dial-stdio` fails or is killed, its output is incomplete.
      else if (exitCode !== undefined && exitCode !== 0)
        this.destroy(new AppError('link.lost', 'The connection to Docker was lost.'))
      else if (this.readableEnded) this.destroy()
      else {
        this.once('end', () => this.destroy())
        this.push(null)
        if (this.readableLength === 0) this.resume()
      }
    })
    this.#whenOpen?.()
    this.#whenOpen = null
    this.emit('connect')
  }
}
