// Finds out whether a node's own Docker CLI can run one end of a transfer, and builds its commands.
import { randomBytes } from 'node:crypto'
import { gzipSync } from 'node:zlib'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { shellLine, shellQuote } from '#shared/text/shellQuote.ts'
import type { Host, Shell, ShellOptions } from '../hosts/host.ts'
import { runAsRootIfPossible } from '../hosts/runAsRootIfPossible.ts'
import { ScriptLines } from '../hosts/scriptOutputLines.ts'
import { readInfo } from '../docker/api/system.ts'
import type { CommandExit, PipeCommand } from './pipe.ts'

export interface NodeCli {
  readonly host: Host
  readonly shell: Shell
  /** Whether the Docker CLI needs sudo. */
  readonly asRoot: boolean
  /** The login user. */
  readonly user: string
  readonly hasSshClient: boolean
  readonly hasZstd: boolean
  /** The address and port on which sshd accepted Swarmdeck's connection, after any NAT. */
  readonly sshd: { readonly address: string; readonly port: number } | null
}

/** A command line on a node, with the start of its stdin. */
export interface NodeCommand {
  readonly line: string
  readonly input?: Uint8Array | undefined
}

const CACHE_MS = 5 * 60_000
const MAX_STDERR_CHARS = 4000
const DAEMON_ID_SCRIPT = `echo "daemon $(docker info --format '{{.ID}}' 2>/dev/null)"`
const PROBE_SCRIPT = `has() { for each; do command -v "$each" >/dev/null || return; done; }
has docker base64 gzip dd mkfifo || exit 0
has ssh ssh-keygen && echo has ssh
has zstd && echo has zstd
echo "user $(id -un)"
echo "connection $SSH_CONNECTION"
${DAEMON_ID_SCRIPT}`

const cache = new WeakMap<Host, { readonly cli: NodeCli | null; readonly until: number }>()

/** Returns null if the node has no shell, or no CLI that reaches the node's engine. Changes nothing on the node. */
export async function findNodeCli(host: Host, signal: AbortSignal): Promise<NodeCli | null> {
  const cached = cache.get(host)
  if (cached !== undefined && performance.now() < cached.until) return cached.cli
  const cli = await probe(host, signal).catch((error: unknown) => {
    if (error instanceof AppError && error.code === 'host.noShell') return null
    throw error
  })
  cache.set(host, { cli, until: performance.now() + CACHE_MS })
  return cli
}

async function probe(host: Host, signal: AbortSignal): Promise<NodeCli | null> {
  const shell = await host.shell(signal)
  const [{ stdout }, info] = await Promise.all([
    shell.run(PROBE_SCRIPT, { signal }),
    host.engine(signal).then((engine) => readInfo(engine, signal, { about: 'the engine' })),
  ])
  const lines = new ScriptLines(stdout)
  const [user] = lines.all('user')
  if (user === undefined) return null
  const { ID: id } = z.object({ ID: z.string() }).parse(info)
  const reachesEngine = (output = ''): boolean => new ScriptLines(output).all('daemon').includes(id)
  const asRoot = !reachesEngine(stdout)
  if (asRoot && !reachesEngine((await runAsRootIfPossible(host, DAEMON_ID_SCRIPT, signal))?.stdout))
    return null
  const [, , address, port] = lines.all('connection')[0]?.split(' ') ?? []
  return {
    host,
    shell,
    asRoot,
    user,
    hasSshClient: lines.all('has').includes('ssh'),
    hasZstd: lines.all('has').includes('zstd'),
    sshd: address === undefined || port === undefined ? null : { address, port: Number(port) },
  }
}

export function toNodeCommand({ container, command, user, env = [], input }: PipeCommand): NodeCommand {
  // Pass the values through the environment, because arguments are visible in the node's process list.
  const exports = env.map((variable) => `export ${shellQuote(variable)}; `).join('')
  const flags = [
    ...env.flatMap((variable) => ['--env', variable.split('=')[0] ?? '']),
    ...(user === undefined ? [] : ['--user', user]),
  ]
  return { line: exports + shellLine(['docker', 'exec', '-i', ...flags, container, ...command]), input }
}

/** Returns a command that prints `input`. It is part of the script, because a script with streamed input cannot be stopped. */
export const printInput = (input: Uint8Array | undefined): string =>
  input === undefined ? ':' : `printf %s '${gzipSync(input).toString('base64')}' | base64 -d | gzip -d`

/**
 * Separates a script's status reports from the rest of its stderr. POSIX sh returns only the last exit code of a
 * pipeline, so the other stages report theirs with the shell function `report NAME NUMBER`.
 */
export class ScriptReports {
  readonly #marker = randomBytes(8).toString('hex')
  readonly #values = new Map<string, number>()
  readonly #onReport: (name: string, value: number) => void
  #stderr = ''
  #partialLine = ''

  constructor(onReport: (name: string, value: number) => void = () => {}) {
    this.#onReport = onReport
  }

  /** Defines `report`, and `run`, which runs the command and reports its exit code. */
  define({ line }: NodeCommand): string {
    return `report() { echo "${this.#marker} $1 $2" >&2; }\nrun() { ( ${line} ); report exit $?; }`
  }

  get(name: string): number | undefined {
    return this.#values.get(name)
  }

  get exit(): CommandExit {
    return { code: this.get('exit') ?? null, stderr: this.#stderr + this.#partialLine }
  }

  toShellOptions({ asRoot }: NodeCli, signal: AbortSignal, onStdout?: (text: string) => void): ShellOptions {
    return {
      signal,
      asRoot,
      onOutput: (text, from) => (from === 'stdout' ? onStdout?.(text) : this.#read(text)),
    }
  }

  #read(text: string): void {
    const lines = (this.#partialLine + text).split('\n')
    this.#partialLine = (lines.pop() ?? '').slice(-MAX_STDERR_CHARS)
    for (const line of lines) {
      const [output = '', report] = line.split(`${this.#marker} `)
      if (this.#stderr.length < MAX_STDERR_CHARS)
        this.#stderr += report === undefined ? `${output}\n` : output
      if (report === undefined) continue
      const [name = '', value] = report.split(' ')
      this.#values.set(name, Number(value))
      this.#onReport(name, Number(value))
    }
  }
}

export const brokenPipeError = (stderr: string): AppError =>
  new AppError('link.lost', 'The transfer between the nodes was interrupted.', {
    hint: 'Check both nodes and the network between them, then try again.',
    // Other lines may name the user's files.
    details: { said: /^(?:ssh|mux_client\w*|mkdir|mkfifo|gzip|zstd): .*/m.exec(stderr)?.[0] ?? '' },
  })
