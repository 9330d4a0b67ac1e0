import { expect, it, vi } from 'vitest'
import { action } from '#shared/actions/index.ts'
import type { Caller } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { sampleService, sampleState } from '#testing/state/samples.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { runSteps, type Step } from '#core/actions/steps.ts'
import type { Log } from '#core/deps.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { WorkTracker } from '#core/jobs/runningWork.ts'
import { redact } from '#core/log.ts'
import type { Clusters } from '#core/state/clusters.ts'
import type { AuditLog } from '#core/store/auditLog.ts'
import { UNUSED_ENGINE } from './actionRegistry.ts'
import { Operations } from './operations.ts'

const state = {
  ...sampleState({}),
  services: new Map([['s1', sampleService({ id: 's1', name: 'blog_web', stack: 'shop' })]]),
}
const guardSites: ActionTools['guardSites'] = async ({ services }) =>
  async function* () {
    yield 'Checking'
    return { state: 'failed', detail: `${services.join()} is down` }
  }

/** Runs an action that has the given steps, with a site check that always fails. */
async function run(
  input: object,
  steps: readonly Step[] = [],
  log: Log = () => {},
  noteFailure = () => {},
  via: Caller['via'] = 'rest',
) {
  const clusters = {
    connection: () => ({ name: 'prod' }),
    snapshot: () => state,
    get: () => ({ feed: { state } }),
  }
  const operations = new Operations({
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- no other method is called
    clusters: clusters as unknown as Clusters,
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- no other method is called
    audit: { add: () => 1, settle: () => {}, noteFailure } as unknown as AuditLog,
    log,
    tools: () => toolsWith({ guardSites }),
    unfinished: { note: () => {}, forget: () => {} },
    work: new WorkTracker(),
    actions: { onlyService: () => undefined, engineFor: async () => UNUSED_ENGINE },
    guard: {
      run: async (accepted) => ({
        action: accepted,
        target: { kind: 'service', id: 's1', name: 'blog_web' },
        follow: {
          kind: 'steps',
          run: (tools, signal) =>
            runSteps(steps, { done: () => 'Done', describeState: () => '' }, tools, signal),
        },
        warnings: [],
        undo: null,
      }),
    },
  })
  const { id } = await operations.run('c', action.parse(input), { via, user: 'ana' })
  await expect.poll(() => operations.get(id).state, { interval: 1 }).not.toBe('running')
  return operations.get(id)
}

const scale = { kind: 'service.scale', service: 'blog_web', replicas: 2 }

it('fails an action that breaks a site, if the action declares a site check', async () => {
  const failed = await run({ kind: 'service.image', service: 'blog_web', image: 'web:2' })
  expect(failed).toMatchObject({ state: 'failed', detail: 'blog_web is down' })
  expect(await run(scale)).toMatchObject({ state: 'converged' })
})

it.each([
  [new TypeError('the cause'), true],
  [toAppError(new DOMException('the cause', 'AbortError'), 'Copy'), true],
  [new AppError('engine.conflict', 'It is in use.', { cause: new Error('the cause') }), false],
])('logs the cause of a failed step only if its message explains nothing: %s', async (error, isLogged) => {
  const log = vi.fn<Log>()
  const step: Step = {
    title: 'Copy',
    async *run() {
      yield { detail: '' }
      throw error
    },
  }
  await run(scale, [step], log)
  const fields = log.mock.calls.find(([level]) => level === 'warn')?.[2] ?? expect.unreachable()
  expect(JSON.stringify(redact(fields)).includes('the cause')).toBe(isLogged)
})

it('takes the stack of a service from its label, not from its name', async () => {
  expect((await run(scale)).target.stack).toBe('shop')
})

it.each([
  [{ kind: 'stack.deploy', plan: 'p1' }, 'desktop', true],
  [{ kind: 'stack.deploy', plan: 'p1' }, 'rest', false],
  [{ kind: 'stack.deployNewest' }, 'desktop', false],
] as const)('the failed build of %j via %s is harmless: %s', async (input, via, isHarmless) => {
  const step: Step = { title: 'Step', facts: { isBuild: true }, run: () => expect.fail('The step failed.') }
  const noteFailure = vi.fn()
  await run({ ...input, stack: 'shop' }, [step], undefined, noteFailure, via)
  expect(noteFailure).toHaveBeenCalledExactlyOnceWith(1, expect.objectContaining({ isHarmless }))
})
