// On macOS, an app started from the Dock or Finder gets a minimal PATH and none of the variables from the
// user's shell profile. This module starts a login shell to read those variables.
import { randomUUID } from 'node:crypto'
import { posix } from 'node:path'
import { startProcess, stopProcessTree, type ProcessOptions } from './processes.ts'

const SHELL_TIMEOUT_MS = 5000
const MAX_OUTPUT_CHARS = 2 ** 20
const IMPORTED_VARIABLE = /^(?:PATH|SSH_AUTH_SOCK|DOCKER_\w+)$/

interface LoginShellOptions extends Pick<ProcessOptions, 'env'> {
  readonly platform: NodeJS.Platform
  readonly timeoutMs?: number
}

/**
 * Returns the variables to merge into `process.env`: PATH, SSH_AUTH_SOCK and DOCKER_*. They are returned only
 * if the app was started on macOS without a terminal. Never rejects: if the shell fails, the usual install
 * folders are still added to PATH.
 */
export async function loginShellEnvironment(options: LoginShellOptions): Promise<Record<string, string>> {
  const { platform, env } = options
  if (platform !== 'darwin' || env['TERM'] !== undefined) return {}
  const variables = await readShellVariables(options).catch((): Record<string, string> => ({}))
  const folders = [
    ...(variables['PATH'] ?? '').split(':'),
    ...(env['PATH'] ?? '/usr/bin:/bin:/usr/sbin:/sbin').split(':'),
    // Homebrew and Docker Desktop install their programs here.
    '/opt/homebrew/bin',
    '/usr/local/bin',
    posix.join(env['HOME'] ?? '', '.docker/bin'),
  ]
  // Drop relative PATH entries such as `.`. They would let a cloned repository supply the programs that
  // Swarmdeck runs.
  return { ...variables, PATH: [...new Set(folders.filter((folder) => posix.isAbsolute(folder)))].join(':') }
}

function readShellVariables(options: LoginShellOptions): Promise<Record<string, string>> {
  return new Promise((resolve, reject) => {
    const shell = options.env['SHELL'] || '/bin/zsh'
    const id = randomUUID()
    const marker = `<${id}>`
    // awk prints the environment the same way in every shell. A marker separates the variables from other
    // output. It is split into pieces here, so that a shell that echoes this command does not print a false
    // marker.
    const program = `BEGIN { m = "<" "${id}" ">"; for (name in ENVIRON) printf "%s%s=%s", m, name, ENVIRON[name]; print m m }`
    // Pass -i because only an interactive zsh reads .zshrc. csh and tcsh reject -l together with other flags.
    const flags = shell.endsWith('csh') ? ['-i', '-c'] : ['-i', '-l', '-c']
    const child = startProcess([shell, ...flags, `/usr/bin/awk '${program}'`], options)
    let output = ''
    const finish = (variables: Record<string, string>): void => {
      clearTimeout(timer)
      resolve(variables)
    }
    const timer = setTimeout(() => {
      // Interactive shells ignore SIGTERM.
      stopProcessTree(child, options, 'SIGKILL')
      finish({})
    }, options.timeoutMs ?? SHELL_TIMEOUT_MS)
    // Do not wait for stdout to close. A program started by the shell profile may keep it open.
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      output = (output + text).slice(-MAX_OUTPUT_CHARS)
      const end = output.indexOf(marker + marker)
      if (end !== -1) finish(parseVariables(output.slice(0, end).split(marker).slice(1)))
    })
    child.stderr.resume()
    child.stdin.end()
    child.once('error', reject)
    child.once('close', () => finish({}))
  })
}

function parseVariables(assignments: readonly string[]): Record<string, string> {
  const variables: Record<string, string> = {}
  for (const assignment of assignments) {
    const [, name = '', value = ''] = /^(\w+)=(.*)$/s.exec(assignment) ?? []
    if (IMPORTED_VARIABLE.test(name)) variables[name] = value
  }
  return variables
}
