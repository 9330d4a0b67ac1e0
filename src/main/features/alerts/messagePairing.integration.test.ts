import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import type { Service } from '#shared/model/swarm/service.ts'
import { channelDraft, UNTIL_RESOLVED } from '#shared/state/alert.ts'
import { HOUR_MS } from '#shared/util/unitSizes.ts'
import {
  alerts,
  alertStore,
  closeAlerts,
  cluster,
  nodes,
  openAlerts,
  setClusters,
  startWithChannel,
} from '#testing/alerts/alertsFixture.ts'
import { sampleService } from '#testing/state/samples.ts'
import { QUEUED } from './alertStore.ts'

beforeEach(openAlerts)
afterEach(closeAlerts)

it('resolves a recurring problem with the rule and start that each channel received', async () => {
  const { wait, channel, restart } = await startWithChannel()
  const pass = async (...states: Array<Partial<Service>>) => {
    for (const state of states) {
      const services = [sampleService({ name: 'web', desired: 2, running: 2, ...state })]
      setClusters(cluster('a', 'prod', { nodes: nodes([]), services }))
      await wait(2)
      restart()
    }
  }
  const down = { running: 0 }
  await pass(down, {}, down, {})
  const target = 'http://127.0.0.1:9/'
  await alerts.addChannel(channelDraft.parse({ kind: 'webhook', name: 'Later', target, page: target }))
  await pass(down, { ...down, desired: 3 })
  await wait(15)
  await pass({}, { ...down, health: 'crashLooping' }, {})
  vi.setSystemTime(Date.now() + 3 * HOUR_MS)
  await wait(3)

  const starts = alertStore.listHistory('a', '').map(({ alert }) => alert.since)
  const listReceived = (isLater: boolean) =>
    channel.messages
      .filter(({ url }) => (url !== null) === isLater)
      .flatMap((each) =>
        each.alerts.map(({ ruleName, since }) => `${each.state} ${ruleName} ${starts.indexOf(since)}`),
      )
  expect(listReceived(false)).toEqual([
    'firing Service down 0',
    'resolved Service down 0',
    'firing Service down 1',
    'firing Service down 1',
    'resolved Service down 1',
  ])
  expect(listReceived(true)).toEqual([
    'firing Service down 2',
    'firing Service down 2',
    'resolved Service down 2',
  ])
})

it('continues each earlier alert once, and only for the channels that received it', () => {
  const details = { severity: 'critical', text: '', because: null, remedy: null, link: null } as const
  const create = (key: string, ruleName = key) => alertStore.create('a', key, { ...details, ruleName }, 0)
  const earlier = [create('down'), create('looping'), create('copy', 'down')]
  alertStore.markNotified(earlier, 'chat', new Date().toISOString())
  alertStore.markNotified(earlier, 'broken', QUEUED)
  const open = create('again')
  for (const id of earlier) alertStore.continueAlert(id, open, 0)
  const { chat, broken } = alertStore.listFiring('a').get('again')?.sentAs ?? {}
  expect(chat?.map(({ ruleName }) => ruleName).sort()).toEqual(['down', 'looping'])
  expect(broken).toBeUndefined()
})

const setWeb = (changes: Partial<Service> = {}): void => {
  const services = [sampleService({ name: 'web', desired: 2, running: 2, ...changes })]
  setClusters(cluster('a', 'prod', { nodes: nodes([]), services }))
}
const mute = () => alertStore.mute([alertStore.newestId()], UNTIL_RESOLVED)
const stop = () => setWeb({ desired: 0, running: 0, health: 'stopped' })
const setRules = (on: boolean) =>
  alertStore.updateSettings((all) => ({ ...all, rules: all.rules.map((rule) => ({ ...rule, on })) }))

it.each([
  ['that was muted', mute, 'It lasted 13 min'],
  ['whose service was stopped', stop, 'has now recovered'],
  ['whose rule was off', () => setRules(false), 'has now recovered'],
])('a sent alert %s gets one resolution, after the recovery', async (_, silence, text) => {
  const { wait, channel, restart } = await startWithChannel()
  setWeb({ running: 0 })
  expect(await wait(3)).toHaveLength(1)
  silence()
  expect(await wait(10)).toEqual([])
  restart()
  setWeb()
  setRules(true)
  expect(await wait(10)).toEqual(['[prod] Resolved: web is running 0 of 2 replicas'])
  expect(channel.messages[1]?.text).toContain(text)
  expect(channel.messages[1]?.alerts[0]?.since).toBe(channel.messages[0]?.alerts[0]?.since)
})

it.each([mute, stop])('a channel that never got a silenced alert gets no resolution', async (silence) => {
  const { wait, channel } = await startWithChannel()
  channel.isUp = false
  setWeb({ running: 0 })
  await wait(2)
  const [id = 0] = [...alertStore.listFiring('a').values()].map(({ alert }) => alert.id)
  if (silence === mute) alertStore.mute([id], UNTIL_RESOLVED)
  else silence()
  await wait(3)
  channel.isUp = true
  setWeb()
  expect(await wait(10)).toEqual([])
})
