// Formats BuildKit progress like `docker build --progress=plain`. Each message is a
// moby.buildkit.v1.StatusResponse with these protobuf fields:
// - Field 1, steps: 1 = digest, 3 = name, 4 = cached, 5 = started, 6 = completed, 7 = error
// - Field 3, output: 1 = digest, 4 = text
// - Field 4, warnings: 3 = text
import { StringDecoder } from 'node:string_decoder'
import { createLineSplitter } from '#core/actions/streamOutput.ts'
import { bytesOf, decodeFields, textOf } from './session/protobufFields.ts'

interface Step {
  readonly number: number
  readonly name: string
  readonly output: ReturnType<typeof createLineSplitter>
  /** A chunk of output can end inside a character. */
  readonly decoder: StringDecoder
  /** The last few lines of output. */
  readonly last: string[]
  /** The first line that looks like an error. Later errors are usually consequences of it. */
  first: string | null
}

const failurePattern =
  /\bERR!|\b(?:error|fatal|failed|exception|cannot|could not|no such|not found|denied|forbidden|refused|undefined)\b|^\S+:\d+:\d+: /i
const harmlessPattern = /\bwarn(?:ing)?\b|\b(?:0|no) (?:errors?|failed)\b/i

const TAIL_LINES = 5

export class BuildProgress {
  readonly #log: (line: string) => void
  readonly #mask: (text: string) => string
  readonly #steps = new Map<string, Step>()
  readonly #logged = new Set<string>()
  /** The first failed step, such as `[2/4] RUN npm ci`, with the end of its output. */
  failed: {
    readonly name: string
    readonly output: readonly string[]
    readonly first: string | null
  } | null = null

  constructor(log: (line: string) => void, mask: (text: string) => string) {
    this.#log = log
    this.#mask = mask
  }

  read(message: Uint8Array): void {
    const { 1: steps = [], 3: outputs = [], 4: warnings = [] } = decodeFields(message)
    const updates = steps.flatMap((each) => {
      const { 1: digest, 3: name, 4: cached, 5: start, 6: completed, 7: error } = decodeFields(bytesOf(each))
      // BuildKit first announces all steps, in no particular order.
      if (!(start ?? completed ?? error)) return []
      return { step: this.#step(textOf(digest), this.#mask(textOf(name))), cached, completed, error }
    })
    // The output comes first, because ending a step would cut its last line, and a secret in it, in two.
    for (const each of outputs) {
      const { 1: digest, 4: text } = decodeFields(bytesOf(each))
      const { output, decoder } = this.#step(textOf(digest), '')
      output.write(decoder.write(bytesOf(text?.[0])))
    }
    for (const { step, cached, completed, error } of updates) {
      const state = error ? `ERROR: ${textOf(error)}` : cached?.[0] === 1 ? 'CACHED' : completed ? 'DONE' : ''
      if (state !== '') step.output.end()
      if (error)
        this.failed ??= {
          name: step.name,
          output: [...step.last],
          // If no line looks like an error, fall back to the last line. The exception is a killed command
          // (exit code 137), whose output does not explain the failure.
          first: step.first ?? (/exit code: (?!137)/.test(textOf(error)) ? (step.last.at(-1) ?? null) : null),
        }
      if (state !== '') this.#logOnce(`#${step.number} ${state}`)
    }
    for (const each of warnings) this.#logOnce(`Warning: ${textOf(decodeFields(bytesOf(each))[3])}`)
  }

  #step(digest: string, name: string): Step {
    const existing = this.#steps.get(digest)
    if (existing) return existing
    const number = this.#steps.size + 1
    const lastLines: string[] = []
    const output = createLineSplitter((printed) => {
      const line = this.#mask(printed)
      if (line.trim() !== '') lastLines.push(line)
      if (lastLines.length > TAIL_LINES) lastLines.shift()
      if (failurePattern.test(line) && !harmlessPattern.test(line)) step.first ??= line.trim()
      this.#log(`#${number} ${line}`)
    })
    const step: Step = { number, name, output, decoder: new StringDecoder(), last: lastLines, first: null }
    this.#steps.set(digest, step)
    this.#log(`#${number} ${name}`)
    return step
  }

  #logOnce(line: string): void {
    if (this.#logged.has(line)) return
    this.#logged.add(line)
    this.#log(this.#mask(line))
  }
}
