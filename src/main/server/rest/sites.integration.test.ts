import { expect, it, onTestFinished, vi } from 'vitest'
import { personDraft } from '#shared/model/person.ts'
import { testApp } from '#testing/appFixture.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'

it('reports the demo site without a DNS lookup, hides it from other stacks, and stops when checks are off', async () => {
  const resolve = vi.fn<() => Promise<never>>(() => Promise.reject(new Error('unexpected lookup')))
  const app = await testApp({ siteChecks: { resolve } })
  const host = await startTestHost(app.handlers, { people: app.people })
  onTestFinished(async () => {
    await host.close()
    await app.close()
  })
  await app.handlers.connections.openDemo(undefined, app.context)
  const get = async (path: string, headers = {}) =>
    (await sendRequest(host, 'GET', path, undefined, headers)).text

  await expect.poll(() => get('/api/swarm/sites'), { timeout: 20_000 }).toMatch(/"state": ?"up"/)
  await expect
    .poll(() => get('/metrics'), { timeout: 20_000 })
    .toMatch(/swarmdeck_site_up\{.*service="shop_web",url="https:\/\/shop.example.test"\} 1/)
  expect(resolve).not.toHaveBeenCalled()

  const readData = async (path: string): Promise<unknown> => JSON.parse(await get(path)).data
  expect(await readData('/api/swarm/sites/uptime')).toContainEqual(
    expect.objectContaining({ site: 'shop.example.test', percent: 99.95 }),
  )
  expect(await readData('/api/swarm/sites/shop.example.test/outages')).toContainEqual(
    expect.objectContaining({ state: 'down', causes: ['Responds with 500'] }),
  )
  expect(await readData(`/api/swarm/sites/${encodeURIComponent('a.test:8080/api')}/outages`)).toEqual([])

  const draft = personDraft.parse({ name: 'ada', role: 'viewer', stacks: ['other'] })
  const { token } = await app.handlers.people.add(draft, app.context)
  expect(JSON.parse(await get('/api/swarm/sites', { authorization: `Bearer ${token}` }))).toMatchObject({
    data: [],
  })

  await sendRequest(host, 'PUT', '/api/swarm/site-checks', { enabled: false })
  expect(await get('/api/swarm/sites')).toMatch(/"state": ?"skipped"/)
}, 60_000)
