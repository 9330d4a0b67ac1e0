import { beforeAll, describe, expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import type { StepProgress } from '../actions/steps.ts'
import { DockerRestartJob, type JobResult } from './dockerRestartJob.ts'
import { changes } from '../../features/cluster/raftState/stateChangeScripts.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const { signal: never } = new AbortController()
const job = {
  rootDir: '/var/lib/docker',
  service: { kind: 'systemd', units: ['docker.service'] },
  ...changes.copy,
} as const

/** A fake node whose job reports these status lines in order, then repeats the last one. */
function machine(...lines: readonly string[]) {
  const remaining = [...lines]
  let stopRequests = 0
  let onStop: readonly string[] = []
  const host = fakeHost({
    run: (script) => {
      if (script.includes('mktemp'))
        return { code: 0, stdout: '/var/lib/docker/swarmdeck-abcdef\n', stderr: '' }
      if (script.endsWith(': >"$dir/stop"')) {
        stopRequests += 1
        remaining.splice(0, remaining.length, ...onStop)
      }
      if (!script.includes('echo waiting')) return { code: 0, stdout: '', stderr: '' }
      const [line = ''] = remaining.length > 1 ? remaining.splice(0, 1) : remaining
      return { code: 0, stdout: `${line}\n`, stderr: '' }
    },
  })
  return {
    down: new DockerRestartJob('node2', (signal) => host.shell(signal), null),
    asked: () => stopRequests,
    /** Sets the status lines that the fake host reports after it receives a stop request. */
    afterStop: (...next: readonly string[]) => {
      onStop = next
    },
  }
}

async function runToEnd<T>(steps: AsyncGenerator<StepProgress, T, undefined>): Promise<T> {
  for (;;) {
    const next: IteratorResult<StepProgress, T> = await steps.next()
    if (next.done === true) return next.value
  }
}
const startJob = async (offlineJob: DockerRestartJob): Promise<void> =>
  runToEnd<void>(offlineJob.start(job, never))
/** Aborts after the first progress update. */
async function abortMidway(
  offlineJob: DockerRestartJob,
  until: 'changing' | 'started' | 'packed',
): Promise<unknown> {
  const stop = new AbortController()
  const following = offlineJob.waitForPhase(until, stop.signal)
  await following.next()
  stop.abort(new Error('stopped by the user'))
  return runToEnd(following).catch((error: unknown) => error)
}
const kindOf = ({ kind }: JobResult): string => kind

describe('a job that stops Docker', () => {
  it('is pending from its start through the changing and starting phases', async () => {
    const { down } = machine('stopping', 'changing', 'starting')
    expect(down.isPending).toBe(false)
    await startJob(down)
    expect(down.isPending).toBe(true)
    await runToEnd(down.waitForPhase('changing', never))
    expect(down.isPending).toBe(true)
    await runToEnd(down.waitForPhase('starting', never))
    expect(down.pendingMessage).toBe('Docker on node2 may still be down, but should restart automatically')
  })

  it.each(['started', 'packing', `packed ${'0'.repeat(64)} 12`])(
    'can be cleaned up once the node reports %s',
    async (line) => {
      const { down } = machine('changing', line)
      await startJob(down)
      expect(kindOf(await runToEnd(down.waitForPhase('started', never)))).toBe('reached')
      expect(down.pendingMessage).toBeNull()
      expect(await runToEnd(down.close(never))).toBe(true)
    },
  )

  it('is asked to stop if a phase lasts an hour, and stays pending until Docker is running', async () => {
    const { down, asked: stopRequests, afterStop } = machine('changing')
    afterStop('failed stopped')
    await startJob(down)
    const following = down.waitForPhase('started', never)
    await following.next()
    vi.setSystemTime(Date.now() + 60 * 60_000)
    await expect(runToEnd(following)).rejects.toMatchObject({
      code: 'timeout',
      message: expect.stringContaining('node2'),
    })
    expect([stopRequests(), down.isPending]).toEqual([1, true])
    await runToEnd(down.waitForDocker(never))
    expect(down.isPending).toBe(false)
  })

  it('stays pending after a user stop until Docker is running', async () => {
    const { down, asked: stopRequests, afterStop } = machine('changing')
    afterStop('changing', 'failed stopped')
    await startJob(down)
    expect(await abortMidway(down, 'started')).toEqual(new Error('stopped by the user'))
    expect(stopRequests()).toBe(1)
    expect(down.isPending).toBe(true)
    expect(await runToEnd(down.close(never))).toBe(false)
    expect(await runToEnd(down.waitForDocker(never))).toEqual({ kind: 'running', error: null })
    expect(down.isPending).toBe(false)
  })

  it('runs until Docker has started if it is too late to stop', async () => {
    const { down, afterStop } = machine('changing')
    afterStop('starting', 'started')
    await startJob(down)
    await abortMidway(down, 'started')
    expect(kindOf(await runToEnd(down.waitForDocker(never)))).toBe('reached')
    expect(down.isPending).toBe(false)
  })

  it('stays pending if waiting for Docker is also aborted', async () => {
    const { down, afterStop } = machine('changing')
    afterStop('changing')
    await startJob(down)
    await abortMidway(down, 'started')
    const late = new AbortController()
    const settling = down.waitForDocker(late.signal)
    await settling.next()
    late.abort(new Error('too late'))
    await expect(runToEnd(settling)).rejects.toThrow('too late')
    expect(down.isPending).toBe(true)
  })

  it('stays pending until its change is committed', async () => {
    const { down } = machine('starting', 'trying')
    await startJob(down)
    expect(kindOf(await runToEnd(down.waitForPhase('trying', never)))).toBe('reached')
    expect(down.pendingMessage).toBe('node2 will roll back automatically within a few minutes')
    expect(await runToEnd(down.close(never))).toBe(false)
    const committed = machine('trying', 'started')
    await startJob(committed.down)
    expect(kindOf(await runToEnd(committed.down.commit(never)))).toBe('reached')
    expect(committed.down.isPending).toBe(false)
  })

  it('reports that Docker must be started manually if it fails to start', async () => {
    const { down } = machine('changing', 'down the engine did not start')
    await startJob(down)
    await expect(runToEnd(down.waitForPhase('started', never))).rejects.toMatchObject({
      code: 'docker.notRunning',
    })
    expect(down.pendingMessage).toBe('Docker on node2 is down and must be started manually')
    expect(await runToEnd(down.close(never))).toBe(false)
  })
})

it('deletes a working directory that was being created when the user canceled', async () => {
  const cancel = new AbortController()
  const dir = '/var/lib/docker/swarmdeck-abcdef'
  const host = fakeHost({
    run: () => {
      cancel.abort()
      return { stdout: dir }
    },
  })
  const restart = new DockerRestartJob('node2', (signal) => host.shell(signal), null)

  await expect(runToEnd(restart.start(job, cancel.signal))).rejects.toMatchObject({ name: 'AbortError' })
  expect(await runToEnd(restart.close(never))).toBe(true)
  expect(host.ran.map(({ script }) => script)).toEqual([
    expect.stringContaining('mktemp'),
    expect.stringContaining(`rm -rf ${dir}`),
  ])
})

it('does not report the working directory as deleted if the response to its creation was lost', async () => {
  const host = fakeHost({ run: () => Promise.reject(new AppError('link.lost', 'The connection was lost.')) })
  const lost = new DockerRestartJob('node2', (signal) => host.shell(signal), null)
  expect(await runToEnd(lost.close(never))).toBe(true)
  await expect(startJob(lost)).rejects.toMatchObject({ code: 'link.lost' })
  expect(await runToEnd(lost.close(never))).toBe(false)
})
