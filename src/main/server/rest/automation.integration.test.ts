// Tests the automation routes against the whole application.
import { afterAll, beforeAll, expect, it } from 'vitest'
import { z } from 'zod'
import type { App } from '../../app.ts'
import { testApp } from '#testing/appFixture.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import type { WebHost } from '../webServer.ts'

let app: App
let host: WebHost
beforeAll(async () => {
  app = await testApp()
  host = await startTestHost(app.handlers)
  const endpoint = { kind: 'local', socket: '/nowhere/docker.sock' }
  await sendRequest(host, 'POST', '/api/connections', { name: 'lab', endpoint })
})
afterAll(async () => {
  await host.close()
  await app.close()
})

const actions = [{ kind: 'service.restart', service: 'web' }]

it('adds a rule with a plain-English schedule, then lists, disables and removes it', async () => {
  const rule = { name: 'Restart web', schedule: 'weekdays at 8', timeZone: 'Europe/Berlin', actions }
  const added = await sendRequest(host, 'POST', '/api/automation', rule)
  const when = { kind: 'schedule', words: 'weekdays at 08:00', cron: '0 8 * * 1-5', catchUp: true }
  expect(added).toMatchObject({ status: 201, json: { data: { when, by: 'ada', overlap: 'skip' } } })
  const list = async () => (await sendRequest(host, 'GET', '/api/automation')).json?.['data']
  const [{ id, nextAt }] = z.tuple([z.object({ id: z.string(), nextAt: z.string() })]).parse(await list())
  expect(Date.parse(nextAt)).toBeGreaterThan(Date.now())
  await sendRequest(host, 'PATCH', `/api/automation/${id}`, { on: false })
  expect(await list()).toMatchObject([{ on: false, nextAt: null }])
  await sendRequest(host, 'DELETE', `/api/automation/${id}`)
  expect(await list()).toEqual([])
})

it.each([
  [{ schedule: 'whenever' }, 'schedule'],
  [{}, 'schedule'],
  [{ schedule: 'hourly', actions: [{ kind: 'service.remove', service: 'web' }] }, 'actions'],
])('rejects %o at the field %s', async (fields, field) => {
  const response = await sendRequest(host, 'POST', '/api/automation', { name: 'x', actions, ...fields })
  expect(response).toMatchObject({ status: 400, json: { code: 'input.invalid', field } })
})

it('PATCH changes the actions of a backup rule, keeps its ID and validates it like a new rule', async () => {
  const backup = { kind: 'backup.create', sources: [], destination: 'nas', keep: { copies: 7, days: 0 } }
  const rule = { name: 'Nightly', schedule: 'daily at 3', actions: [backup] }
  const added = await sendRequest(host, 'POST', '/api/automation', rule)
  const { id } = z.object({ id: z.string() }).parse(added.json?.['data'])
  const patch = (body: object) => sendRequest(host, 'PATCH', `/api/automation/${id}`, body)
  const sources = [{ kind: 'volume', volume: 'data', node: 'node2' }]
  const edited = [{ ...backup, sources, destination: 's3', keep: { copies: 30, days: 2 } }]
  expect(await patch({ actions: edited })).toMatchObject({ status: 200 })
  for (const body of [
    {},
    { actions: [] },
    { actions: [{ ...backup, keep: { copies: 0 } }] },
    { actions: [{ kind: 'service.remove', service: 'web' }] },
  ])
    expect(await patch(body)).toMatchObject({ status: 400, json: { code: 'input.invalid' } })
  const listed = await sendRequest(host, 'GET', '/api/automation')
  expect(listed.json?.['data']).toMatchObject([{ id, name: 'Nightly', on: true, actions: edited }])
  await sendRequest(host, 'DELETE', `/api/automation/${id}`)
})
