import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { runPreDeployJob } from './preDeployJob.ts'
import { createJobSpec } from '#core/containers/temporaryService.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { mockClock, startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

test("the job copies the app's spec except for the health check, aliases and restart policy", () => {
  const template = {
    ContainerSpec: {
      Image: 'shop@sha256:1',
      Env: ['DATABASE_URL=postgres://db'],
      Args: ['serve'],
      Healthcheck: { Test: ['CMD', 'check'] },
      Secrets: [{ SecretID: 's' }],
      Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }],
    },
    Networks: [{ Target: 'backend', Aliases: ['shop'] }],
    Placement: { Constraints: ['node.labels.a==1'], MaxReplicas: 2 },
    RestartPolicy: { Condition: 'any' },
    Resources: { Limits: { MemoryBytes: 1 } },
  }
  expect(createJobSpec({ name: 'shop-before-1234567', command: 'npm run migrate', template })).toEqual({
    Name: 'shop-before-1234567',
    Labels: {},
    TaskTemplate: {
      ContainerSpec: {
        ...template.ContainerSpec,
        Command: ['/bin/sh', '-c', 'npm run migrate'],
        Args: [],
        Healthcheck: { Test: ['NONE'] },
      },
      Networks: [{ Target: 'backend' }],
      Placement: { Constraints: ['node.labels.a==1'], MaxReplicas: 0 },
      RestartPolicy: { Condition: 'none' },
      Resources: template.Resources,
    },
    Mode: { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 } },
  })
})

test.each([
  ['pending', 11, 'did not start within 10 min'],
  ['running', 25 * 60, 'did not finish within 24 h'],
])(
  'a job that stays %s times out and is removed',
  async (State, minutes, message) => {
    const advance = mockClock()
    const fake = await fakeEngine(({ path }) => {
      if (path.endsWith('/logs')) return { body: Buffer.alloc(0) }
      if (path === '/services') return { body: [] }
      if (path !== '/tasks') return { body: { ID: 'job' } }
      advance(minutes * 60_000)
      return { body: [{ ID: 't', ServiceID: 'job', DesiredState: 'complete', Status: { State }, Spec: {} }] }
    })
    onTestFinished(() => fake.close())
    const job = { name: 'job', command: 'migrate', template: { ContainerSpec: {} } }
    await expect(
      runPreDeployJob(
        async () => fake.engine,
        job,
        () => {},
        new AbortController().signal,
      ),
    ).rejects.toThrow(message)
    expect(fake.requests.at(-1)).toMatchObject({ method: 'DELETE', path: '/services/job' })
  },
  20_000,
)
