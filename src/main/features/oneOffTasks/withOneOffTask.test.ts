import { expect, onTestFinished, test } from 'vitest'
import { ONE_OFF_LABEL } from '#shared/model/swarm/service.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { bodiesByPath, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleState } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import { withOneOffTask } from './index.ts'

test('removes the finished tasks of earlier commands, but not those that a colleague still uses', async () => {
  const states = ['running', 'preparing', 'pending', 'complete', 'failed']
  const CreatedAt = new Date().toISOString()
  const fake = await fakeEngine(
    bodiesByPath({
      '/services': states.map((ID) => ({
        ID,
        CreatedAt,
        Version: { Index: 1 },
        Spec: { Name: ID, Labels: { [ONE_OFF_LABEL]: 'shop_web' }, Mode: {}, TaskTemplate: {} },
      })),
      '/tasks': states.map((State) => ({
        ID: `task-${State}`,
        ServiceID: State,
        CreatedAt,
        Version: { Index: 1 },
        Spec: {},
        DesiredState: ['complete', 'failed'].includes(State) ? 'shutdown' : 'running',
        Status: { State, Timestamp: CreatedAt },
      })),
    }),
  )
  onTestFinished(fake.close)
  const clusters = { connection: () => ({ readOnly: false }), engine: async () => fake.engine }
  const tools = toolsWith({ clusterState: async () => sampleState({}) })

  // The cleanup comes before the lookup of the service.
  await expect(
    withOneOffTask(stub({ clusters }), tools, stub({ serviceId: 'missing' }), new AbortController().signal),
  ).rejects.toMatchObject({ code: 'engine.notFound' })

  expect(fake.changes()).toEqual(['DELETE /services/complete', 'DELETE /services/failed'])
})
