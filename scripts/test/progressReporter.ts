// A Vitest reporter that counts the finished files. Vitest's own count appears only in a terminal.
import type { Reporter } from 'vitest/node'

export const PROGRESS_LINE = /^progress: (\d+ of \d+ files)\n/gm

export default class ProgressReporter implements Reporter {
  #total = 0
  #finished = 0

  onTestRunStart(files: readonly unknown[]): void {
    this.#total = files.length
  }

  onTestModuleEnd(): void {
    this.#finished += 1
    process.stdout.write(`progress: ${this.#finished} of ${this.#total} files\n`)
  }
}
