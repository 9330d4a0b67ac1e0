// Makes a child process exit when its parent exits. This file is plain JavaScript, because the launch scripts
// import it on Node versions that cannot run TypeScript.
import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'

/** Swarmdeck sets this environment variable on its child processes to enable `endWithParent` in them. */
const MARKER_VARIABLE = 'SWARMDECK_ENDS_WITH_PARENT'

/** Add this to a child's environment, so that the child's call to `endWithParent` takes effect. */
export const endingWithParent = { [MARKER_VARIABLE]: '1' }

let parentWatch

/**
 * Sends SIGTERM to this process when its parent exits or is killed, so that the process is not orphaned.
 * Applies only if the parent is npm, npx or Swarmdeck. A process started from a shell may be a background job
 * that should outlive the shell.
 */
export function endWithParent() {
  if (process.env[MARKER_VARIABLE] === undefined && process.env.npm_lifecycle_event === undefined) return
  const parent = process.ppid
  const npm = isShell(parent) ? parentOf(parent) : null
  parentWatch = setInterval(() => {
    if (process.ppid === parent && isRunning(parent) && (npm === null || parentOf(parent) === npm)) return
    stopWatchingParent()
    process.kill(process.pid, 'SIGTERM')
  }, 500)
  parentWatch.unref()
}

/** Call when shutdown starts. Otherwise, the parent's exit would send this process a second SIGTERM. */
export function stopWatchingParent() {
  clearInterval(parentWatch)
}

/**
 * Runs a program in a child process that acts as a replacement for this process, like `exec` in a shell.
 * Signals are forwarded to the program. A program that calls `endWithParent` also exits when this process is
 * killed. `onStart` receives the child process.
 * Resolves to the program's exit code, or rejects if the program cannot be started.
 */
export async function runInstead(command, args, { onStart, ...options } = {}) {
  const env = { ...(options.env ?? process.env), ...endingWithParent }
  const child = spawn(command, args, { stdio: 'inherit', ...options, env })
  // Do not forward Ctrl-C from a terminal, because the terminal already signals the whole process group.
  const forwardSignal = (signal) => {
    if (signal !== 'SIGINT' || !process.stdin.isTTY) child.kill(signal)
  }
  const signals = ['SIGTERM', 'SIGHUP', 'SIGINT']
  for (const signal of signals) process.on(signal, forwardSignal)
  onStart?.(child)
  try {
    return await new Promise((resolve, reject) => {
      child.on('error', reject)
      child.on('close', (code, signal) => resolve(code ?? (signal === 'SIGINT' ? 130 : 143)))
    })
  } finally {
    for (const signal of signals) process.off(signal, forwardSignal)
  }
}

/**
 * Whether the process is a `sh -c` shell. On Linux, npm runs scripts through such a shell, which keeps
 * running after npm exits. To notice that npm has exited, `endWithParent` also watches the shell's parent.
 */
const isShell = (pid) => /^([^\0]*\/)?(ba|da)?sh\0-c\0/.test(readProc(pid, 'cmdline') ?? '')

/** Returns the parent process ID, or null on systems without /proc. */
const parentOf = (pid) => /^PPid:\s*(\d+)$/m.exec(readProc(pid, 'status') ?? '')?.[1] ?? null

function readProc(pid, name) {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8')
  } catch {
    return null
  }
}

/** Detects the parent's exit on Windows, where the ppid of an orphaned process does not change. */
function isRunning(pid) {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return error.code === 'EPERM'
  }
}
