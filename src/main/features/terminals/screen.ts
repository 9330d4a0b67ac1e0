// A headless terminal that holds the screen and scrollback in the main process, so that a client can attach later.
import { SerializeAddon } from '@xterm/addon-serialize/lib/addon-serialize.mjs'
import { Terminal } from '@xterm/headless/lib-headless/xterm-headless.mjs'
import type { TerminalSize } from '#shared/model/containers/terminal.ts'
import { pause } from '#shared/util/pause.ts'

const SCROLLBACK_LINES = 5000
/**
 * If a client falls behind by more than this many UTF-16 code units, it gets a new screen snapshot instead
 * of the missed output.
 */
const MAX_PENDING_CHARS = 512 * 1024

/** Output is sent in small chunks, so that typing stays responsive while a program prints a lot of text. */
const CHUNK_CHARS = 16 * 1024
/** The minimum delay between snapshots for a client that falls behind, because serializing is expensive. */
const SNAPSHOT_INTERVAL_MS = 250

export type ScreenItem =
  | { readonly kind: 'screen'; readonly text: string; readonly size: TerminalSize }
  | { readonly kind: 'output'; readonly text: string }

interface Reader {
  waiting: string
  needsScreen: boolean
  wake: () => void
}

export class Screen {
  readonly #terminal: Terminal
  readonly #serializer = new SerializeAddon()
  readonly #readers = new Set<Reader>()

  /** @param onResponse receives the terminal's automatic replies, such as cursor position reports */
  constructor({ cols, rows }: TerminalSize, onResponse: (text: string) => void) {
    this.#terminal = new Terminal({ cols, rows, scrollback: SCROLLBACK_LINES, allowProposedApi: true })
    this.#terminal.loadAddon(this.#serializer)
    this.#terminal.onData(onResponse)
  }

  get size(): TerminalSize {
    return { cols: this.#terminal.cols, rows: this.#terminal.rows }
  }

  /** Handles a private OSC escape sequence without displaying it. */
  onSequence(number: number, listener: (text: string) => void): void {
    this.#terminal.parser.registerOscHandler(number, (text) => {
      listener(text)
      return true
    })
  }

  /** Readers receive the text immediately. Resolves once the headless terminal has processed it. */
  write(text: string): Promise<void> {
    for (const reader of this.#readers) {
      if (reader.needsScreen) continue
      reader.waiting += text
      if (reader.waiting.length > MAX_PENDING_CHARS) reader.needsScreen = true
      reader.wake()
    }
    return this.#render(text)
  }

  resize({ cols, rows }: TerminalSize): void {
    this.#terminal.resize(cols, rows)
  }

  /** Yields a snapshot and then all later output, until `signal` aborts. */
  async *read(signal: AbortSignal): AsyncGenerator<ScreenItem> {
    const reader: Reader = { waiting: '', needsScreen: true, wake: () => {} }
    const stop = (): void => reader.wake()
    this.#readers.add(reader)
    signal.addEventListener('abort', stop)
    try {
      for (let isFirst = true; !signal.aborted; isFirst = false) {
        if (reader.needsScreen) {
          if (!isFirst) await pause(SNAPSHOT_INTERVAL_MS, signal)
          // Reset the buffer before taking the snapshot. Text written from now on is not in the snapshot, so it
          // must be sent as regular output.
          reader.needsScreen = false
          reader.waiting = ''
          yield await this.#snapshot()
        } else if (reader.waiting === '') {
          await new Promise<void>((resolve) => {
            reader.wake = resolve
          })
        } else {
          const text = reader.waiting.slice(0, CHUNK_CHARS)
          reader.waiting = reader.waiting.slice(CHUNK_CHARS)
          yield { kind: 'output', text }
        }
      }
    } finally {
      signal.removeEventListener('abort', stop)
      this.#readers.delete(reader)
    }
  }

  dispose(): void {
    this.#terminal.dispose()
  }

  /**
   * Serializes the screen inside xterm's write callback, before xterm processes the next chunk. A later
   * snapshot would include that chunk, so the client would see it twice.
   */
  #snapshot(): Promise<ScreenItem> {
    return new Promise((resolve) => {
      this.#terminal.write('', () =>
        resolve({ kind: 'screen', text: this.#serializer.serialize(), size: this.size }),
      )
    })
  }

  #render(text: string): Promise<void> {
    return new Promise((resolve) => {
      this.#terminal.write(text, resolve)
    })
  }
}
