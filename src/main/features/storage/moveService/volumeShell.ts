// Runs scripts in a helper container that mounts a volume or a host path. The node needs nothing but Docker.
import { AppError } from '#shared/errors.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { stallError, STALL_TIMEOUT_MS } from '#core/jobs/timeouts.ts'
import { startHelper, type Helper, type HelperOptions } from '#core/containers/startHelper.ts'
import type { Host } from '#core/hosts/host.ts'
import { execStream } from '#core/docker/containerExec.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { isNodeUnreachable } from '#core/jobs/retryPolicy.ts'
import type { CommandExit, PipeCommand, PipeOptions, Transfer } from '#core/transfer/transfer.ts'
import { tooLargeError } from './fileList.ts'
import { probeScript } from './syncScripts.ts'

export interface Script {
  /** Shown in the node's process list. */
  readonly name: string
  /** The script is sent as Latin-1 (one character per byte), because file names may not be valid UTF-8. */
  readonly text: string
  /**
   * True if the service is still changing its files. Script errors are then tolerated, except for a full
   * disk.
   */
  readonly isLive?: boolean
  /** For `runScript`. */
  readonly input?: AsyncIterable<Uint8Array>
}

export interface VolumeShell {
  /** For example, `data on node1`. */
  readonly label: string
  readonly container: string
  /** True if each `exec` call takes up an SSH session. sshd allows only a few sessions per connection. */
  readonly hasSessionLimit?: boolean
  exec(
    command: readonly string[],
    input: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
    /** `UID:GID`. The default is root. */
    user?: string,
  ): AsyncGenerator<Buffer, CommandExit>
}

/**
 * A shell command that reads a script from the start of stdin and runs it. The rest of stdin is the script's
 * input. The script cannot be an argument, because Docker limits argument size and requires UTF-8.
 */
const LOADER =
  'export LC_ALL=C TZ=UTC; read -r size && script=$(dd bs="$size" count=1 iflag=fullblock status=none) && eval "$script"'
const toCommand = (name: string): string[] => ['sh', '-c', LOADER, `swarmdeck-move-${name}`]
const MAX_OUTPUT_BYTES = 400 * 2 ** 20

function toInput({ text, isLive = false }: Script): Buffer {
  const script = `set ${isLive ? '+e' : '-e'}\n${text}`
  return Buffer.from(`${script.length}\n${script}`, 'latin1')
}

function assertSucceeded(shell: VolumeShell, { name, isLive = false }: Script, exit: CommandExit): void {
  const { code, stderr } = exit
  const diskFull = /No space left on device|quota exceeded/i.exec(stderr)?.[0]
  // BusyBox find can miss files and still exit with 0. Treat a listing as incomplete if it wrote to stderr.
  const isComplete = code === 0 && (name !== 'list' || stderr === '')
  if (diskFull === undefined && code !== null && (isComplete || isLive)) return
  // Show only the reason at the end of the error message, because the rest can contain confidential file
  // names.
  const reason = diskFull ?? /: ([\w /-]+)$/m.exec(stderr)?.[1] ?? `exit code ${code ?? 'unknown'}`
  throw new AppError('host.commandFailed', `The copy failed in ${shell.label}: ${reason}.`, {
    hint: 'Check the node’s disk and connection, then try again.',
  })
}

/** Returns the script's output. Throws AppError `host.commandFailed` if the script fails, or `timeout` if no data flows. */
export async function runScript(shell: VolumeShell, script: Script, signal: AbortSignal): Promise<string> {
  const stop = new AbortController()
  const timer = setTimeout(() => stop.abort(), STALL_TIMEOUT_MS).unref()
  async function* stdin(): AsyncGenerator<Uint8Array> {
    yield toInput(script)
    for await (const chunk of script.input ?? []) {
      timer.refresh()
      yield chunk
    }
  }
  try {
    const running = shell.exec(toCommand(script.name), stdin(), AbortSignal.any([signal, stop.signal]))
    let output = ''
    let next = await running.next()
    for (; next.done !== true; next = await running.next()) {
      timer.refresh()
      output += next.value.toString('latin1')
      if (output.length > MAX_OUTPUT_BYTES) throw tooLargeError()
    }
    assertSucceeded(shell, script, next.value)
    return output
  } catch (error) {
    if (stop.signal.aborted) throw stallError(STALL_TIMEOUT_MS, `the copy of ${shell.label}`)
    throw toAppError(error, shell.label)
  } finally {
    clearTimeout(timer)
    stop.abort()
  }
}

export interface Pipe {
  readonly transfer: Pick<Transfer, 'pipe'>
  readonly source: VolumeShell
  readonly target: VolumeShell
}

/**
 * Pipes the output of `read` on the source into `write` on the target. Errors of `read` are tolerated if `isLive`
 * is true, so the caller must verify the data.
 */
export async function pipeScripts(
  { transfer, source, target }: Pipe,
  { read, write, isLive }: { readonly read: string; readonly write: string; readonly isLive: boolean },
  options: PipeOptions,
): Promise<void> {
  const reader = { name: 'read', text: read, isLive }
  const writer = { name: 'write', text: write }
  const toPipeCommand = ({ container }: VolumeShell, script: Script): PipeCommand => ({
    container,
    command: toCommand(script.name),
    input: toInput(script),
  })
  const result = await transfer
    .pipe(toPipeCommand(source, reader), toPipeCommand(target, writer), options)
    .catch((error: unknown) => {
      throw toAppError(error, source.label)
    })
  // A failed source makes the target fail too. A source without an exit code was cut off by the target.
  if (result.source.code !== null) assertSucceeded(source, reader, result.source)
  assertSucceeded(target, writer, result.target)
  if (!isLive) assertSucceeded(source, reader, result.source)
}

/**
 * Starts a process for each named script in advance, because starting `docker exec` takes longer than
 * running most scripts.
 * A process does nothing until it receives its script. Unused processes exit with the helper container.
 */
export function prestartScripts(shell: VolumeShell, names: readonly string[]): VolumeShell {
  if (shell.hasSessionLimit === true) return shell
  const waiting = names.map((name) => {
    const command = toCommand(name)
    const stdin = Promise.withResolvers<AsyncIterable<Uint8Array>>()
    const stop = new AbortController()
    async function* input(): AsyncGenerator<Uint8Array> {
      yield* await stdin.promise
    }
    const output = shell.exec(command, input(), stop.signal)
    const started = { command, stdin, stop, output, first: output.next(), isAvailable: true }
    // A healthy process waits silently for its script. Early output or an early exit means that the
    // connection was lost, so discard the process.
    const discard = (): void => void (started.isAvailable = false)
    started.first.then(discard, discard)
    return started
  })
  return {
    ...shell,
    async *exec(command, input, signal) {
      signal.throwIfAborted()
      const started = waiting.find((each) => each.isAvailable && each.command.at(-1) === command.at(-1))
      if (started === undefined) return yield* shell.exec(command, input, signal)
      started.isAvailable = false
      signal.addEventListener('abort', () => started.stop.abort(signal.reason), { once: true })
      started.stdin.resolve(input)
      const first = await started.first
      if (first.done === true) return first.value
      yield first.value
      return yield* started.output
    },
  }
}

export interface HelperMounts {
  readonly mounts: ReadonlyArray<{ readonly Type: string } & Readonly<Record<string, unknown>>>
  /** The folder in which the scripts run. */
  readonly workingDir: string
}

interface ShellOptions extends HelperMounts, Omit<HelperOptions, 'needs' | 'about' | 'mounts'> {
  readonly volume: string
  readonly hostname: string
  /** The first image that has the required programs is used. */
  readonly images: readonly string[]
  /** Programs that the image must have, in addition to those that `probeScript` always checks. */
  readonly programs?: readonly string[]
}

/** Starts a helper container that mounts the data. */
export async function openVolumeShell(
  host: Pick<Host, 'engine'>,
  { volume, hostname, workingDir, images, programs = [], ...options }: ShellOptions,
  signal: AbortSignal,
): Promise<Helper & { readonly shell: VolumeShell }> {
  const about = `${volume} on ${hostname}`
  const hasSessionLimit = (await host.engine(signal)).maxSockets !== undefined
  const config = { User: '0', WorkingDir: workingDir }
  // Host paths have the node's own owners and SELinux labels.
  const hasHostPath = options.mounts.some(({ Type }) => Type === 'bind')
  const hostConfig = hasHostPath ? { UsernsMode: 'host', SecurityOpt: ['label=disable'] } : {}
  const probe = { name: 'probe', text: probeScript(programs), isLive: true }
  let reason = ''
  for (const image of images) {
    await using onFailure = new AsyncDisposableStack()
    try {
      const helper = await startHelper(
        host,
        { ...options, needs: 'shell', about, image, config, hostConfig },
        signal,
      )
      const { id } = onFailure.use(helper)
      const shell: VolumeShell = {
        label: about,
        container: id,
        hasSessionLimit,
        async *exec(command, input, each, user) {
          return yield* execStream(await host.engine(each), id, command, { input, user, signal: each })
        },
      }
      if ((await runScript(shell, probe, signal)).endsWith('ready\n')) {
        onFailure.move()
        return { ...helper, shell }
      }
      reason = `The image ${image} lacks a program that is required to copy the data.`
    } catch (error) {
      signal.throwIfAborted()
      if (isNodeUnreachable(error)) throw error
      reason = errorMessage(error)
    }
  }
  throw new AppError('image.unresolved', `No helper container could be started on ${hostname}. ${reason}`, {
    field: 'image',
    hint: 'Choose a helper image that both nodes can pull, such as BusyBox, Alpine or Debian.',
  })
}
