import { expect, onTestFinished, test } from 'vitest'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { isStoppable } from '../backups/create/backUpVolume.ts'
import { clientsToStop } from '../databases/databaseClients.ts'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleService } from '#testing/state/samples.ts'
import { restart } from './restart.ts'

let fake: FakeEngine
const sent = () => fake.requests.find(({ method }) => method === 'POST')?.body

async function run(Mode: object, Condition: string, Labels: object = {}, ruleId?: string) {
  const Spec = { Name: 'report', Labels, Mode, TaskTemplate: { RestartPolicy: { Condition } } }
  fake = await fakeEngine(() => ({ body: { ID: 'id', Version: { Index: 1 }, Spec } }))
  onTestFinished(() => fake.close())
  const tools = toolsWith({
    caller: { via: 'rest', user: 'tester', ...(ruleId !== undefined && { ruleId }) },
  })
  const signal = new AbortController().signal
  return restart.run({ kind: 'service.restart', service: 'report' }, { engine: fake.engine, tools, signal })
}
const replicas = (Replicas: number) => ({ Replicated: { Replicas } })
const schedule = { 'swarm.cronjob.schedule': '@daily' }

test.each([
  ['0 replicas and a schedule label', replicas(0), schedule, replicas(1)],
  ['an earlier run', replicas(1), { 'swarmdeck.run-once': 'true' }, replicas(1)],
  ['a replicas label', replicas(1), { ...schedule, 'swarm.cronjob.replicas': '3' }, replicas(3)],
  ['a schedule label in global mode', { Global: {} }, schedule, { Global: {} }],
])('a service without restarts and with %s runs as a job', async (_, mode, labels, expected) => {
  expect((await run(mode, 'none', labels, 'rule')).follow.kind).toBe('jobEnds')
  expect(sent()).toMatchObject({
    Mode: expected,
    Labels: { ...labels, 'swarmdeck.run-once': 'true' },
    TaskTemplate: { ForceUpdate: 1 },
    UpdateConfig: { Parallelism: 0, FailureAction: 'continue' },
  })
})

test.each([0, 1])(
  'with %i running tasks, a backup or upgrade stops and reruns a job only if it is running',
  (running) => {
    const job = sampleService({ restart: 'none', labels: schedule, running })
    const stopped = clientsToStop({ name: 'db', service: sampleService({ ports: [] }) }, [job])
    expect([isStoppable(job), stopped.length]).toEqual([running > 0, running])
  },
)

test('a long-running service with restart condition none is not treated as a job', async () => {
  expect((await run(replicas(2), 'none')).follow.kind).toBe('serviceConverges')
  expect(sent()).not.toHaveProperty('UpdateConfig')
})

test('a user can manually run an unlabeled service with 0 replicas as a job', async () => {
  expect((await run(replicas(0), 'none')).follow.kind).toBe('jobEnds')
  expect(sent()).toMatchObject({ Mode: replicas(1), Labels: { 'swarmdeck.run-once': 'true' } })
})

test.each([
  ['service', replicas(0), 'any'],
  ['stopped server without restarts', replicas(0), 'none'],
  ['job', { ReplicatedJob: { TotalCompletions: 0, MaxConcurrent: 0 } }, 'none'],
])('a rule that restarts a %s with 0 replicas fails and sends nothing', async (_, mode, condition) => {
  await expect(run(mode, condition, {}, 'rule')).rejects.toMatchObject({ code: 'operation.failed' })
  expect(sent()).toBeUndefined()
})
