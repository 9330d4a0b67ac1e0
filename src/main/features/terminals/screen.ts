// What a terminal shows, with its scrollback: kept in the program, so that a page that opens later sees all of it.
import { SerializeAddon } from '@xterm/addon-serialize/lib/addon-serialize.mjs'
import { Terminal } from '@xterm/headless/lib-headless/xterm-headless.mjs'
import type { TerminalSize } from '../../../shared/model/terminal.ts'
import { pause } from '../../../shared/util/pause.ts'

/** Lines above the screen. */
const scrollback = 5000
/** A reader with more waiting, in UTF-16 units, gets the screen anew instead: nobody reads that fast. */
const mostWaiting = 512 * 1024

/** Several pieces may be on their way: small ones, so that a key pressed during a flood of output soon shows. */
const piece = 16 * 1024
/** A reader who cannot follow gets the screen so often, milliseconds: reading it takes a while. */
const screenEveryMs = 250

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

  /** @param onAnswer gets what a terminal answers by itself to programs that ask it, as for the place of the cursor */
  constructor({ cols, rows }: TerminalSize, onAnswer: (text: string) => void) {
    this.#terminal = new Terminal({ cols, rows, scrollback, allowProposedApi: true })
    this.#terminal.loadAddon(this.#serializer)
    this.#terminal.onData(onAnswer)
  }

  get size(): TerminalSize {
    return { cols: this.#terminal.cols, rows: this.#terminal.rows }
  }

  /** Hears a private sequence (OSC) that is never shown. */
  onSequence(number: number, listener: (text: string) => void): void {
    this.#terminal.parser.registerOscHandler(number, (text) => {
      listener(text)
      return true
    })
  }

  /** Resolves once it is drawn; readers get it at once. */
  write(text: string): Promise<void> {
    for (const reader of this.#readers) {
      if (reader.needsScreen) continue
      reader.waiting += text
      if (reader.waiting.length > mostWaiting) reader.needsScreen = true
      reader.wake()
    }
    return this.#drawn(text)
  }

  resize({ cols, rows }: TerminalSize): void {
    this.#terminal.resize(cols, rows)
  }

  /** The whole screen, then what is written after it, until `signal` aborts. */
  async *read(signal: AbortSignal): AsyncGenerator<ScreenItem> {
    const reader: Reader = { waiting: '', needsScreen: true, wake: () => {} }
    const stop = (): void => reader.wake()
    this.#readers.add(reader)
    signal.addEventListener('abort', stop)
    try {
      for (let isFirst = true; !signal.aborted; isFirst = false) {
        if (reader.needsScreen) {
          if (!isFirst) await pause(screenEveryMs, signal)
          // What is written from now on is drawn after this, so it follows.
          reader.needsScreen = false
          reader.waiting = ''
          yield await this.#whole()
        } else if (reader.waiting === '') {
          await new Promise<void>((resolve) => {
            reader.wake = resolve
          })
        } else {
          const text = reader.waiting.slice(0, piece)
          reader.waiting = reader.waiting.slice(piece)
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

  /** As it is between two pieces of output: read within the callback, because the next piece is drawn right after it. */
  #whole(): Promise<ScreenItem> {
    return new Promise((resolve) => {
      this.#terminal.write('', () =>
        resolve({ kind: 'screen', text: this.#serializer.serialize(), size: this.size }),
      )
    })
  }

  #drawn(text: string): Promise<void> {
    return new Promise((resolve) => {
      this.#terminal.write(text, resolve)
    })
  }
}
