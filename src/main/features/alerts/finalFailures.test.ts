import { afterEach, beforeEach, expect, test } from 'vitest'
import type { Service } from '#shared/model/swarm/service.ts'
import {
  alerts,
  alertStore,
  closeAlerts,
  cluster,
  nodes,
  openAlerts,
  setClusters,
} from '#testing/alerts/alertsFixture.ts'
import { sampleService } from '#testing/state/samples.ts'

beforeEach(openAlerts)
afterEach(closeAlerts)

const job = { mode: { kind: 'replicated-job', total: 1, concurrent: 1 }, running: 0 } as const
const reason = { plain: 'Exits with code 1', engine: null }

test.each<[string, number, Partial<Service>]>([
  ['a failed job', 10, { ...job, reason: { ...reason, final: true } }],
  ['a replica that Swarm gave up on', 10, { desired: 2, reason: { ...reason, needsRestart: true } }],
  ['a job that Swarm retries', 180, { ...job, reason }],
  ['a replica that Swarm retries', 300, { desired: 2, reason }],
])('%s fires the default rule after %i seconds, but not the user’s slower rule', (_, seconds, fields) => {
  alertStore.updateSettings(({ rules, channels }) => ({
    rules: rules.flatMap((rule) =>
      rule.id === 'replicas' ? [rule, { ...rule, id: 'slow', minutes: 30 }] : rule,
    ),
    channels,
  }))
  setClusters(cluster('a', 'prod', { nodes: nodes([]), services: [sampleService(fields)] }))
  const start = Date.now()
  const counts = [0, seconds - 1, seconds].map((at) => {
    alerts.evaluate(start + at * 1000)
    return alertStore.listFiring('a').size
  })
  expect(counts).toEqual([0, 0, 1])
})
