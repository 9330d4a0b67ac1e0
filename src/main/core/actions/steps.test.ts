import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { emptyClusterState } from '../state/clusterState.ts'
import type { StepStatus } from './acceptedAction.ts'
import { runSteps, type Step } from './steps.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const MINUTE_MS = 60_000
const tools = { engine: vi.fn(), state: () => emptyClusterState({ state: 'idle' }) }

describe('steps with dependencies', () => {
  const summary = { done: () => 'All done', describeState: () => 'Half done' }
  /** A step that finishes after `ms`. */
  const step = (id: string, needs: readonly string[], ms: number, error?: AppError): Step => ({
    id,
    title: id,
    needs,
    run: async function* () {
      yield { detail: `${id} runs`, progress: { done: 0, total: 1 } }
      await new Promise((resolve) => setTimeout(resolve, ms))
      if (error !== undefined) throw error
      yield { detail: `${id} ran`, progress: { done: 1, total: 1 } }
      return { state: 'done', detail: 'ok' }
    },
  })
  const states = (status: StepStatus | undefined): string =>
    status?.steps.map(({ title, state }) => `${title} ${state}`).join(', ') ?? ''

  async function runAll(
    steps: readonly Step[],
    onEach: (status: StepStatus) => void = () => {},
    stop = new AbortController(),
  ): Promise<{ readonly seen: readonly StepStatus[]; readonly error: unknown }> {
    const seen: StepStatus[] = []
    let error: unknown = null
    const running = (async () => {
      for await (const status of runSteps(steps, summary, tools, stop.signal)) {
        seen.push(status)
        onEach(status)
      }
    })().catch((thrown: unknown) => (error = thrown))
    await vi.advanceTimersByTimeAsync(MINUTE_MS)
    await running
    return { seen, error }
  }

  it('run in parallel once their dependencies are done, and sum their progress', async () => {
    const { seen } = await runAll([
      step('a', [], 5),
      step('b', ['a'], 5),
      step('c', ['a'], 5),
      step('d', ['b', 'c'], 5),
    ])
    expect(seen.map(states)).toContain('a done, b running, c running, d waiting')
    expect(seen.map(states)).not.toContain('a done, b running, c running, d running')
    expect(seen.at(-1)).toMatchObject({ state: 'converged', progress: { done: 4, total: 4 } })
  })

  it('are skipped only if they depend on a failed step', async () => {
    const broken = new AppError('timeout', 'b is silent.')
    const { seen, error } = await runAll([
      step('a', [], 5),
      step('b', ['a'], 5, broken),
      step('c', ['a'], 20),
      step('d', ['b'], 5),
      step('e', ['d'], 5),
    ])
    expect(states(seen.at(-1))).toBe('a done, b failed, c done, d skipped, e skipped')
    expect(error).toMatchObject({ code: 'timeout', message: 'b is silent. Half done.' })
  })

  it('start once Docker has accepted their dependency, without waiting for it to converge', async () => {
    const followed: Step = {
      ...step('a', [], 5),
      run: async function* () {
        yield { detail: 'accepted', isAccepted: true }
        await new Promise((resolve) => setTimeout(resolve, 50))
        return { state: 'done', detail: 'converged' }
      },
    }
    const { seen } = await runAll([followed, step('b', ['a'], 5)])
    expect(seen.map(states)).toContain('a running, b done')
    expect(seen.at(-1)).toMatchObject({ state: 'converged' })
  })

  it('are skipped as soon as a gate fails, while other steps continue', async () => {
    const failing: Step = {
      ...step('a', [], 5),
      run: async function* () {
        yield { detail: 'accepted', isAccepted: true }
        return { state: 'failed', detail: 'crashed' }
      },
    }
    const gated = { ...step('b', [], 5), gates: [{ id: 'a', label: 'a to start' }] }
    const { seen } = await runAll([failing, gated, step('c', ['b'], 5), step('d', ['a'], 50)])
    expect(seen[0]?.steps[1]).toMatchObject({ state: 'waiting', detail: 'Waiting for a to start' })
    expect(seen.map(states)).toContain('a failed, b skipped, c skipped, d running')
  })

  it('do not start if their gate has thrown', async () => {
    const gated = { ...step('b', [], 5), gates: [{ id: 'a', label: 'a' }] }
    const { seen } = await runAll([
      step('a', [], 5, new AppError('timeout', 'a is silent.')),
      gated,
      step('c', [], 50),
    ])
    const during = seen.find((each) => states(each) === 'a failed, b waiting, c running')
    expect([during?.steps[1]?.detail, states(seen.at(-1))]).toEqual(['', 'a failed, b skipped, c done'])
  })

  it('do not run again if already done, and do not start after a stop', async () => {
    const before: Step = {
      ...step('a', [], 5, new AppError('internal', 'taken')),
      checkDone: async () => 'It was there',
    }
    const stop = new AbortController()
    const { seen } = await runAll(
      [before, step('b', ['a'], 5), step('c', ['b'], 5)],
      ({ detail }) => {
        if (detail === 'b runs') stop.abort()
      },
      stop,
    )
    expect(seen.at(-1)?.steps).toMatchObject([
      { state: 'done', detail: 'It was there' },
      { state: 'done' },
      { state: 'skipped', detail: 'Not started' },
    ])
    expect(seen.at(-1)).toMatchObject({ state: 'stopped', detail: 'Stopped. Half done' })
  })
})
