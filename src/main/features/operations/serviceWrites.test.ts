import { expect, it, onTestFinished } from 'vitest'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleState } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import { updateServiceSpec } from '../services/index.ts'
import { ServiceWrites } from './serviceWrites.ts'

const Target = '/var/lib/postgresql/data'
const specOf = (Name: string, Replicas: number, Source = 'data') => ({
  Name,
  Mode: { Replicated: { Replicas } },
  TaskTemplate: { ContainerSpec: { Image: 'postgres:17', Mounts: [{ Type: 'volume', Source, Target }] } },
})

it.for([
  ['refuses', 'the operation stopped it', { counts: [1, 0, 1], source: 'data', managesData: false }],
  ['refuses', 'a move is resumed', { counts: [0, 1], source: 'data', managesData: true }],
  ['allows', 'the preflight has let it pass', { counts: [0, 1], source: 'data', managesData: false }],
  ['allows', 'that task has other files', { counts: [1, 0, 1], source: 'other', managesData: false }],
] as const)(
  '%s to start a database next to a one-off task if %s',
  async ([verb, , { counts, source, managesData }], { signal }) => {
    let replicas: number = counts[0]
    const fake = await fakeEngine(({ method, path }) => {
      const service = (ID: string, Spec: object) => ({ ID, Version: { Index: 1 }, Spec })
      if (method === 'POST') return { body: {} }
      if (path === '/services') return { body: [service('run', specOf('db-run', 1, source))] }
      return { body: path === '/services/db' ? service('db', specOf('db', replicas)) : [] }
    })
    onTestFinished(() => fake.close())
    const tools = { logins: async () => null, clusterState: async () => sampleState({}) }
    const writes = new ServiceWrites(stub({}), tools, async () =>
      stub({ services: [], problems: [], assessments: [] }),
    )
    await writes.propose({ managesData }, { engine: fake.engine, signal })
    const scale = async () => {
      for (const count of counts.slice(1)) {
        await updateServiceSpec(writes.guard(fake.engine), 'db', { apply: () => specOf('db', count) }, signal)
        replicas = count
      }
    }

    const hint = await scale().catch((error: { hint: string }) => error.hint)

    expect([replicas, hint]).toEqual(
      verb === 'allows' ? [1, undefined] : [0, expect.stringContaining('docker service rm db-run')],
    )
  },
)
