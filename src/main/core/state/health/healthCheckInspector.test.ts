import { expect, it, onTestFinished, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleService, sampleTask } from '#testing/state/samples.ts'
import { HealthCheckInspector } from './healthCheckInspector.ts'

const service = sampleService({ restart: 'on-failure' })
const tasks = [
  sampleTask({
    state: 'complete',
    desiredState: 'shutdown',
    containerId: 'c1',
    createdAt: '2026-01-31T10:00:00Z',
    since: '2026-01-31T10:01:00Z',
  }),
]

/** Docker reports every stopped container with a health check as `unhealthy`. */
async function fakeNode(failures: number, log = '') {
  const killedWithContainer = { ExitCode: 137, Output: '' }
  const Log = [{ ExitCode: 1, Output: 'busy\n' }, killedWithContainer]
  const Health = { Status: 'unhealthy', FailingStreak: failures + 1, Log }
  const fake = await fakeEngine(({ path }) => ({
    body: path.endsWith('/logs')
      ? Buffer.from(`${log}\n`)
      : { Config: { Healthcheck: {} }, State: { Health } },
  }))
  onTestFinished(() => fake.close())
  return fake.engine
}

it.for([
  [3, { phase: 'failed', healthCheck: 'exit 1: busy' }],
  [2, { phase: 'complete', error: null }],
] as const)('inspects a completed task once, after %i failed checks', async ([streak, expected]) => {
  const nodeEngine = vi.fn<() => ReturnType<typeof fakeNode>>(() => fakeNode(streak))
  const inspector = new HealthCheckInspector({ nodeEngine, onCorrection: () => {} })
  expect(await inspector.correct(service, tasks, 20_000)).toMatchObject([expected])
  expect(await inspector.correct(service, tasks, 20_000)).toMatchObject([expected])
  expect(nodeEngine).toHaveBeenCalledOnce()
})

it('does not wait for a slow node, and reports its response later', async () => {
  const engine = await fakeNode(3)
  const connected = Promise.withResolvers<typeof engine>()
  const corrected = Promise.withResolvers<string>()
  const inspector = new HealthCheckInspector({
    nodeEngine: () => connected.promise,
    onCorrection: corrected.resolve,
  })
  expect(await inspector.correct(service, tasks, 1)).toMatchObject([{ phase: 'complete' }])
  connected.resolve(engine)
  expect(await corrected.promise).toBe(service.id)
  expect(await inspector.correct(service, tasks, 1)).toMatchObject([{ phase: 'failed' }])
})

it.for([
  ['no health check', {}, 'complete'],
  ['a check that had no time to fail', { unhealthyAfterMs: 90_000 }, 'complete'],
  ['a check that had time to fail', { unhealthyAfterMs: 30_000 }, 'failed'],
  ['the run-once label', { unhealthyAfterMs: 30_000, labels: { 'swarmdeck.run-once': 'true' } }, 'complete'],
] as const)('relies on the spec if the node is unreachable: %s', async ([, spec, phase]) => {
  const nodeEngine = () => Promise.reject(new AppError('timeout', 'The node did not respond.'))
  const inspector = new HealthCheckInspector({ nodeEngine, onCorrection: () => {} })
  expect(await inspector.correct({ ...service, ...spec }, tasks, 20_000)).toMatchObject([{ phase }])
})

it.for([
  ["ping: bad address 'tasks.kv'", true],
  ["kv: bad address 'tasks.db'", undefined],
] as const)('reads “%s” in the log as a wait for replicas: %s', async ([log, expected]) => {
  const inspector = new HealthCheckInspector({ nodeEngine: () => fakeNode(3, log), onCorrection: () => {} })
  const [task] = await inspector.correct({ ...service, name: 'kv' }, tasks, 20_000)
  expect(task?.cannotResolveReplicas).toBe(expected)
})
