// Runs child processes, captures their output, and tracks them so that they can be stopped on exit.
import { type ChildProcess, spawn } from 'node:child_process'

export interface RunOptions {
  readonly cwd?: string
  readonly env?: NodeJS.ProcessEnv
  /** Prints the output live, in addition to capturing it. */
  readonly show?: boolean
  readonly onOutput?: (text: string) => void
  /** The process and its children are killed after this many milliseconds. */
  readonly timeout?: number
  /** `stopAll` lets the process finish. */
  readonly outlivesParent?: boolean
}
export interface ProcessResult {
  readonly code: number
  /** Both stdout and stderr. */
  readonly output: string
  readonly stdout: string
}

const running = new Set<ChildProcess>()

/** Never rejects. The exit code is 127 if the program cannot start, and 128 if it is killed. */
export function run(
  command: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<ProcessResult> {
  const { show = false, onOutput, timeout, outlivesParent = false, ...spawnOptions } = options
  // A separate process group lets `stop` kill the children too. On Windows, they would open console windows.
  const child = spawn(command, args, {
    ...spawnOptions,
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: process.platform !== 'win32',
  })
  if (!outlivesParent) running.add(child)
  let output = ''
  let stdout = ''
  const capture = (target: NodeJS.WriteStream) => (chunk: Buffer) => {
    output += chunk.toString()
    if (target === process.stdout) stdout += chunk.toString()
    onOutput?.(chunk.toString())
    if (show) target.write(chunk)
  }
  child.stdout.on('data', capture(process.stdout))
  child.stderr.on('data', capture(process.stderr))
  const timer =
    timeout === undefined
      ? undefined
      : setTimeout(() => {
          output += `\nstopped after ${timeout / 1000} s\n`
          stop(child)
        }, timeout)
  return new Promise((resolve) => {
    const end = (code: number) => {
      clearTimeout(timer)
      running.delete(child)
      resolve({ code, output, stdout })
    }
    child.on('error', (error) => {
      output += `${command}: ${error.message}\n`
      end(127)
    })
    child.on('close', (code) => end(code ?? 128))
  })
}

/** Kills all remaining processes that `run` started. */
export function stopAll(): void {
  for (const child of running) stop(child)
}

function stop(child: ChildProcess): void {
  try {
    if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL')
  } catch {
    child.kill('SIGKILL')
  }
}
