import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { stub } from '#testing/stub.ts'
import type { StepStatus } from '#core/actions/acceptedAction.ts'
import type { Step } from '#core/actions/steps.ts'
import { runPhases, type Phase } from './runPhases.ts'

type Fault = 'throws' | 'fails' | 'stops'

/** Runs a deploy in which the steps with the given titles go wrong. */
async function run(faults: Record<string, Fault>) {
  const events: string[] = []
  const stop = new AbortController()
  const step = (title: string): Step => ({
    title,
    async *run() {
      yield { detail: '' }
      events.push(title)
      if (faults[title] === 'throws') throw new AppError('timeout', `${title} timed out.`)
      if (faults[title] === 'stops') stop.abort()
      return faults[title] === 'stops'
        ? { state: 'stopped' }
        : { state: faults[title] ? 'failed' : 'done', detail: '' }
    },
  })
  const phases: Phase[] = [
    {
      steps: [step('files')],
      afterFailure: () => [step('undo files')],
      explainFailure: ({ detail }) => ({ detail: `${detail}. Files explained` }),
    },
    { steps: [step('hold')], afterFailure: () => [step('undo hold')] },
    { steps: [step('migration')] },
    {
      async *check() {
        yield 'Checking'
        events.push('check')
        return { state: faults['check'] ? 'failed' : 'converged', detail: 'Checked' }
      },
    },
    { steps: [step('prune')] },
    {
      unused: 'images',
      remove: async () => {
        events.push('cleanup')
        if (faults['cleanup']) throw new Error('No answer.')
        return []
      },
    },
  ]
  const summary = {
    done: () => ({ state: faults['migration'] ? 'failed' : 'converged', detail: 'Result' }) as const,
    describeState: () => 'State',
  }
  const updates: StepStatus[] = []
  async function* all() {
    yield yield* runPhases(phases, summary, stub({}), stop.signal)
  }
  let error: unknown
  try {
    for await (const update of all()) updates.push(update)
  } catch (thrown) {
    error = thrown
  }
  return { events, updates, error, result: updates.at(-1) }
}

it('undoes nothing after a success, and only logs a failed cleanup', async () => {
  const { events, result } = await run({ cleanup: 'throws' })
  expect(events).toEqual(['files', 'hold', 'migration', 'check', 'prune', 'cleanup'])
  expect(result).toMatchObject({ state: 'converged', detail: 'Result' })
  expect(result?.log[0]).toBe('Unused images were not removed: No answer.')
  expect(result?.steps.map(({ title }) => title)).toEqual(['files', 'hold', 'migration', 'prune'])
})

it.each<[Record<string, Fault>, string, string]>([
  [{ migration: 'fails' }, 'failed', 'Result. Files explained'],
  [{ migration: 'stops' }, 'stopped', 'Stopped. State. Files explained'],
  [{ migration: 'fails', 'undo files': 'throws' }, 'failed', 'Result. Files explained'],
  [{ check: 'fails' }, 'failed', 'Checked. Files explained'],
])('undoes the phases in order, and skips the rest: %j', async (faults, state, detail) => {
  const { events, result } = await run(faults)
  expect(events.filter((each) => each !== 'check')).toEqual([
    'files',
    'hold',
    'migration',
    'undo files',
    'undo hold',
  ])
  expect(result).toMatchObject({ state, detail })
  expect(result?.steps.find(({ title }) => title === 'prune')?.state).toBe('skipped')
})

it('undoes the phases before it throws a step’s error', async () => {
  const { events, error } = await run({ migration: 'throws' })
  expect(events.slice(-2)).toEqual(['undo files', 'undo hold'])
  expect(error).toMatchObject({ code: 'timeout', message: 'migration timed out. State. Files explained.' })
})

it('lists a waiting step from the failure to the last undo, so that the deploy keeps its lock', async () => {
  const { updates } = await run({ migration: 'fails' })
  const afterFailure = updates.filter(({ steps }) => steps.some(({ state }) => state === 'failed'))
  for (const { steps } of afterFailure) expect(steps.map(({ title }) => title)).toContain('undo hold')
})
