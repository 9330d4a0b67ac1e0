import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { contract } from '#shared/contract/index.ts'
import { personDraft } from '#shared/model/person.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { testApp } from '#testing/appFixture.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

it('shows a failed rule in the alerts and metrics of its own stack, and of no other', async () => {
  const app = await testApp({ worksInBackground: true })
  const host = await startTestHost(app.handlers, { people: app.people })
  onTestFinished(async () => {
    await host.close()
    await app.close()
  })
  const admin = localClient(contract, app.handlers, app.context.caller)
  const { id: connectionId } = await admin.connections.openDemo(undefined)
  const tokenFor = async (stack: string) => {
    const draft = personDraft.parse({ name: stack, role: 'operator', stacks: [stack] })
    const { token } = await admin.people.add(draft)
    return (path: string) => sendRequest(host, 'GET', path, undefined, { authorization: `Bearer ${token}` })
  }
  const [asShop, asOther] = [await tokenFor('shop'), await tokenFor('other')]
  const { id } = await admin.automation.add({
    connectionId,
    name: 'Scale up',
    on: true,
    when: { kind: 'schedule', words: 'yearly', cron: '0 0 1 1 *', timeZone: 'UTC' },
    // This action fails on purpose: `from` must match the current replica count, which is not 99.
    actions: [{ kind: 'service.scale', service: 'shop_web', replicas: 100, from: 99 }],
  })
  await admin.services.list({ connectionId })
  await admin.automation.run({ id })

  const alertsOf = async (request: typeof asShop, state: string) =>
    (await request(`/api/alerts?state=${state}`)).json?.['data']
  const failed = expect.objectContaining({ link: { kind: 'rule', id, name: 'Scale up' } })
  await expect.poll(() => alertsOf(asShop, 'open'), { timeout: 50_000, interval: 500 }).toContainEqual(failed)
  expect((await asShop('/api/alerts/history?search=scale&limit=1')).json?.['data']).toEqual([failed])
  expect((await asOther('/api/alerts/history')).json?.['data']).toEqual([])
  expect(await alertsOf(asShop, 'resolved')).not.toContainEqual(failed)
  expect(await asShop('/api/alerts?state=loud')).toMatchObject({ status: 400, json: { field: 'state' } })
  expect((await asShop('/metrics')).text).toMatch(
    new RegExp(`^swarmdeck_rule_failed\\{.*rule_id="${id}"\\} 1$`, 'm'),
  )
  const { text } = await asShop('/metrics')
  const gauge = (name: string, label = `rule_id="${id}"`) =>
    Number(new RegExp(`^swarmdeck_${name}\\{.*${label}\\} (\\S+)$`, 'm').exec(text)?.[1])
  expect(gauge('rule_enabled')).toBe(1)
  expect(gauge('rule_blocked')).toBe(0)
  expect(Math.abs(Date.now() / 1000 - gauge('rule_last_run_seconds'))).toBeLessThan(90)
  expect(gauge('rule_next_run_seconds')).toBe(Date.UTC(new Date().getUTCFullYear() + 1, 0) / 1000)
  expect(
    gauge('alerts_open', 'severity="degraded"') + gauge('alerts_open', 'severity="critical"'),
  ).toBeGreaterThan(0)
  expect((await asOther('/metrics')).text).not.toContain(id)
  await admin.automation.remove({ id })
  expect(await alertsOf(asOther, 'all')).toEqual([])
}, 90_000)
