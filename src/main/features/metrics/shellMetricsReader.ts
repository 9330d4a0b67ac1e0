// Reads a node's counters through its shell, with one long-running script that responds to each request.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { driverStatus, usesContainerdStore } from '#core/hosts/dockerDisks.ts'
import type { Host, Shell } from '#core/hosts/host.ts'
import { runAsRootIfPossible } from '#core/hosts/runAsRootIfPossible.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { readInfo } from '#core/docker/api/system.ts'
import { inspectContainer } from '#core/docker/api/containers.ts'
import { orNull } from '#core/docker/notFound.ts'
import type { Reading } from './counters.ts'
import { readContainerStats } from './dockerStatsReader.ts'
import type { TaskContainer, Reader } from './nodeMetricsReader.ts'
import { ReaderOutput } from './parseMetricsOutput.ts'
import { buildDiskScript, readerScript } from './metricsScript.ts'

/** Free space changes slowly, and each check spawns df. */
const DISK_INTERVAL_MS = 60_000
/** sudo logs every use. */
const ROOT_DISK_INTERVAL_MS = 3 * 60_000

const infoRecord = z.object({
  Name: text,
  KernelVersion: text,
  DockerRootDir: text,
  DriverStatus: driverStatus,
})
const containerRecord = z.object({ State: z.object({ Pid: z.number() }) })

/**
 * Throws AppError `host.noShell` if there is no shell access, `host.commandFailed` if a
 * required tool is missing, and `nodeLink.otherMachine` if the shell and Docker are on different hosts.
 */
export async function openShellReader(host: Host, signal: AbortSignal): Promise<Reader> {
  const shell = await host.shell(signal)
  // Continue if Docker is down, because the host's metrics can still be read.
  const info = await infoOf(host, signal).catch((error: unknown) => {
    signal.throwIfAborted()
    return toAppError(error, 'Querying Docker')
  })
  const isUp = !(info instanceof AppError)
  const diskScript = buildDiskScript((isUp && info.DockerRootDir) || null, isUp && usesContainerdStore(info))
  const session = new ScriptSession(shell, readerScript(diskScript))
  try {
    const [, name, kernel] = (await session.readLine(signal)).split(' ')
    // The Docker socket may belong to another host or a VM. In that case, the shell would report metrics for
    // the wrong machine.
    if (isUp && (name !== info.Name || kernel !== info.KernelVersion))
      throw new AppError(
        'nodeLink.otherMachine',
        `The shell at ${host.address} is on the machine ${name}, but Docker runs on a different machine (${info.Name}).`,
      )
    return new ShellReader(session, host, diskScript)
  } catch (error) {
    session.close()
    throw error
  }
}

async function infoOf(host: Host, signal: AbortSignal): Promise<z.infer<typeof infoRecord>> {
  const response = await readInfo(await host.engine(signal), signal, { about: 'the system information' })
  return parseRecord(infoRecord, response, 'the system information')
}

class ShellReader implements Reader {
  readonly #session: ScriptSession
  readonly #host: Host
  readonly #diskScript: string
  /** Maps each container ID to the short number that identifies the container in the reader script. */
  readonly #containerNumbers = new Map<string, number>()
  /**
   * The value is `never` if the script could not locate the containers' cgroups. Docker's stats API is then
   * used instead.
   */
  #hasLocatedCgroups: boolean | 'never' = false
  #lastContainerNumber = 0
  #diskDueAt = 0
  #disk: ReaderOutput['disk'] = null

  constructor(session: ScriptSession, host: Host, diskScript: string) {
    this.#session = session
    this.#host = host
    this.#diskScript = diskScript
  }

  async read(
    containers: readonly TaskContainer[],
    signal: AbortSignal,
    folders: readonly string[] = [],
  ): Promise<Reading> {
    let partialError: AppError | null = null
    const commands = await this.#getTrackingCommands(containers, signal).catch((error: unknown) => {
      signal.throwIfAborted()
      partialError = toAppError(error, 'Inspecting the containers')
      return new Array<string>()
    })
    const isDiskDue = performance.now() >= this.#diskDueAt
    // The script reads one command per line.
    const quoted = folders.flatMap((each) => (each.includes('\n') ? [] : shellQuote(each))).join(' ')
    if (isDiskDue) commands.push(`d ${quoted}`)
    const response = new ReaderOutput()
    this.#session.send([...commands, 't'])
    while (response.addLine(await this.#session.readLine(signal)));
    if (isDiskDue) {
      const needsRoot = [...response.disks, ...response.dataDisks].includes(null)
      this.#diskDueAt = performance.now() + (needsRoot ? ROOT_DISK_INTERVAL_MS : DISK_INTERVAL_MS)
      this.#disk = (needsRoot ? await this.#readDiskAsRoot(quoted, signal) : null) ?? response.disk
    }
    if (!response.findsContainers) this.#hasLocatedCgroups = 'never'
    const reading = response.reading(
      Date.now(),
      this.#disk,
      ({ containerId }) => this.#containerNumbers.get(containerId),
      containers,
    )
    if (this.#hasLocatedCgroups !== 'never') return { ...reading, partialError }
    return {
      ...reading,
      tasks: await readContainerStats(
        await this.#host.engine(signal),
        containers,
        signal,
        reading.machine.memoryTotal ?? Infinity,
      ),
      partialError,
    }
  }

  close(): void {
    this.#session.close()
  }

  /** A directory above Docker's may be closed to the login. A failure must not cost the other metrics. */
  async #readDiskAsRoot(folders: string, signal: AbortSignal): Promise<ReaderOutput['disk']> {
    const result = await runAsRootIfPossible(
      this.#host,
      `set -- ${folders}\n${this.#diskScript}`,
      signal,
    ).catch(() => null)
    const output = new ReaderOutput()
    for (const line of result?.stdout.split('\n') ?? []) output.addLine(line)
    return output.disk
  }

  /** The commands that make the script track new containers and drop removed ones. */
  async #getTrackingCommands(containers: readonly TaskContainer[], signal: AbortSignal): Promise<string[]> {
    if (this.#hasLocatedCgroups === 'never') return []
    const currentIds = new Set(containers.map(({ containerId }) => containerId))
    const gone = [...this.#containerNumbers].filter(([id]) => !currentIds.has(id))
    for (const [id] of gone) this.#containerNumbers.delete(id)
    const newIds = [...currentIds].filter((id) => !this.#containerNumbers.has(id))
    const first =
      this.#hasLocatedCgroups || newIds.length === 0 ? null : await this.#findRunning(newIds, signal)
    // The script needs a running container's PID to locate the cgroups. If there is none, retry on the next read.
    if (!this.#hasLocatedCgroups && first === null) return []
    this.#hasLocatedCgroups = true
    const added = (first === null ? newIds : [first.id, ...newIds.filter((id) => id !== first.id)]).map(
      (id) => {
        this.#lastContainerNumber += 1
        this.#containerNumbers.set(id, this.#lastContainerNumber)
        return `+ ${this.#lastContainerNumber} ${id}${id === first?.id ? ` ${first.pid}` : ''}`
      },
    )
    return [...gone.map(([, number]) => `- ${number}`), ...added]
  }

  /** The first container that has a PID. */
  async #findRunning(
    ids: readonly string[],
    signal: AbortSignal,
  ): Promise<{ id: string; pid: number } | null> {
    const engine = await this.#host.engine(signal)
    for (const id of ids) {
      const about = `container ${id.slice(0, 12)}`
      const response = await orNull(inspectContainer(engine, id, signal, { about }))
      const pid = response === null ? 0 : parseRecord(containerRecord, response, about).State.Pid
      if (pid > 0) return { id, pid }
    }
    return null
  }
}

/** Writes lines to the stdin of a running script and reads lines from its stdout. */
class ScriptSession {
  readonly #closeController = new AbortController()
  readonly #lines: AsyncGenerator<string, void, undefined>
  #pending: string[] = []
  #wake: () => void = () => {}

  constructor(shell: Shell, script: string) {
    const { signal } = this.#closeController
    this.#lines = linesOf(shell.bytes(script, { signal, input: this.#input(signal), longRunning: true }))
  }

  send(lines: readonly string[]): void {
    this.#pending.push(...lines)
    this.#wake()
  }

  /** Throws an `AppError` if the script has exited. If the signal aborts, throws the abort reason. */
  async readLine(signal: AbortSignal): Promise<string> {
    const onAbort = (): void => this.#closeController.abort(signal.reason)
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
    this.#closeController.abort(new AppError('cancelled', 'Metrics collection has stopped.'))
    this.#wake()
    this.#lines.return().catch(() => {})
  }

  async *#input(signal: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    while (!signal.aborted) {
      const lines = this.#pending
      this.#pending = []
      if (lines.length > 0) yield Buffer.from(`${lines.join('\n')}\n`)
      else
        await new Promise<void>((resolve) => {
          this.#wake = resolve
        })
    }
  }
}

async function* linesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string, void, undefined> {
  const decoder = new TextDecoder()
  let rest = ''
  for await (const chunk of chunks) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n')
    rest = lines.pop() ?? ''
    yield* lines
  }
}
