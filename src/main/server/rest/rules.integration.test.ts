// Tests editing and running automation rules over REST, including token permissions, on the demo cluster.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { z } from 'zod'
import { contract, type Client } from '#shared/contract/index.ts'
import { personDraft, type PersonDraft } from '#shared/model/person.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { testApp, type TestApp } from '#testing/appFixture.ts'
import type { WebHost } from '../webServer.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'

let app: TestApp
let host: WebHost
let admin: Client
let connectionId = ''
let otherService = ''
beforeAll(async () => {
  app = await testApp({ user: 'ada' })
  host = await startTestHost(app.handlers, { people: app.people })
  admin = localClient(contract, app.handlers, app.context.caller)
  ;({ id: connectionId } = await admin.connections.openDemo(undefined))
  const services = await admin.services.list({ connectionId })
  otherService =
    services.find(({ stack, mode }) => stack !== 'shop' && mode.kind === 'replicated')?.name ?? ''
}, 30_000)
afterAll(async () => {
  await host.close()
  await app.close()
})

const restart = (service: string) => [{ kind: 'service.restart', service }]
/** Fails immediately, because there is no such node. */
const failing = [{ kind: 'node.availability', node: 'nosuch', availability: 'active' }]

function apiFor(token?: string) {
  const headers = token === undefined ? undefined : { authorization: `Bearer ${token}` }
  const request = (method: string, path: string, body?: object) =>
    sendRequest(host, method, `/api/automation${path}`, body, headers)
  const add = async (fields: object = {}): Promise<string> => {
    const rule = { name: 'Test', schedule: '0 0 1 1 *', actions: restart('shop_web'), ...fields }
    const { json } = await request('POST', '', rule)
    return `/${z.object({ data: z.object({ id: z.string() }) }).parse(json).data.id}`
  }
  return { request, add }
}
const { request, add } = apiFor()

async function withToken(name: string, limits: Partial<PersonDraft> = {}) {
  const { token } = await admin.people.add(personDraft.parse({ name, role: 'operator', ...limits }))
  return apiFor(token)
}
const invalidAt = (field: string) => ({ status: 400, json: { code: 'input.invalid', field } })
const withData = (data: unknown) => ({ status: 200, json: { data } })

describe('validation', () => {
  it('accepts the name of an alert, and lists the ids for an unknown alert', async () => {
    const rule = await add({ schedule: undefined, alert: 'disk Filling' })
    expect(await request('GET', rule)).toMatchObject(withData({ when: { kind: 'alert', rule: 'disk' } }))
    expect(await request('PATCH', rule, { alert: 'nosuch' })).toMatchObject({
      status: 400,
      json: { field: 'alert', details: { ids: expect.arrayContaining(['disk', 'node']) } },
    })
  })

  it.each(['Low memory', 'Short of memory'])(
    'accepts the current or earlier default name "%s"',
    async (alert) => {
      const rule = await add({ schedule: undefined, alert })
      expect(await request('GET', rule)).toMatchObject(withData({ when: { kind: 'alert', rule: 'memory' } }))
    },
  )

  it('rejects a service that does not exist, except in a transferred rule', async () => {
    const rule = { name: 'x', actions: [...restart('shop_web'), ...restart('nosuch')] }
    expect(await request('POST', '', { ...rule, schedule: 'hourly' })).toMatchObject(
      invalidAt('actions.1.service'),
    )
    const { id } = await admin.automation.add({
      connectionId,
      keepId: crypto.randomUUID(),
      name: 'Moved',
      on: false,
      when: { kind: 'alert', rule: 'custom' },
      actions: [{ kind: 'service.restart', service: 'nosuch' }],
    })
    expect(await request('PATCH', `/${id}`, { schedule: 'hourly' })).toMatchObject({ status: 200 })
  })

  it.each([
    [{ commits: true }, 'actions'],
    [{ load: { target: 60, min: 1, max: 3 } }, 'actions'],
    [{ load: { service: 'shop_web', target: 60, min: 4, max: 3 } }, 'load.max'],
    [{ actions: restart('nosuch') }, 'actions.0.service'],
    [{ timeZone: 'Mars/Olympus' }, 'timeZone'],
    [{ alert: 'disk', catchUp: false }, 'catchUp'],
    [{ schedule: 'hourly', alert: 'disk' }, 'alert'],
  ])('refuses the change %j at the field %s', async (change, field) => {
    expect(await request('PATCH', await add({ on: false }), change)).toMatchObject(invalidAt(field))
  })

  it.each([
    ['GET', '/nosuch'],
    ['GET', '/nosuch/runs'],
    ['DELETE', '/nosuch'],
    ['POST', '/nosuch/run'],
  ])('responds to %s %s with 404', async (method, path) => {
    expect(await request(method, path)).toMatchObject({ status: 404, json: { code: 'engine.notFound' } })
  })
})

it('PATCH changes each setting of a trigger and keeps the others', async () => {
  const rule = await add({ schedule: 'daily at 3', timeZone: 'Europe/Berlin', on: false })
  const whenAfter = async (change: object) =>
    z.object({ data: z.object({ when: z.unknown() }) }).parse((await request('PATCH', rule, change)).json)
      .data.when
  expect(await whenAfter({ catchUp: false })).toMatchObject({ cron: '0 3 * * *', timeZone: 'Europe/Berlin' })
  expect(await whenAfter({ timeZone: 'Asia/Tokyo' })).toMatchObject({ cron: '0 3 * * *', catchUp: false })
  expect(await whenAfter({ schedule: 'daily at 5' })).toMatchObject({
    cron: '0 5 * * *',
    timeZone: 'Asia/Tokyo',
    catchUp: false,
  })
  await whenAfter({ load: { service: 'shop_web', figure: 'memory', target: 70, min: 2, max: 4 } })
  expect(await whenAfter({ load: { max: 9 } })).toEqual({
    kind: 'load',
    figure: 'memory',
    target: 70,
    min: 2,
    max: 9,
  })
  const actions = [{ kind: 'stack.deployNewest', stack: 'shop' }]
  expect(await whenAfter({ commits: true, actions })).toEqual({ kind: 'commit' })
})

it('PATCH keeps the start date of an interval in another time zone', async () => {
  const rule = await add({
    schedule: 'every other monday at 3 starting 2026-01-05',
    timeZone: 'Europe/Berlin',
  })
  expect(await request('PATCH', rule, { timeZone: 'America/New_York' })).toMatchObject(
    withData({ when: { interval: { start: '2026-01-05T08:00:00.000Z' } }, nextAt: expect.any(String) }),
  )
})

it('POST adds a load rule', async () => {
  const load = { service: 'shop_web', target: 60, min: 2, max: 5 }
  expect(await request('POST', '', { name: 'Autoscale', on: false, load })).toMatchObject({
    status: 201,
    json: {
      data: {
        when: { kind: 'load', figure: 'cpu' },
        actions: [{ kind: 'service.scale', service: 'shop_web' }],
      },
    },
  })
})

describe('running a rule with ?wait', () => {
  it('returns 502 with the run if it fails', async () => {
    const rule = await add({ actions: failing })
    const run = { outcome: 'failed', code: 'actionFailed', trigger: 'manual' }
    expect(await request('POST', `${rule}/run?wait=30`)).toMatchObject({
      status: 502,
      json: { code: 'operation.failed', data: run },
    })
    expect(await request('GET', `${rule}/runs`)).toMatchObject(withData([run]))
  })

  it('reports the success of a one-time rule, which is removed with its runs', async () => {
    const { id } = await admin.automation.add({
      connectionId,
      name: 'Once',
      on: false,
      when: { kind: 'schedule', words: 'yearly', cron: '0 0 1 1 *', timeZone: 'UTC', once: true },
      actions: [{ kind: 'node.availability', node: 'demo-node1', availability: 'active' }],
    })
    expect(await request('POST', `/${id}/run?wait=30`)).toMatchObject(withData({ outcome: 'done' }))
    expect(await request('GET', `/${id}`)).toMatchObject({ status: 404 })
  })

  it('returns 504 if the run takes longer', async () => {
    expect(await request('POST', `${await add()}/run?wait=0.001`)).toMatchObject({
      status: 504,
      json: { data: { outcome: 'running' } },
    })
  })
})

describe('tokens', () => {
  it('revoking a token disables the rules that it owns, until somebody enables them', async () => {
    const mia = await withToken('mia')
    const [created, edited, takenOver] = [await mia.add(), await add(), await mia.add()]
    await mia.request('PATCH', edited, { name: 'Edited' })
    await request('PATCH', takenOver, { on: true })
    const owned = [created, edited].map((path) => ({ id: path.slice(1) }))
    expect((await admin.people.list()).find(({ name }) => name === 'mia')?.rules).toMatchObject(owned)
    expect(await sendRequest(host, 'DELETE', '/api/people/mia')).toMatchObject(
      withData({ disabledRules: owned }),
    )
    expect(await admin.actions.audit({ limit: 20 })).toContainEqual(
      expect.objectContaining({ who: 'ada', what: 'rule.change', target: 'Edited' }),
    )
    expect(await request('GET', edited)).toMatchObject(
      withData({ on: false, by: 'ada', problem: { code: 'tokenRevoked' } }),
    )
    expect(await request('GET', takenOver)).toMatchObject(withData({ on: true, by: 'mia', changedBy: 'ada' }))
    expect(await request('PATCH', created, { on: true })).toMatchObject(
      withData({ on: true, problem: null, tokenId: null }),
    )
  })

  it('a token for one cluster cannot enable, reschedule or run a rule that needs all clusters', async () => {
    const limited = await withToken('one cluster', { clusters: [connectionId] })
    const rule = await add({
      on: false,
      actions: [{ kind: 'backup.test', destination: 'nas', copy: 'newest', name: 'db' }],
    })
    for (const change of [{ on: true }, { schedule: 'hourly' }])
      expect(await limited.request('PATCH', rule, change)).toMatchObject({ status: 403 })
    expect(await limited.request('POST', `${rule}/run`)).toMatchObject({ status: 403 })
  })

  it('a token for one stack edits its rules within that stack, and sees no others', async () => {
    const shop = await withToken('shop', { stacks: ['shop'] })
    const exec = (service: string) => [{ kind: 'service.exec', service, command: 'true' }]
    const own = await shop.add({ name: 'Own' })
    expect(await shop.request('PATCH', own, { actions: exec('shop_api') })).toMatchObject({ status: 200 })
    expect(await shop.request('PATCH', own, { actions: exec(otherService) })).toMatchObject({ status: 404 })
    for (const change of [{ actions: failing }, { alert: 'disk' }])
      expect(await shop.request('PATCH', own, change)).toMatchObject({ status: 403 })
    const other = await add({ name: 'Other', actions: restart(otherService) })
    for (const rule of [own, other])
      expect(await request('POST', `${rule}/run`)).toMatchObject({ status: 200 })
    for (const path of [other, `${other}/runs`])
      expect(await shop.request('GET', path)).toMatchObject({ status: 404 })
    const namesFor = async (api: typeof shop) =>
      z
        .array(z.object({ ruleName: z.string() }))
        .parse((await api.request('GET', '/runs')).json?.['data'])
        .map(({ ruleName }) => ruleName)
    expect((await namesFor({ request, add })).slice(0, 2)).toEqual(['Other', 'Own'])
    expect(await namesFor(shop)).toContain('Own')
    expect(await namesFor(shop)).not.toContain('Other')
  })

  it('a viewer reads a rule without its command', async () => {
    const viewer = await withToken('viewer', { role: 'viewer' })
    const rule = await add({
      actions: [{ kind: 'service.exec', service: 'shop_web', command: 'login hunter2' }],
    })
    const response = await viewer.request('GET', rule)
    expect(response.status).toBe(200)
    expect(JSON.stringify(response.json)).not.toContain('hunter2')
  })
})

it('switching autoscaling by labels on and off is audited', async () => {
  for (const on of [true, true, false]) await admin.automation.followLabels({ connectionId, on })
  const entries = await admin.actions.audit({ limit: 20 })
  expect(entries.filter(({ what }) => what === 'rule.followLabels')).toMatchObject([
    { who: 'ada' },
    { who: 'ada' },
  ])
})
