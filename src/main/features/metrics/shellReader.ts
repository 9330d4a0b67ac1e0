// Reads a node's counters through its shell, with one long-running script that responds to each request.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import { askJson } from '../../core/docker/ask.ts'
import { parseRecord, text } from '../../core/docker/fields.ts'
import type { Host, Shell } from '../../core/hosts/host.ts'
import { toAppError } from '../../core/docker/toAppError.ts'
import type { Reading } from './counters.ts'
import { countersByStats } from './engineReader.ts'
import type { ContainerOfTask, Reader } from './reader.ts'
import { Answer } from './readerAnswer.ts'
import { readerScript } from './readerProgram.ts'

/** Free space changes slowly, and each check spawns df. */
const diskMs = 60_000

const infoRecord = z.object({ Name: text, KernelVersion: text, DockerRootDir: text })
const containerRecord = z.object({ State: z.object({ Pid: z.number() }) })

/**
 * @throws AppError `host.noShell` without shell access, `host.commandFailed` if a required tool is missing,
 *   `nodeLink.otherMachine` if the shell and Docker are on different hosts
 */
export async function shellReader(host: Host, signal: AbortSignal): Promise<Reader> {
  const shell = await host.shell(signal)
  // Host metrics are available even if Docker is down.
  const info = await infoOf(host, signal).catch((error: unknown) => {
    signal.throwIfAborted()
    return toAppError(error, 'Querying Docker')
  })
  const isUp = !(info instanceof AppError)
  const talk = new Talk(shell, readerScript((isUp && info.DockerRootDir) || '/var/lib/docker'))
  try {
    const [, name, kernel] = (await talk.line(signal)).split(' ')
    // The socket may lead to another host or a VM, which this shell's /proc does not describe.
    if (isUp && (name !== info.Name || kernel !== info.KernelVersion))
      throw new AppError(
        'nodeLink.otherMachine',
        `${host.address} runs commands on ${name}, not on ${info.Name}.`,
      )
    return new ShellReader(talk, host)
  } catch (error) {
    talk.close()
    throw error
  }
}

async function infoOf(host: Host, signal: AbortSignal): Promise<z.infer<typeof infoRecord>> {
  const answer = await askJson(
    await host.engine(signal),
    { path: '/info', about: 'the system information' },
    signal,
  )
  return parseRecord(infoRecord, answer, 'the system information')
}

class ShellReader implements Reader {
  readonly #talk: Talk
  readonly #host: Host
  /** The script's number for each container id. */
  readonly #numbers = new Map<string, number>()
  /** `never` if the script has failed to locate them. */
  #finds: boolean | 'never' = false
  #next = 0
  #diskAskedAt = -Infinity
  #disk: Answer['disk'] = null

  constructor(talk: Talk, host: Host) {
    this.#talk = talk
    this.#host = host
  }

  async read(containers: readonly ContainerOfTask[], signal: AbortSignal): Promise<Reading> {
    let lacking: AppError | null = null
    const asked = await this.#wishes(containers, signal).catch((error: unknown) => {
      signal.throwIfAborted()
      lacking = toAppError(error, 'Inspecting the containers')
      return new Array<string>()
    })
    if (performance.now() - this.#diskAskedAt >= diskMs) {
      this.#diskAskedAt = performance.now()
      asked.push('d')
    }
    const answer = new Answer()
    this.#talk.say([...asked, 't'])
    while (answer.take(await this.#talk.line(signal)));
    this.#disk = answer.disk ?? this.#disk
    if (!answer.findsContainers) this.#finds = 'never'
    const reading = answer.reading(
      Date.now(),
      this.#disk,
      ({ containerId }) => this.#numbers.get(containerId),
      containers,
    )
    if (this.#finds !== 'never') return { ...reading, lacking }
    return {
      ...reading,
      tasks: await countersByStats(
        await this.#host.engine(signal),
        containers,
        signal,
        reading.machine.memoryTotal ?? Infinity,
      ),
      lacking,
    }
  }

  close(): void {
    this.#talk.close()
  }

  /** The commands that make the script track new containers and drop removed ones. */
  async #wishes(containers: readonly ContainerOfTask[], signal: AbortSignal): Promise<string[]> {
    if (this.#finds === 'never') return []
    const present = new Set(containers.map(({ containerId }) => containerId))
    const gone = [...this.#numbers].filter(([id]) => !present.has(id))
    for (const [id] of gone) this.#numbers.delete(id)
    const come = [...present].filter((id) => !this.#numbers.has(id))
    const first = this.#finds || come.length === 0 ? null : await this.#running(come, signal)
    // No container is running yet, regardless of what the swarm reports.
    if (!this.#finds && first === null) return []
    this.#finds = true
    const added = (first === null ? come : [first.id, ...come.filter((id) => id !== first.id)]).map((id) => {
      this.#next += 1
      this.#numbers.set(id, this.#next)
      return `+ ${this.#next} ${id}${id === first?.id ? ` ${first.pid}` : ''}`
    })
    return [...gone.map(([, number]) => `- ${number}`), ...added]
  }

  /** The first container that has a PID. */
  async #running(ids: readonly string[], signal: AbortSignal): Promise<{ id: string; pid: number } | null> {
    const engine = await this.#host.engine(signal)
    for (const id of ids) {
      const question = { path: `/containers/${id}/json`, about: `container ${id.slice(0, 12)}` }
      const answer = await askJson(engine, question, signal).catch((error: unknown) => {
        if (error instanceof AppError && error.code === 'engine.notFound') return null
        throw error
      })
      const pid = answer === null ? 0 : parseRecord(containerRecord, answer, question.about).State.Pid
      if (pid > 0) return { id, pid }
    }
    return null
  }
}

/** A line-based exchange with a running script. */
class Talk {
  readonly #ended = new AbortController()
  readonly #lines: AsyncGenerator<string, void, undefined>
  #unsaid: string[] = []
  #wake: () => void = () => {}

  constructor(shell: Shell, script: string) {
    const { signal } = this.#ended
    this.#lines = linesOf(shell.bytes(script, { signal, input: this.#input(signal), lasting: true }))
  }

  say(lines: readonly string[]): void {
    this.#unsaid.push(...lines)
    this.#wake()
  }

  /** @throws AppError if the script has exited, or the signal's reason */
  async line(signal: AbortSignal): Promise<string> {
    const onAbort = (): void => this.#ended.abort(signal.reason)
    signal.addEventListener('abort', onAbort, { once: true })
    try {
      signal.throwIfAborted()
      const next = await this.#lines.next()
      if (next.done !== true) return next.value
      throw new AppError('link.lost', 'The metrics script on the node has exited.')
    } finally {
      signal.removeEventListener('abort', onAbort)
    }
  }

  /** The script exits when its stdin closes. */
  close(): void {
    this.#ended.abort(new AppError('cancelled', 'Metrics collection has stopped.'))
    this.#wake()
    this.#lines.return().catch(() => {})
  }

  async *#input(signal: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    while (!signal.aborted) {
      const said = this.#unsaid
      this.#unsaid = []
      if (said.length > 0) yield Buffer.from(`${said.join('\n')}\n`)
      else
        await new Promise<void>((resolve) => {
          this.#wake = resolve
        })
    }
  }
}

async function* linesOf(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<string, void, undefined> {
  let rest = ''
  for await (const piece of pieces) {
    const lines = (rest + Buffer.from(piece).toString('latin1')).split('\n')
    rest = lines.pop() ?? ''
    yield* lines
  }
}
