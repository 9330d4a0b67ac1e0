// A fake Host whose script results and engine are supplied by the test.
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { Host, Shell, ShellOptions, ShellResult } from '#core/hosts/host.ts'

export interface ScriptRun {
  readonly script: string
  readonly asRoot: boolean
  /** The script's stdin as text, or an empty string. */
  readonly input: string
  readonly signal: AbortSignal
}

type ScriptResult = Partial<ShellResult>

export interface FakeHost extends Host {
  /** All scripts that ran, in order. */
  readonly ran: readonly ScriptRun[]
  readonly closed: boolean
}

/**
 * @param options.run handles each script. The result defaults to exit code 0 and no output. The function may
 *   also throw, or wait until the signal aborts. If it is omitted, the host has no shell.
 * @param options.engine an engine, or an error to throw instead. Defaults to a `docker.notFound` error.
 */
export function fakeHost(options: {
  address?: string
  run?: (script: string, asRoot: boolean, ran: ScriptRun) => ScriptResult | Promise<ScriptResult>
  engine?: Engine | Error | (() => Promise<Engine>)
}): FakeHost {
  const ran: ScriptRun[] = []
  let closed = false
  const { run: respond, engine } = options
  const run = async (script: string, shellOptions: ShellOptions): Promise<ShellResult> => {
    shellOptions.signal.throwIfAborted()
    const call: ScriptRun = {
      script,
      asRoot: shellOptions.asRoot ?? false,
      input: await textOf(shellOptions.input),
      signal: shellOptions.signal,
    }
    ran.push(call)
    const result = { code: 0, stdout: '', stderr: '', ...(await respond?.(script, call.asRoot, call)) }
    shellOptions.signal.throwIfAborted()
    if (result.stdout !== '') shellOptions.onOutput?.(result.stdout, 'stdout')
    if (result.stderr !== '') shellOptions.onOutput?.(result.stderr, 'stderr')
    return result
  }
  const runOrThrow = async (script: string, shellOptions: ShellOptions): Promise<string> => {
    const { code, stdout, stderr } = await run(script, shellOptions)
    if (code === 0) return stdout
    throw new AppError('host.commandFailed', `A command exited with status ${code}: ${stderr}`, {
      details: { code, said: stderr },
    })
  }
  const shell: Shell = {
    run,
    runOrThrow,
    bytes: async function* (script, shellOptions) {
      yield Buffer.from(await runOrThrow(script, shellOptions), 'latin1')
    },
  }
  return {
    address: options.address ?? 'root@fake',
    ran,
    get closed() {
      return closed
    },
    shell: async () => {
      if (respond) return shell
      throw new AppError('host.noShell', 'This machine has no shell.')
    },
    engine: async () => {
      if (typeof engine === 'function') return engine()
      if (engine instanceof Error) throw engine
      if (engine) return engine
      throw new AppError('docker.notFound', 'There is no Docker engine here.')
    },
    close: async () => {
      closed = true
    },
  }
}

async function textOf(input: ShellOptions['input']): Promise<string> {
  if (input === undefined) return ''
  if (typeof input === 'string') return input
  const chunks: Uint8Array[] = []
  for await (const chunk of input) chunks.push(chunk)
  return Buffer.concat(chunks).toString('latin1')
}
