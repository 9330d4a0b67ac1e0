import { PassThrough } from 'node:stream'
import { expect, onTestFinished, test } from 'vitest'
import { runCommand } from '../../main/features/terminals/runCommand.ts'
import { fakeEngine, type FakeResponse } from '#testing/engine/fakeEngine.ts'
import { stub } from '#testing/stub.ts'
import { runInTask } from './exec.ts'
import type { Session } from './session.ts'

/** Runs a command whose output ends, and whose state Docker then reports as `state`. */
async function execWith(state: FakeResponse): Promise<number> {
  const fake = await fakeEngine(({ method, path }) => {
    if (method === 'GET') return state
    return { body: path.endsWith('/start') ? Buffer.alloc(0) : { Id: 'exec1' } }
  })
  onTestFinished(fake.close)
  const { signal } = new AbortController()
  const run: Session['runInTask'] = ({ command, onOutput }) =>
    runCommand(
      { getHost: async () => stub({ engine: async () => fake.engine }), container: 'c1', command, onOutput },
      signal,
    )
  const session = stub<Session>({
    options: { variables: [] },
    terminal: { stdin: new PassThrough(), stdout: new PassThrough(), interrupt: signal },
    startDeadline: () => signal,
    runInTask: run,
  })
  return runInTask(session, stub({ name: 'shop_web.1' }), ['migrate'])
}

test('fails if the output ends because the connection was lost', async () => {
  await expect(execWith({ disconnect: true })).rejects.toMatchObject({ code: 'link.lost' })
})

test('returns the exit code that Docker confirms', async () => {
  expect(await execWith({ body: { Running: false, ExitCode: 0, Pid: 7 } })).toBe(0)
})
