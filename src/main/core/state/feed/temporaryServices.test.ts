import { expect, onTestFinished, test } from 'vitest'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { runTemporaryService } from '../../containers/temporaryService.ts'
import { normalizeService } from '../records/serviceRecord.ts'
import { withServices } from './feedSnapshot.ts'
import { SnapshotStore } from './snapshotStore.ts'

test.each([
  ['omits a temporary service', {}, 1, 0],
  ['lists a temporary service that was left behind', {}, 120, 1],
  ['lists a service of a stack despite the label', { [STACK_LABEL]: 'shop' }, 1, 1],
])('the cluster state %s', async (_, Labels, ageMinutes, count) => {
  const fake = await fakeEngine(({ method }) => ({ body: method === 'POST' ? { ID: 'id' } : [] }))
  onTestFinished(() => fake.close())
  const spec = { Name: 'job', Labels, Mode: { GlobalJob: {} }, TaskTemplate: {} }
  await runTemporaryService(
    { engine: fake.engine, spec, about: 'the job' },
    async () => {},
    new AbortController().signal,
  )
  const Spec = fake.requests.find(({ method }) => method === 'POST')?.body
  const CreatedAt = new Date(Date.now() - ageMinutes * 60_000).toISOString()
  const service = normalizeService({ ID: 'id', Version: { Index: 1 }, CreatedAt, UpdatedAt: CreatedAt, Spec })

  const { state } = withServices(new SnapshotStore({ state: 'idle' }).snapshot, [service], null, Date.now())

  expect(state.services.size).toBe(count)
})
