import { expect, it } from 'vitest'
import type { Alert } from '#shared/state/alert.ts'
import { defaultAlertRules } from '../../../alerts/index.ts'
import { isSentByHost, type HostDelivery } from './hostDelivery.ts'

const at = (seconds: number) => new Date(seconds * 1000).toISOString()
const alert: Alert = {
  id: 1,
  connectionId: 'c1',
  key: 'node w1',
  ruleId: 'node',
  ruleName: '',
  severity: 'degraded',
  text: '',
  because: null,
  remedy: null,
  link: null,
  since: at(0),
  endedAt: null,
  mutedUntil: null,
}
const rules = defaultAlertRules.map((rule) => ({ ...rule, channels: ['chat'] }))

it.each<[string, boolean, Partial<HostDelivery>, Partial<Alert>?]>([
  ['has the alert', true, {}],
  ['has already resolved it', true, { alerts: [{ ...alert, endedAt: at(90) }] }],
  ['may still raise it', true, { alerts: [] }, { since: at(99) }],
  ['sent it before going away', true, { lostAt: 60_000 }],
  ['does not see the problem', false, { alerts: [] }],
  ['only had an earlier occurrence', false, { alerts: [{ ...alert, endedAt: at(-5) }] }],
  ['cannot know about a local failure', false, { alerts: [] }, { since: at(99), ruleId: 'deploy' }],
  ['is away', false, { alerts: [], lostAt: 0 }, { since: at(99) }],
  ['went away before sending', false, { lostAt: 5000 }],
  ['went away before the problem returned', false, { lostAt: 60_000 }, { since: at(99) }],
  ['cannot deliver', false, { alerts: [alert, { ...alert, key: 'channel chat' }] }],
  ['has no channel for the rule', false, { rules: defaultAlertRules }],
  ['has the rule turned off', false, {}, { ruleId: 'cpu' }],
])('leaves the message to a host that %s: %s', (_, expected, host, local = {}) => {
  const delivery = { channelId: 'chat', rules, alerts: [alert], lostAt: null, ...host }
  expect(isSentByHost({ ...alert, ...local }, delivery, 100_000)).toBe(expected)
})
