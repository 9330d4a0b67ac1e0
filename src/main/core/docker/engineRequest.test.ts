import { afterEach, expect, it } from 'vitest'
import { engineRequest } from './engineRequest.ts'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'

const { signal } = new AbortController()
let fake: FakeEngine | undefined
afterEach(() => fake?.close())

it('does not send the query as the body', async () => {
  fake = await fakeEngine(() => ({ body: {} }))
  const { engine, requests } = fake
  const query = { force: 1 }
  await engineRequest(engine, { method: 'POST', path: '/swarm/leave', query, about: 'the swarm' }, signal)
  await engineRequest(engine, { method: 'POST', path: '/swarm/unlock', about: 'the swarm' }, signal)
  expect(requests.map(({ body }) => body)).toEqual([undefined, undefined])
  expect(requests[0]?.query.get('force')).toBe('1')
})

it('sends both the body and the query', async () => {
  fake = await fakeEngine(() => ({ body: {} }))
  const body = { Name: 'app' }
  const request = { method: 'POST', path: '/networks/create', query: { a: 'b' }, body, about: 'app' } as const
  await engineRequest(fake.engine, request, signal)
  expect(fake.requests[0]).toMatchObject({ body, path: '/networks/create' })
  expect(fake.requests[0]?.query.get('a')).toBe('b')
})
