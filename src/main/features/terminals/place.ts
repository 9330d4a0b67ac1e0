// Where a shell runs: in a container, or on a machine. Both start it with a terminal and run short scripts beside it.
import type { Duplex } from 'node:stream'
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { TerminalSize } from '../../../shared/model/terminal.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { engineRequest } from '../../core/docker/engineRequest.ts'
import type { Host } from '../../core/hosts/host.ts'
import { toAppError } from '../../core/docker/toAppError.ts'
import {
  busyScript,
  hangUpScript,
  programScript,
  sizeScript,
  startWords,
  type ShellFacts,
} from './shellScripts.ts'

/** A shell under way. */
export interface Pty {
  /** Emits `silent` with true when its node does not answer, and with false when it does again. */
  readonly stream: Duplex
  resize(size: TerminalSize, shell: ShellFacts): Promise<void>
  /** Its status; null where a signal ended it, or nobody knows. Rejects with `link.lost` where the link broke before. */
  readonly ended: Promise<number | null>
  /** Of a program that does not introduce itself. */
  readonly facts?: ShellFacts
  /** Lets go of it here; over there it may go on. */
  close(): void
}

export interface Place {
  /** @param mark what the shell introduces itself with @param shell empty: the best one there */
  start(mark: string, shell: string, size: TerminalSize, signal: AbortSignal): Promise<Pty>
  /** Starts a program with its arguments, also where there is no shell. Absent where only shells are started. */
  startProgram?(words: readonly string[], size: TerminalSize, signal: AbortSignal): Promise<Pty>
  /** The program in the foreground; null where the shell waits for a command. */
  program(shell: ShellFacts, signal: AbortSignal): Promise<string | null>
  /** Whether anything runs in the shell, also in the background. */
  isBusy(shell: ShellFacts, signal: AbortSignal): Promise<boolean>
  /** Ends the shell, and what runs in it. */
  hangUp(shell: ShellFacts, signal: AbortSignal): Promise<void>
  /** What becomes of the shell when its link breaks, for the user. */
  readonly afterLoss: string
}

export type ReachHost = (signal: AbortSignal) => Promise<Host>

/** Of a container on the machine that `reach` leads to. @param user empty: the container's default */
export function containerPlace(reach: ReachHost, container: string, user: string, name: string): Place {
  const engineOf = async (signal: AbortSignal): Promise<Engine> => (await reach(signal)).engine(signal)
  const asUser = user === '' ? {} : { User: user }
  const run = async (script: string, signal: AbortSignal): Promise<string> => {
    const { docker } = await engineOf(signal)
    const exec = await docker.getContainer(container).exec({
      AttachStdout: true,
      Cmd: ['sh', '-c', script],
      ...asUser,
      abortSignal: signal,
    })
    return textOf(await exec.start({ abortSignal: signal }))
  }
  const open = async (words: readonly string[], size: TerminalSize, signal: AbortSignal) => {
    try {
      const engine = await engineOf(signal)
      if (engine.hasRoom?.() === false)
        throw new AppError(
          'terminal.tooMany',
          'Enough terminals are open over this link: the SSH server there allows a limited number of sessions.',
          {
            hint: 'Close another terminal on this node, or allow stream-local forwarding in sshd_config there: it has no such limit.',
          },
        )
      const exec = await engine.docker.getContainer(container).exec({
        AttachStdin: true,
        AttachStdout: true,
        AttachStderr: true,
        Tty: true,
        Cmd: [...words],
        Env: ['TERM=xterm-256color'],
        ...asUser,
        abortSignal: signal,
      })
      const stream = await exec.start({ hijack: true, stdin: true, Tty: true })
      const resize = async ({ cols, rows }: TerminalSize): Promise<void> => {
        await exec.resize({ w: cols, h: rows })
      }
      // The script sets the size too, where there is an stty.
      await resize(size).catch(() => {})
      const { id } = exec
      return { id, stream, resize, ended: endOf(stream, engine, id), close: () => stream.destroy() }
    } catch (error) {
      throw toAppError(error, name)
    }
  }
  /** Without a shell in the container, its node ends the program. */
  const hangUpFromNode = async (exec: string, signal: AbortSignal): Promise<void> => {
    const host = await reach(signal)
    const said = await inspectExec(await host.engine(signal), exec, signal)
    if (!said.Running || said.Pid === 0) return
    await (await host.shell(signal)).must(`kill -HUP ${said.Pid}`, { signal, asRoot: true })
  }
  return {
    start: (mark, shell, size, signal) => open(['sh', ...startWords(mark, shell, size)], size, signal),
    startProgram: async (words, size, signal) => {
      const { id, ...pty } = await open(words, size, signal)
      const [shell = ''] = words
      return { ...pty, facts: { pid: '', since: '', shell, user, device: '', shells: [], exec: id } }
    },
    program: async (shell, signal) => (await run(programScript(shell), signal)).trim() || null,
    isBusy: async (shell, signal) =>
      shell.exec !== undefined || (await run(busyScript(shell), signal)) !== '',
    hangUp: async (shell, signal) => {
      if (shell.exec === undefined) await run(hangUpScript(shell), signal)
      else await hangUpFromNode(shell.exec, signal)
    },
    afterLoss:
      'What ran here goes on in the container, but Docker cannot show it in a terminal again. Open a new one to look.',
  }
}

const sizeMs = 10_000
/** How long the engine may take to say how an exec ended, milliseconds. */
const inspectMs = 5_000

/** A link that breaks looks like the end of the shell: only the engine knows which it was. GET /exec/ID/json */
async function endOf(stream: Duplex, engine: Engine, id: string): Promise<number | null> {
  await new Promise<void>((resolve) => {
    for (const event of ['end', 'close', 'error']) stream.once(event, () => resolve())
  })
  stream.destroy()
  const lost = (cause?: unknown): AppError =>
    new AppError('link.lost', 'The link to the node broke.', { cause })
  try {
    const { Running: isRunning, ExitCode: code } = await inspectExec(
      engine,
      id,
      AbortSignal.timeout(inspectMs),
    )
    if (!isRunning) return code
  } catch (error) {
    // The engine forgets it with its container.
    if (error instanceof AppError && error.code === 'engine.notFound') return null
    throw lost(error)
  }
  throw lost()
}

const execRecord = z.object({
  Running: z.boolean().catch(false),
  ExitCode: z.number().nullable().catch(null),
  /** As its node counts processes. */
  Pid: z.number().int().catch(0),
})

export const inspectExec = async (engine: Engine, id: string, signal: AbortSignal) =>
  execRecord.parse(
    await engineRequest(engine, { method: 'GET', path: `/exec/${id}/json`, about: 'the terminal' }, signal),
  )

/** What came on stdout: each piece has a head of 8 bytes with its stream and length. */
async function textOf(stream: AsyncIterable<unknown>): Promise<string> {
  const pieces: Buffer[] = []
  for await (const piece of stream) if (Buffer.isBuffer(piece)) pieces.push(piece)
  const all = Buffer.concat(pieces)
  let text = ''
  for (let at = 0; at + 8 <= all.length;) {
    const length = all.readUInt32BE(at + 4)
    if (all[at] === 1) text += all.toString('utf8', at + 8, at + 8 + length)
    at += 8 + length
  }
  return text
}

/** The machine that `reach` leads to, as the login of its link and with that one's own shell. */
export function machinePlace(reach: ReachHost): Place {
  const run = async (script: string, signal: AbortSignal): Promise<string> =>
    (await (await reach(signal)).shell(signal)).run(script, { signal }).then(({ stdout }) => stdout)
  return {
    start: async (mark, _shell, size, signal) => {
      const host = await reach(signal)
      if (host.terminal === undefined)
        throw new AppError('host.noShell', `Commands cannot be run over ${host.address}.`)
      const words = startWords(mark, 'login', size)
      const { stream, setSize, ended, close } = await host.terminal(words, size, signal)
      const resize: Pty['resize'] = async (next, shell) => {
        if (setSize !== null) setSize(next)
        else await run(sizeScript(shell, next), AbortSignal.timeout(sizeMs))
      }
      return { stream, resize, ended, close }
    },
    program: async (shell, signal) => (await run(programScript(shell), signal)).trim() || null,
    isBusy: async (shell, signal) => (await run(busyScript(shell), signal)) !== '',
    hangUp: async (shell, signal) => void (await run(hangUpScript(shell), signal)),
    afterLoss: 'The SSH server there ends what ran here, unless it was started with nohup, tmux or screen.',
  }
}
