// Runs a file script in a container, and explains its failure.
import { AppError } from '#shared/errors.ts'
import { execStream, type ExecResult } from '#core/docker/containerExec.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import type { TaskContainer } from '../tasks/index.ts'
import { toCommand, type ScriptName } from './fileScripts.ts'
import { FILE_EXIT } from '#shared/model/containers/containerFile.ts'

/** A task's container, or a helper container that mounts a volume or host path. */
export interface FileContainer extends TaskContainer {
  /** The folder in which a helper container has the data. Absent for a task. */
  readonly root?: string
  readonly isSingleFile?: boolean
}

interface ScriptCall {
  readonly script: ScriptName
  readonly path: string
  readonly args?: readonly string[]
  /** Called for each attempt. */
  readonly input?: () => AsyncIterable<Uint8Array>
  /** If set, no other user is tried. */
  readonly user?: string
}
type Exit = Omit<ExecResult, 'stdout'>

const STALL_TIMEOUT_MS = 45_000
/** These scripts print nothing while they work through any number of files. */
const LONG_SCRIPTS: readonly ScriptName[] = ['readable', 'remove', 'extract', 'place']
const LONG_TIMEOUT_MS = 12 * 3600_000
const DENIED = /(?:Permission denied|Operation not permitted)$/m

export const noShellError = ({ name, isRunning }: FileContainer): AppError =>
  new AppError(
    'terminal.noShell',
    isRunning
      ? `The image of ${name} lacks a shell or the basic programs that change files.`
      : `${name} is not running.`,
    { hint: 'If the file is in a volume or host folder, change it there.' },
  )
export const isNoShell = (error: unknown): boolean =>
  error instanceof AppError && error.code === 'terminal.noShell'

export const notRespondingError = ({ name, node }: Pick<FileContainer, 'name' | 'node'>): AppError =>
  new AppError('timeout', `The storage of ${name} on ${node} is not responding.`, {
    hint: 'If the files are on a network share, check that its server is running and that the node can reach it.',
  })

export const changedError = (path: string): AppError =>
  new AppError('file.changed', `${path} was not saved, because it changed after you opened it.`)

async function* attempt(
  container: FileContainer,
  { script, path, args = [], input }: ScriptCall,
  user: string,
  signal: AbortSignal,
): AsyncGenerator<Buffer, Exit & { readonly hasOutput: boolean }> {
  const { engine, id, name, root = '' } = container
  const stop = new AbortController()
  const running = execStream(engine, id, toCommand(script, [root, path, ...args]), {
    signal: AbortSignal.any([signal, stop.signal]),
    user,
    env: [`RUN_AS=${user}`],
    ...(input && { input: input() }),
  })
  const timeoutMs = LONG_SCRIPTS.includes(script) ? LONG_TIMEOUT_MS : STALL_TIMEOUT_MS
  let hasEnded = false
  try {
    for (let hasOutput = false; ; hasOutput = true) {
      const timer = setTimeout(() => stop.abort(), timeoutMs).unref()
      const next = await running.next().finally(() => clearTimeout(timer))
      hasEnded = next.done === true
      if (next.done === true) return { ...next.value, hasOutput }
      yield next.value
    }
  } catch (thrown) {
    if (stop.signal.aborted) throw notRespondingError(container)
    const error = toAppError(thrown, `${path} in ${name}`)
    if (isNoShell(error)) throw noShellError(container)
    // The task has just stopped, or a socket proxy blocks exec.
    if (root === '' && /^engine\.(?:conflict|invalid)$/.test(error.code))
      throw new AppError('terminal.noShell', error.message, { hint: error.hint })
    throw error
  } finally {
    if (!hasEnded) stop.abort()
  }
}

/**
 * Yields the script's output, and returns the user that ran it. Root has no special rights on a share with
 * root_squash or in a task without capabilities, so the owners of the path and its folders are tried next.
 * A script can name another owner to try on stderr.
 */
export async function* streamFileScript(
  container: FileContainer,
  call: ScriptCall,
  signal: AbortSignal,
): AsyncGenerator<Buffer, string> {
  if (!container.isRunning) throw noShellError(container)
  const users = new Set([call.user ?? '0:0'])
  let failure: Exit = { code: null, stderr: '' }
  for (const user of users) {
    const exit = yield* attempt(container, call, user, signal)
    if (exit.code === 0) return user
    failure = exit
    if (call.user !== undefined || exit.hasOutput || !DENIED.test(exit.stderr) || users.size > 10) break
    for (const owner of exit.stderr.match(/(?<=^owner )\d+:\d+$/gm) ?? []) users.add(owner)
    const { output } = await collect(attempt(container, { script: 'owners', path: call.path }, user, signal))
    for (const owner of output.toString().match(/^\d+:\d+$/gm) ?? []) users.add(owner)
  }
  throw explainExit(container, call, failure)
}

export async function runFileScript(container: FileContainer, call: ScriptCall, signal: AbortSignal) {
  const { output, result } = await collect(streamFileScript(container, call, signal))
  return { output, user: result }
}

async function collect<T>(running: AsyncGenerator<Buffer, T>) {
  const chunks: Buffer[] = []
  let next = await running.next()
  for (; next.done !== true; next = await running.next()) chunks.push(next.value)
  return { output: Buffer.concat(chunks), result: next.value }
}

const HINTS: ReadonlyArray<readonly [reason: RegExp, hint: string]> = [
  [/Read-only/, 'If a task mounts the file read-only, change it in its volume or host folder instead.'],
  [/No space|quota/i, 'Free up space, then try again.'],
  [
    DENIED,
    'Check the owner and mode of the file and its folder. If several users own the files on an NFS share, export it with no_root_squash and without all_squash.',
  ],
  [/busy/, 'The file is mounted or in use. To change a mounted file, edit it instead of replacing it.'],
]

function explainExit(container: FileContainer, { script, path }: ScriptCall, { code, stderr }: Exit) {
  const { name } = container
  const subject = script === 'place' ? `An existing entry in ${path}` : path
  const refuse = (problem: string, hint: string) =>
    new AppError('engine.invalid', `${subject} ${problem}.`, { hint })
  if (code === 127) return noShellError(container)
  if (code === FILE_EXIT.changed) return changedError(path)
  if (code === FILE_EXIT.exists)
    return new AppError('object.name', 'A file or folder with this name already exists.', { field: 'name' })
  if (code === FILE_EXIT.outside)
    return refuse(
      `uses a link that is broken or leads out of ${name}`,
      container.root
        ? 'A link with an absolute path works only in a task’s files. Open it there, or open its target directly.'
        : 'Open the link’s target directly.',
    )
  if (code === FILE_EXIT.notRegular)
    return refuse('is a folder, device, socket or pipe', 'Choose a regular file.')
  if (code === FILE_EXIT.mounted)
    return refuse(
      'is a mount point or contains one',
      'Change the files inside it, or remove the mount first.',
    )
  const reason = /.*: ([\w /-]+)$/m.exec(stderr)?.[1] ?? 'The operation was interrupted'
  if (reason.startsWith('No such file'))
    return new AppError('engine.notFound', `${path} does not exist in ${name}.`, {
      ...(path.includes('\uFFFD') && { hint: 'The name is not valid UTF-8. Rename it in a terminal.' }),
    })
  const hint = HINTS.find(([pattern]) => pattern.test(reason))?.[1] ?? 'Refresh the list, then try again.'
  return refuse(`in ${name}: ${reason}`, hint)
}
