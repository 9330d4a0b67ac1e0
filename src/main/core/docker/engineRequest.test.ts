import { afterEach, expect, it } from 'vitest'
import { engineRequest } from './engineRequest.ts'
import { standInEngine, type EngineStandIn } from '../../../testing/docker/engineStandIn.ts'

const { signal } = new AbortController()
let standIn: EngineStandIn | undefined
afterEach(() => standIn?.close())

it('sends no body where there is none, whatever the query', async () => {
  standIn = await standInEngine(() => ({ body: {} }))
  const { engine, requests } = standIn
  const query = { force: 1 }
  await engineRequest(engine, { method: 'POST', path: '/swarm/leave', query, about: 'the swarm' }, signal)
  await engineRequest(engine, { method: 'POST', path: '/swarm/unlock', about: 'the swarm' }, signal)
  expect(requests.map(({ body }) => body)).toEqual([undefined, undefined])
  expect(requests[0]?.query.get('force')).toBe('1')
})

it('sends the body that is given beside the query', async () => {
  standIn = await standInEngine(() => ({ body: {} }))
  const body = { Name: 'app' }
  const request = { method: 'POST', path: '/networks/create', query: { a: 'b' }, body, about: 'app' } as const
  await engineRequest(standIn.engine, request, signal)
  expect(standIn.requests[0]).toMatchObject({ body, path: '/networks/create' })
  expect(standIn.requests[0]?.query.get('a')).toBe('b')
})
