// Tests the three ways in which users learn of a Swarmdeck outage: the heartbeat stops, a connected desktop
// app raises an alert, or Swarmdeck reports the downtime when it starts again.
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { z } from 'zod'
import { contract } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { personDraft, type PersonDraft } from '#shared/model/person.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { firstOf } from '#shared/util/streams.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import type { AppDeps } from '#core/deps.ts'
import {
  advance,
  attach,
  fakePolling,
  openInstance,
  type Instance,
} from '#testing/alwaysOnHost/hostFixture.ts'

const WEBHOOK = 'https://chat.invalid/hook'
const HEARTBEAT = 'https://monitor.invalid/ping-secret'
const MINUTE = 60
const message = z.object({
  state: z.string(),
  alerts: z.array(z.object({ ruleName: z.string(), text: z.string() })),
})

/** Opens an instance that has no clusters, to verify that outage alerts do not depend on a cluster. */
async function openWithChannel(deps: Partial<AppDeps> = {}): Promise<Instance> {
  fakePolling()
  const instance = await openInstance({ worksInBackground: true, ...deps })
  await instance.client.alerts.addChannel({ kind: 'webhook', name: 'Chat', target: WEBHOOK })
  return instance
}

const messagesOf = ({ requests }: Instance) =>
  requests.flatMap(({ url, init }) =>
    url === WEBHOOK ? message.parse(JSON.parse(z.string().parse(init?.body))) : [],
  )
const reported = (instance: Instance) =>
  messagesOf(instance).flatMap(({ state, alerts }) => alerts.map(({ ruleName }) => `${state}: ${ruleName}`))
const pings = ({ requests }: Instance): number => requests.filter(({ url }) => url === HEARTBEAT).length

describe('the heartbeat', () => {
  it('is sent every minute, and stops when any process that shares the data folder removes it', async () => {
    const instance = await openWithChannel()
    await instance.client.heartbeat.set({ url: HEARTBEAT })
    const other = await openInstance({ homeDir: instance.app.home })
    await advance(3 * MINUTE)
    expect(pings(instance)).toBe(3)
    expect(await other.client.heartbeat.get()).toMatchObject({ last: { error: null }, failures: 0 })
    await other.client.heartbeat.remove()
    await advance(2 * MINUTE)
    expect(pings(instance)).toBe(3)
  })

  it('raises an alert after failing for five minutes, without revealing its URL', async () => {
    const instance = await openWithChannel()
    const { client, network, app, requests } = instance
    network.respond = async (init) => {
      if (init?.method === 'POST') return new Response('OK')
      throw new TypeError(`Cannot fetch ${HEARTBEAT}`, { cause: new Error(HEARTBEAT) })
    }
    await client.heartbeat.set({ url: HEARTBEAT })
    await advance(4 * MINUTE)
    expect(reported(instance)).toEqual([])
    await advance(2 * MINUTE)
    const status = await client.heartbeat.get()
    expect(status).toMatchObject({ host: 'monitor.invalid', failures: 6 })
    network.respond = async () => new Response('OK')
    await advance(2 * MINUTE)
    expect(reported(instance)).toEqual(['firing: Heartbeat failing', 'resolved: Heartbeat failing'])
    const visible = [
      status,
      app.logged,
      requests.map(({ init }) => init?.body),
      await client.actions.audit({ limit: 9 }),
    ]
    expect(JSON.stringify(visible)).not.toContain('ping-secret')
  })

  it.each([
    [302, ''],
    [404, HEARTBEAT],
    [200, 'OK (not found)'],
  ])('fails with status %i and the body “%s”', async (status, body) => {
    const { client, network } = await openInstance()
    network.respond = async () => new Response(body, { status })
    await client.heartbeat.set({ url: HEARTBEAT })
    await expect(client.heartbeat.test()).rejects.toMatchObject({
      code: 'alert.undelivered',
      message: expect.not.stringContaining('ping-secret'),
    })
  })

  it('gives up on a request after ten seconds', async () => {
    const { client, network } = await openInstance()
    await client.heartbeat.set({ url: HEARTBEAT })
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    onTestFinished(() => void vi.useRealTimers())
    network.respond = async (init) => {
      vi.advanceTimersByTime(10_000)
      init?.signal?.throwIfAborted()
      return new Response('OK')
    }
    await expect(client.heartbeat.test()).rejects.toMatchObject({ code: 'alert.undelivered' })
  })

  it('sends credentials in a URL as Basic authentication, as webhooks do', async () => {
    const { client, requests } = await openInstance()
    const url = 'https://ana:p%40ss@monitor.invalid/ping'
    await client.heartbeat.set({ url })
    await client.heartbeat.test()
    await client.alerts.testChannel(
      await client.alerts.addChannel({ kind: 'webhook', name: 'Chat', target: url }),
    )
    const expected = {
      url: 'https://monitor.invalid/ping',
      init: { headers: { Authorization: `Basic ${btoa('ana:p@ss')}` } },
    }
    expect(requests).toMatchObject([expected, expected])
  })

  it('is set, tested and removed through REST', async () => {
    const instance = await openInstance()
    const host = await startTestHost(instance.app.handlers)
    onTestFinished(() => host.close())
    const path = '/api/heartbeat'
    expect(await sendRequest(host, 'PUT', path, { url: 'monitor' })).toMatchObject({
      status: 400,
      json: { field: 'url' },
    })
    expect(await sendRequest(host, 'PUT', path, { url: HEARTBEAT })).toMatchObject({ status: 200 })
    expect(await sendRequest(host, 'POST', `${path}/test`)).toMatchObject({ status: 200 })
    expect((await sendRequest(host, 'GET', path)).json?.['data']).toEqual({
      host: 'monitor.invalid',
      last: { at: expect.any(String), error: null },
      failures: 0,
    })
    await sendRequest(host, 'DELETE', path)
    expect(await sendRequest(host, 'POST', `${path}/test`)).toMatchObject({ status: 404 })
    expect(pings(instance)).toBe(1)
  })
})

describe('an attached desktop', () => {
  const down = new AppError('port.closed', 'Swarmdeck does not run there.')
  const FIRING = 'firing: Always-on host unreachable'
  async function setUp(deps: Partial<AppDeps> = {}) {
    const desktop = await openWithChannel({ host: 'desktop', ...deps })
    const link = await attach(desktop, await openInstance())
    await advance(5)
    const isReachable = async () => (await desktop.client.app.background()).alwaysOn?.reachable
    return { desktop, link, isReachable }
  }
  const sleep = () => vi.setSystemTime(Date.now() + 8 * 3_600_000)

  it('alerts when the host stays unreachable, and again when it recovers', async () => {
    const { desktop, link, isReachable } = await setUp()
    expect(await isReachable()).toBe(true)
    link.error = down
    await advance(2 * MINUTE)
    expect([await isReachable(), reported(desktop)]).toEqual([false, []])
    await advance(MINUTE)
    expect([desktop.app.status().openAlerts, reported(desktop)]).toEqual([1, [FIRING]])
    sleep()
    await advance(2 * MINUTE)
    expect(reported(desktop)).toEqual([FIRING])
    link.error = null
    await advance(2 * MINUTE)
    expect(await isReachable()).toBe(true)
    expect(reported(desktop)).toEqual([FIRING, 'resolved: Always-on host unreachable'])
  })

  it('lists the alert in every cluster, but hides it from tokens that are limited to certain clusters or stacks', async () => {
    const { desktop, link } = await setUp()
    const { app, client } = desktop
    const endpoint = { kind: 'local', socket: join(app.home, 'none') } as const
    const { id: connectionId } = await client.connections.add({ name: 'prod', endpoint })
    link.error = down
    await advance(3 * MINUTE)
    const countFor = async (name: string, limit: Partial<PersonDraft>) => {
      const { token } = await client.people.add(personDraft.parse({ name, role: 'operator', ...limit }))
      const caller = {
        via: 'browser',
        ...app.people.authenticate(token, 'a test', () => {})!.caller,
      } as const
      return (await firstOf(localClient(contract, app.handlers, caller).alerts.watch({ connectionId })))
        .length
    }
    expect({
      all: await countFor('all', {}),
      cluster: await countFor('cluster', { clusters: [connectionId] }),
      stack: await countFor('stack', { stacks: ['shop'] }),
    }).toEqual({ all: 1, cluster: 0, stack: 0 })
  })

  it('counts neither time asleep nor time offline', async () => {
    let isOnline = true
    const { desktop, link } = await setUp({ isOnline: () => isOnline })
    link.error = down
    await advance(1.5 * MINUTE)
    sleep()
    await advance(1.5 * MINUTE)
    isOnline = false
    await advance(3 * MINUTE)
    isOnline = true
    await advance(MINUTE)
    link.error = null
    await advance(2 * MINUTE)
    expect(reported(desktop)).toEqual([])
  })

  it('does not lock the account by repeating a refused login', async () => {
    const { desktop, link } = await setUp()
    link.error = new AppError('ssh.authFailed', 'The login was refused.')
    link.attempts = 0
    await advance(4 * MINUTE)
    expect([link.attempts, reported(desktop)]).toEqual([1, [FIRING]])
  })
})

describe('a start after downtime', () => {
  const service = { env: { SYSTEMD_EXEC_PID: String(process.pid) } }

  it.each([
    ['a killed server', {}, 'kill', 30, true],
    ['a service that was shut down', service, 'stop', 30, true],
    ['a server that was stopped manually', {}, 'stop', 30, false],
    ['a quick restart', service, 'kill', 1, false],
    ['a killed desktop app', { host: 'desktop' }, 'kill', 30, false],
  ] as const)('of %s', async (_, deps, how, minutes, isReported) => {
    const first = await openWithChannel(deps)
    await advance(5)
    const homeDir = how === 'kill' ? first.snapshot() : first.app.home
    await first.app.close()
    vi.setSystemTime(Date.now() + minutes * 60_000)
    const second = await openInstance({ ...deps, homeDir, worksInBackground: true })
    await advance(isReported ? 12 * MINUTE : MINUTE)
    const report = { state: 'firing', alerts: [{ text: expect.stringContaining('30 minutes') }] }
    expect(messagesOf(second)).toMatchObject(isReported ? [report] : [])
    expect(second.app.status().openAlerts).toBe(0)
  })
})
