// Tests that `runCommand` never mistakes a lost connection for the end of a command.
import { Readable } from 'node:stream'
import { expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import { runCommand } from './runCommand.ts'

type Callback = (error: Error | null, response?: unknown) => void

function fakeEngine(start: () => Promise<Readable>, inspect: () => unknown): Engine {
  const dial = ({ method }: { method: string }, callback: Callback): void => {
    const response = method === 'POST' ? { Id: 'exec1' } : inspect()
    if (response instanceof Error) callback(response)
    else callback(null, response)
  }
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  return { docker: { modem: { dial }, getExec: () => ({ start }) } } as unknown as Engine
}

const lost = new AppError('link.lost', 'The connection was lost.')
const exited = { Running: false, ExitCode: 0 }
const forgotten = new AppError('engine.notFound', 'No such exec.')

it.each([
  ['the output just ends', async () => Readable.from([]), exited, 0],
  ['the start gets no response', () => Promise.reject(lost), exited, 0],
  ['Docker has forgotten the command', async () => Readable.from([]), forgotten, null],
])('reports a lost connection and starts nothing again if %s', async (_, output, state, exitCode) => {
  const start = vi.fn(output)
  const engines = [fakeEngine(start, () => lost)]
  const engine = async () => engines.pop() ?? fakeEngine(start, () => state)
  const end = await runCommand(
    {
      getHost: async () => ({ engine, shell: () => Promise.reject(lost) }),
      container: 'c1',
      command: 'migrate',
      timeoutMs: 600_000,
      onOutput: () => {},
      onDisconnect: () => {},
    },
    new AbortController().signal,
  )
  expect(end).toEqual({ kind: 'disconnected', exitCode })
  expect(start).toHaveBeenCalledOnce()
})
