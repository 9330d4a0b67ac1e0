import { expect, it } from 'vitest'
import { unattended } from './unattended.ts'

const second = 1e9
const risks = (UpdateConfig: Record<string, unknown>, Healthcheck?: Record<string, unknown>) =>
  unattended({
    service: { name: 'web' },
    raw: {
      ID: 'w',
      Version: { Index: 1 },
      Spec: { Name: 'web', Mode: {}, UpdateConfig, TaskTemplate: { ContainerSpec: { Healthcheck } } },
    },
  })

it('warns if a failed version would not be rolled back, and suggests a fix', () => {
  const to = (ns: number) => [
    { field: 'update.onFailure', to: 'rollback' },
    { field: 'update.monitorNs', to: ns },
  ]
  expect(risks({})).toMatchObject([
    { text: expect.stringContaining('does not roll back'), action: { changes: to(60 * second) } },
  ])
  const back = { FailureAction: 'rollback' }
  expect(risks(back)).toMatchObject([{ text: expect.stringContaining('monitored for only 5 s') }])
  expect(risks({ ...back, Monitor: 30 * second })).toEqual([])
  const slow = { StartPeriod: 60 * second, Interval: 10 * second, Retries: 3 }
  expect(risks({ ...back, Monitor: 60 * second }, slow)).toMatchObject([
    { action: { changes: to(100 * second) } },
  ])
  expect(risks({ ...back, Monitor: 100 * second }, slow)).toEqual([])
})
