import { buildMessage, type Message } from '../../main/features/alerts/alertMessage.ts'
import type { Alert } from '#shared/state/alert.ts'

/** A message about critical alerts in the cluster `prod`. */
export function sampleMessage(texts = ['w1 is down'], maxLength?: number, page = ''): Message {
  const alert: Omit<Alert, 'text'> = {
    id: 1,
    connectionId: 'a',
    ruleId: 'node',
    key: 'node w1 nodeDown',
    ruleName: 'Node down',
    severity: 'critical',
    because: null,
    remedy: null,
    link: null,
    since: new Date().toISOString(),
    endedAt: null,
    mutedUntil: null,
  }
  const notifications = texts.map((text) => ({ alert: { ...alert, text } }))
  return buildMessage('firing', notifications, { cluster: { id: 'a', name: 'prod' }, page }, maxLength)
}
