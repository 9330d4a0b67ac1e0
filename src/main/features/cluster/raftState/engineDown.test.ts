import { beforeAll, describe, expect, it, vi } from 'vitest'
import { fakeHost } from '../../../../testing/docker/fakeHost.ts'
import type { Glimpse } from '../../../core/actions/steps.ts'
import { EngineDown, type Reached } from './engineDown.ts'
import { changes } from './stateChanges.ts'
import { startFastClock } from '../../../../testing/fastClock.ts'

beforeAll(startFastClock)

const { signal: never } = new AbortController()
const job = {
  rootDir: '/var/lib/docker',
  service: { kind: 'systemd', units: ['docker.service'] },
  ...changes.copy,
} as const

/** A fake node whose job reports these status lines in order, then repeats the last one. */
function machine(...lines: readonly string[]) {
  const left = [...lines]
  let asked = 0
  let onStop: readonly string[] = []
  const host = fakeHost({
    run: (script) => {
      if (script.includes('mktemp'))
        return { code: 0, stdout: '/var/lib/docker/swarmdeck-abcdef\n', stderr: '' }
      if (script.endsWith(': >"$dir/stop"')) {
        asked += 1
        left.splice(0, left.length, ...onStop)
      }
      if (!script.includes('echo waiting')) return { code: 0, stdout: '', stderr: '' }
      const [line = ''] = left.length > 1 ? left.splice(0, 1) : left
      return { code: 0, stdout: `${line}\n`, stderr: '' }
    },
  })
  return {
    down: new EngineDown('node2', (signal) => host.shell(signal)),
    asked: () => asked,
    /** Sets the status lines reported after a stop request. */
    afterStop: (...next: readonly string[]) => {
      onStop = next
    },
  }
}

async function end<T>(steps: AsyncGenerator<Glimpse, T, undefined>): Promise<T> {
  for (;;) {
    const next: IteratorResult<Glimpse, T> = await steps.next()
    if (next.done === true) return next.value
  }
}
const begun = async (of: EngineDown): Promise<void> => end<void>(of.begin(job, never))
/** Aborts after the first progress update. */
async function stoppedAmid(of: EngineDown, until: 'changing' | 'started' | 'packed'): Promise<unknown> {
  const stop = new AbortController()
  const following = of.follow(until, stop.signal)
  await following.next()
  stop.abort(new Error('stopped by the user'))
  return end(following).catch((error: unknown) => error)
}
const kindOf = ({ kind }: Reached): string => kind

describe('a job that stops Docker', () => {
  it('is pending from its start through the changing and starting phases', async () => {
    const { down } = machine('stopping', 'changing', 'starting')
    expect(down.unsettled).toBe(false)
    await begun(down)
    expect(down.unsettled).toBe(true)
    await end(down.follow('changing', never))
    expect(down.unsettled).toBe(true)
    await end(down.follow('starting', never))
    expect(down.unsettledInWords).toBe('Docker on node2 may still be down, but should restart automatically')
  })

  it.each(['started', 'packing', `packed ${'0'.repeat(64)} 12`])(
    'can be cleaned up once the node reports %s',
    async (line) => {
      const { down } = machine('changing', line)
      await begun(down)
      expect(kindOf(await end(down.follow('started', never)))).toBe('reached')
      expect(down.unsettledInWords).toBeNull()
      expect(await end(down.close(never))).toBe(true)
    },
  )

  it('is asked to stop if a phase lasts an hour, and stays pending until Docker is running', async () => {
    const { down, asked, afterStop } = machine('changing')
    afterStop('failed stopped')
    await begun(down)
    const following = down.follow('started', never)
    await following.next()
    vi.setSystemTime(Date.now() + 60 * 60_000)
    await expect(end(following)).rejects.toMatchObject({
      code: 'timeout',
      message: expect.stringContaining('node2'),
    })
    expect([asked(), down.unsettled]).toEqual([1, true])
    await end(down.settle(never))
    expect(down.unsettled).toBe(false)
  })

  it('stays pending after a user stop until Docker is running', async () => {
    const { down, asked, afterStop } = machine('changing')
    afterStop('changing', 'failed stopped')
    await begun(down)
    expect(await stoppedAmid(down, 'started')).toEqual(new Error('stopped by the user'))
    expect(asked()).toBe(1)
    expect(down.unsettled).toBe(true)
    expect(await end(down.close(never))).toBe(false)
    expect(await end(down.settle(never))).toEqual({ kind: 'running', error: null })
    expect(down.unsettled).toBe(false)
  })

  it('runs until Docker has started if it is too late to stop', async () => {
    const { down, afterStop } = machine('changing')
    afterStop('starting', 'started')
    await begun(down)
    await stoppedAmid(down, 'started')
    expect(kindOf(await end(down.settle(never)))).toBe('reached')
    expect(down.unsettled).toBe(false)
  })

  it('stays pending if waiting for Docker is also aborted', async () => {
    const { down, afterStop } = machine('changing')
    afterStop('changing')
    await begun(down)
    await stoppedAmid(down, 'started')
    const late = new AbortController()
    const settling = down.settle(late.signal)
    await settling.next()
    late.abort(new Error('too late'))
    await expect(end(settling)).rejects.toThrow('too late')
    expect(down.unsettled).toBe(true)
  })

  it('stays pending until its change is committed', async () => {
    const { down } = machine('starting', 'trying')
    await begun(down)
    expect(kindOf(await end(down.follow('trying', never)))).toBe('reached')
    expect(down.unsettledInWords).toBe('node2 will roll back automatically within a few minutes')
    expect(await end(down.close(never))).toBe(false)
    const kept = machine('trying', 'started')
    await begun(kept.down)
    expect(kindOf(await end(kept.down.keep(never)))).toBe('reached')
    expect(kept.down.unsettled).toBe(false)
  })

  it('reports that Docker must be started manually if it fails to start', async () => {
    const { down } = machine('changing', 'down the engine did not start')
    await begun(down)
    await expect(end(down.follow('started', never))).rejects.toMatchObject({ code: 'docker.notRunning' })
    expect(down.unsettledInWords).toBe('Docker on node2 is down and must be started manually')
    expect(await end(down.close(never))).toBe(false)
  })
})
