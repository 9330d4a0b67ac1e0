import { expect, it, vi } from 'vitest'
import type { Service } from '#shared/model/swarm/service.ts'
import * as raw from '#core/state/read/rawService.ts'
import { sampleService } from '#testing/state/samples.ts'
import { engineAt } from '#testing/engine/fakeEngine.ts'
import { findCronjobLabels } from '../stacks/plan/planChecks.ts'
import { proposeCronjobRules, proposeRule } from './cronjobLabels.ts'

const cronjob = (schedule: string, labels: Service['labels'] = {}, more: Partial<Service> = {}): Service =>
  sampleService({
    id: 'report-id',
    name: 'report',
    mode: { kind: 'replicated', replicas: 0 },
    restart: 'none',
    labels: { 'swarm.cronjob.enable': 'true', 'swarm.cronjob.schedule': schedule, ...labels },
    ...more,
  })

it.each([
  ['30 2 * * 1-5', '30 2 * * 1-5', 'Europe/Berlin'],
  ['0 */5 * * * *', '*/5 * * * *', 'Europe/Berlin'],
  ['@weekly', '0 0 * * 0', 'Europe/Berlin'],
  ['0 3 ? * 1', '0 3 * * 1', 'Europe/Berlin'],
  ['@every 15m', '*/15 * * * *', 'Europe/Berlin'],
  ['@every 2h0m0s', '0 */2 * * *', 'Europe/Berlin'],
  ['CRON_TZ=Asia/Tokyo 0 4 * * *', '0 4 * * *', 'Asia/Tokyo'],
  ['TZ=UTC @every 24h', '0 0 * * *', 'UTC'],
])('the schedule %s becomes %s in %s', (label, cron, timeZone) => {
  expect(proposeRule(cronjob(label), 'Europe/Berlin').rule).toMatchObject({
    when: { kind: 'schedule', cron, timeZone, catchUp: false },
    actions: [{ kind: 'service.restart', service: 'report' }],
  })
})

it.each([
  ['no schedule', cronjob('')],
  ['an interval of seconds', cronjob('@every 20s')],
  ['a seconds field that repeats', cronjob('*/20 * * * * *')],
  ['an unknown time zone', cronjob('CRON_TZ=Mars/Base 0 4 * * *')],
  ['a restart policy', cronjob('0 4 * * *', {}, { restart: 'any' })],
])('a service with %s gets a problem instead of a rule', (_, service) => {
  expect(proposeRule(service, 'UTC')).toMatchObject({ rule: null, problem: expect.any(String) })
})

it('skip-running skips an overlapping run; otherwise the run waits', () => {
  const overlap = (labels: Service['labels']) =>
    proposeRule(cronjob('0 4 * * *', labels), 'UTC').rule?.overlap
  expect([overlap({ 'swarm.cronjob.skip-running': 'True' }), overlap({})]).toEqual(['skip', 'wait'])
})

it('a deploy plan mentions the labels unless swarm-cronjob handles them', () => {
  const job = { name: 'report', spec: { Labels: { 'swarm.cronjob.enable': 'true' } } }
  const scheduler = {
    name: 'cron',
    spec: { TaskTemplate: { ContainerSpec: { Image: 'ghcr.io/crazy-max/swarm-cronjob' } } },
  }
  const state = { services: new Map() }
  expect(findCronjobLabels([job], state)).toMatchObject([{ code: 'plan.cronjobLabels', item: 'report' }])
  expect(findCronjobLabels([job, scheduler], state)).toEqual([])
})

const propose = (services: Service[], rules: Parameters<typeof proposeCronjobRules>[2] = []) =>
  proposeCronjobRules(
    engineAt('unused'),
    { services: new Map(services.map((each) => [each.id, each])) },
    rules,
    'Europe/Berlin',
    new AbortController().signal,
  )

it('offers nothing for a disabled service or a service that has a rule', async () => {
  const service = cronjob('0 4 * * *')
  const { proposals, warning } = await propose([service])
  expect([proposals.length, warning]).toEqual([1, null])
  const rules = proposals.flatMap(({ rule }) => rule ?? [])
  expect((await propose([service], rules)).proposals).toEqual([])
  expect((await propose([cronjob('0 4 * * *', { 'swarm.cronjob.enable': 'false' })])).proposals).toEqual([])
})

it('warns about a running swarm-cronjob and uses its time zone', async () => {
  vi.spyOn(raw, 'readService').mockResolvedValue({
    ID: 'cron',
    Version: { Index: 1 },
    Spec: { Name: 'cron', Mode: {}, TaskTemplate: { ContainerSpec: { Env: ['TZ=America/Chicago'] } } },
  })
  const scheduler = sampleService({
    id: 'cron',
    name: 'cron',
    image: 'crazymax/swarm-cronjob:1.14',
    desired: 1,
  })
  const { proposals, warning } = await propose([cronjob('0 4 * * *'), scheduler])
  expect(warning).toContain('cron')
  expect(proposals[0]?.rule?.when).toMatchObject({ timeZone: 'America/Chicago' })
  expect((await propose([cronjob('0 4 * * *'), { ...scheduler, desired: 0 }])).warning).toBeNull()
})
