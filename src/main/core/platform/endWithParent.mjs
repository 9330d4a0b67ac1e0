// A program and the child that runs in its place end together. Plain JavaScript, because scripts need it before TypeScript
// can run, on an old Node too.
import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'

/** Set for a program that Swarmdeck itself starts. */
const mark = 'SWARMDECK_ENDS_WITH_PARENT'

/** The environment of a child that calls `endWithParent`. */
export const endingWithParent = { [mark]: '1' }

let parentWatch

/**
 * Sends this process SIGTERM once its parent is gone, even by SIGKILL: nobody could stop it from there any more. Only
 * where npm, npx or Swarmdeck is the parent: what a shell starts in the background may outlive the shell.
 */
export function endWithParent() {
  if (process.env[mark] === undefined && process.env.npm_lifecycle_event === undefined) return
  const parent = process.ppid
  const npm = isShell(parent) ? parentOf(parent) : null
  parentWatch = setInterval(() => {
    if (process.ppid === parent && isThere(parent) && (npm === null || parentOf(parent) === npm)) return
    stopWatchingParent()
    process.kill(process.pid, 'SIGTERM')
  }, 500)
  parentWatch.unref()
}

/** For a process that is already shutting down: the SIGTERM from `endWithParent` would count as a second signal. */
export function stopWatchingParent() {
  clearInterval(parentWatch)
}

/**
 * Runs a program in place of this one: signals reach it, and it ends when this process is killed. Resolves to its exit code;
 * rejects where it cannot be started. `onStart` gets the child.
 */
export async function runInstead(command, args, { onStart, ...options } = {}) {
  const env = { ...(options.env ?? process.env), ...endingWithParent }
  const child = spawn(command, args, { stdio: 'inherit', ...options, env })
  // The terminal sends Ctrl-C to the whole group already.
  const pass = (signal) => {
    if (signal !== 'SIGINT' || !process.stdin.isTTY) child.kill(signal)
  }
  const signals = ['SIGTERM', 'SIGHUP', 'SIGINT']
  for (const signal of signals) process.on(signal, pass)
  onStart?.(child)
  try {
    return await new Promise((resolve, reject) => {
      child.on('error', reject)
      child.on('close', (code, signal) => resolve(code ?? (signal === 'SIGINT' ? 130 : 143)))
    })
  } finally {
    for (const signal of signals) process.off(signal, pass)
  }
}

/** On Linux the shell that npm starts a script with stays between the two, and outlives npm. */
const isShell = (pid) => /^([^\0]*\/)?(ba|da)?sh\0-c\0/.test(readProc(pid, 'cmdline') ?? '')

/** Null where the system has no /proc. */
const parentOf = (pid) => /^PPid:\s*(\d+)$/m.exec(readProc(pid, 'status') ?? '')?.[1] ?? null

function readProc(pid, name) {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8')
  } catch {
    return null
  }
}

/** On Windows an orphan keeps the number of its parent. */
function isThere(pid) {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return error.code === 'EPERM'
  }
}
