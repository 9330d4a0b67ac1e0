// Starts and stops child processes in the same way on Linux, macOS and Windows.
import { spawn, type ChildProcess, type ChildProcessWithoutNullStreams } from 'node:child_process'
import { statSync } from 'node:fs'
import { posix, win32 } from 'node:path'

export type Environment = Readonly<Record<string, string | undefined>>

export interface ProcessOptions {
  /** Defaults to the current platform. */
  readonly platform?: NodeJS.Platform
  readonly env: Environment
  readonly cwd?: string
}

/** A program with its arguments, or a command line for the system shell (`/bin/sh` or `cmd.exe`). */
export type Command = readonly [program: string, ...args: string[]] | { readonly shell: string }

const isWindows = ({ platform = process.platform }: ProcessOptions): boolean => platform === 'win32'

/** Reads an environment variable, ignoring case on Windows, where PATH is usually spelled `Path`. */
function readVariable(name: string, options: ProcessOptions): string | undefined {
  if (!isWindows(options)) return options.env[name]
  return Object.entries(options.env).find(([key]) => key.toUpperCase() === name)?.[1]
}

const systemProgram = (name: string, options: ProcessOptions): string =>
  win32.join(readVariable('SYSTEMROOT', options) ?? 'C:\\Windows', 'System32', name)

export function isFile(path: string): boolean {
  try {
    return statSync(path).isFile()
  } catch {
    return false
  }
}

/** Returns the absolute path of a program in PATH, or null. The working directory is never searched. */
export function findProgram(name: string, options: ProcessOptions, exists = isFile): string | null {
  const path = isWindows(options) ? win32 : posix
  const names = isWindows(options)
    ? ['.com', '.exe', '.bat', '.cmd'].map((extension) => name + extension)
    : [name]
  const candidates = (readVariable('PATH', options) ?? '')
    .split(path.delimiter)
    .map((folder) => (isWindows(options) ? folder.replaceAll('"', '') : folder))
    .filter((folder) => path.isAbsolute(folder))
    .flatMap((folder) => names.map((file) => path.join(folder, file)))
  return candidates.find((candidate) => exists(candidate)) ?? null
}

export interface SpawnPlan {
  readonly file: string
  readonly args: readonly string[]
  /** Disables Node's argument escaping, because cmd.exe does not understand `\"`. */
  readonly windowsVerbatimArguments?: true
}

/**
 * Returns the file and arguments to pass to `spawn`. On Windows, this function searches PATH itself, for two
 * reasons. Node does not find batch files such as `docker-credential-gcloud.cmd`. Node also prefers a program
 * in the working directory, which may be an untrusted repository.
 */
export function planSpawn(command: Command, options: ProcessOptions, exists = isFile): SpawnPlan {
  if ('shell' in command) {
    if (!isWindows(options)) return { file: '/bin/sh', args: ['-c', command.shell] }
    const args = ['/d', '/s', '/c', `"${command.shell}"`]
    return { file: systemProgram('cmd.exe', options), args, windowsVerbatimArguments: true }
  }
  const [program, ...args] = command
  if (!isWindows(options)) return { file: program, args }
  // Given a bare name, `spawn` would search the working directory, so always pass an absolute path. For a
  // program that is not in PATH, try System32. If it is not there either, `spawn` fails with the usual
  // ENOENT.
  const file = win32.isAbsolute(program)
    ? program
    : (findProgram(program, options, exists) ?? systemProgram(`${program}.exe`, options))
  if (!/\.(?:bat|cmd)$/i.test(file)) return { file, args }
  if (args.some((arg) => /["%!^&|<>\r\n]/.test(arg)))
    throw new Error(`${file} is a batch file, which cannot safely receive these arguments.`)
  const words = [`"${file}"`, ...args.map((arg) => (/^[\w.-]+$/.test(arg) ? arg : `"${arg}"`))]
  return planSpawn({ shell: words.join(' ') }, options)
}

/**
 * Starts a process without a console window or a terminal, so it cannot prompt the user. Stop it with
 * `stopProcessTree`.
 */
export function startProcess(command: Command, options: ProcessOptions): ChildProcessWithoutNullStreams {
  const { file, args, windowsVerbatimArguments } = planSpawn(command, options)
  const child = spawn(file, args, {
    cwd: options.cwd,
    env: { ...options.env },
    // `detached` creates a process group that `stopProcessTree` can signal. It is off on Windows, where it
    // would open a console window.
    detached: !isWindows(options),
    windowsHide: true,
    windowsVerbatimArguments,
  })
  // Ignore write errors, because a program may exit without reading all of its input.
  child.stdin.on('error', () => {})
  return child
}

/**
 * Stops a process that `startProcess` started, along with its descendants. On Windows, they are always
 * force-killed.
 */
export function stopProcessTree(
  child: ChildProcess,
  options: ProcessOptions,
  signal: NodeJS.Signals = 'SIGTERM',
): void {
  if (child.pid === undefined) return
  if (isWindows(options)) {
    // Do not kill a process that has exited: Windows may already have reused its ID.
    if (child.exitCode !== null || child.signalCode !== null) return
    const killDirectly = (): void => void child.kill()
    startProcess([systemProgram('taskkill.exe', options), '/pid', String(child.pid), '/t', '/f'], options)
      .once('error', killDirectly)
      .once('exit', killDirectly)
    return
  }
  try {
    process.kill(-child.pid, signal)
  } catch {
    // The process group has already exited or belongs to root, so it cannot be signaled.
  }
}

export interface RunOptions extends ProcessOptions {
  readonly input?: string
  readonly timeoutMs?: number
  readonly signal?: AbortSignal
}

export interface ProcessResult {
  /** Null if a signal stopped the process. */
  readonly code: number | null
  /** Output beyond `MAX_STDOUT_CHARS` is dropped. */
  readonly stdout: string
  /** Only the last `MAX_STDERR_CHARS` characters are kept. */
  readonly stderr: string
  /** Whether the timeout or the abort signal stopped the process. */
  readonly stopped: boolean
}

const MAX_STDOUT_CHARS = 32 * 2 ** 20
const MAX_STDERR_CHARS = 4000
const FORCE_STOP_AFTER_MS = 1000

/** Runs a command until it exits. Rejects only if the command cannot be started. See `isProgramMissing`. */
export function runProcess(command: Command, options: RunOptions): Promise<ProcessResult> {
  return new Promise((resolve, reject) => {
    const child = startProcess(command, options)
    let stdout = ''
    let stderr = ''
    let stopped = false
    let forceTimer: NodeJS.Timeout | undefined
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      if (stdout.length < MAX_STDOUT_CHARS) stdout += text
    })
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      stderr = (stderr + text).slice(-MAX_STDERR_CHARS)
    })
    const stop = (): void => {
      if (forceTimer !== undefined) return
      // If the command has already exited, leave its background processes running.
      stopped = child.exitCode === null
      if (stopped) stopProcessTree(child, options)
      forceTimer = setTimeout(() => {
        if (stopped) stopProcessTree(child, options, 'SIGKILL')
        // A background process may still hold the pipes open, which would prevent the 'close' event.
        child.stdout.destroy()
        child.stderr.destroy()
      }, FORCE_STOP_AFTER_MS)
    }
    const timer = options.timeoutMs === undefined ? undefined : setTimeout(stop, options.timeoutMs)
    options.signal?.addEventListener('abort', stop, { once: true })
    if (options.signal?.aborted === true) stop()
    child.once('error', reject)
    child.once('close', (code) => {
      clearTimeout(timer)
      clearTimeout(forceTimer)
      options.signal?.removeEventListener('abort', stop)
      resolve({ code, stdout, stderr, stopped })
    })
    child.stdin.end(options.input)
  })
}

/**
 * Makes untrusted text safe to pass to a shell command in an environment variable. cmd.exe expands `%NAME%`
 * before it parses the line, so `&` or `|` in the value could inject commands. POSIX shells are not affected.
 */
export const sanitizeShellVariable = (value: string, platform = process.platform): string =>
  platform === 'win32' ? value.replaceAll('"', "'").replaceAll(/[&|<>^\r\n]/g, ' ') : value

export const isProgramMissing = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && error.code === 'ENOENT'
