// A fake Host whose script results and engine are supplied by the test.
import { AppError } from '../../shared/errors.ts'
import type { Engine } from '../../main/core/docker/engine.ts'
import type { Host, Shell, ShellOptions, ShellResult } from '../../main/core/hosts/host.ts'

export interface Ran {
  readonly script: string
  readonly asRoot: boolean
  /** The script's stdin as text, or an empty string. */
  readonly input: string
  readonly signal: AbortSignal
}

type Answer = Partial<ShellResult>

export interface FakeHost extends Host {
  /** All scripts that ran, in order. */
  readonly ran: readonly Ran[]
  readonly closed: boolean
}

/**
 * @param options.run returns a script's result, which defaults to exit code 0 and no output. It may throw or wait
 *   for the signal. If omitted, the host has no shell.
 * @param options.engine an engine, or an error to throw instead. Defaults to a `docker.notFound` error.
 */
export function fakeHost(options: {
  address?: string
  run?: (script: string, asRoot: boolean, ran: Ran) => Answer | Promise<Answer>
  engine?: Engine | Error | (() => Promise<Engine>)
}): FakeHost {
  const ran: Ran[] = []
  let closed = false
  const { run: answer, engine } = options
  const run = async (script: string, given: ShellOptions): Promise<ShellResult> => {
    given.signal.throwIfAborted()
    const one: Ran = {
      script,
      asRoot: given.asRoot ?? false,
      input: await textOf(given.input),
      signal: given.signal,
    }
    ran.push(one)
    const said = { code: 0, stdout: '', stderr: '', ...(await answer?.(script, one.asRoot, one)) }
    given.signal.throwIfAborted()
    if (said.stdout !== '') given.onOutput?.(said.stdout, 'stdout')
    if (said.stderr !== '') given.onOutput?.(said.stderr, 'stderr')
    return said
  }
  const must = async (script: string, given: ShellOptions): Promise<string> => {
    const { code, stdout, stderr } = await run(script, given)
    if (code === 0) return stdout
    throw new AppError('host.commandFailed', `A command ended with status ${code}: ${stderr}`, {
      details: { code, said: stderr },
    })
  }
  const shell: Shell = {
    run,
    must,
    bytes: async function* (script, given) {
      yield Buffer.from(await must(script, given), 'latin1')
    },
  }
  return {
    address: options.address ?? 'root@fake',
    ran,
    get closed() {
      return closed
    },
    shell: async () => {
      if (answer) return shell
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
  const pieces: Uint8Array[] = []
  for await (const piece of input) pieces.push(piece)
  return Buffer.concat(pieces).toString('latin1')
}
