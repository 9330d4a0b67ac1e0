import { expect, test } from 'vitest'
import type { SiteCheck } from '#shared/model/apps/app.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { retryLabelKey, withCertificateRetry } from '#shared/compose/certificateRetry.ts'
import { sampleService } from '#testing/state/samples.ts'
import { canonicalizeSpec } from '#core/compose/canonicalizeSpec.ts'
import { CertificateRetrier } from './certificateRetrier.ts'

const labels = { 'swarmdeck.domains': 'a.test', 'traefik.http.routers.shop_web.tls.certresolver': 'le' }
const wrongRecord: SiteCheck = {
  status: 'bad',
  cause: 'dns',
  text: '',
  hint: '',
  record: '',
  certificate: null,
}
const missing: SiteCheck = {
  ...wrongRecord,
  status: 'warn',
  cause: 'certificate',
  isCertificateMissing: true,
}
const retried = (minutesAgo: number, times: number) => ({
  labels: {
    ...labels,
    [retryLabelKey('shop_web')]: `${new Date(Date.now() - minutesAgo * 60_000).toISOString()} ${times}`,
  },
})
const update = { state: 'updating', message: '', startedAt: null, completedAt: null } as const

test.each<[string, SiteCheck[], Partial<Service>, number]>([
  ['a corrected record', [wrongRecord, missing, missing], {}, 1],
  ['a wrong record', [wrongRecord, wrongRecord, wrongRecord], {}, 0],
  ['a request that may still succeed', [missing, wrongRecord, missing], {}, 0],
  ['a service that is updating', [missing, missing], { update }, 0],
  ['a recent retry', [missing, missing], retried(29, 1), 0],
  ['an earlier retry', [missing, missing], retried(31, 1), 1],
  ['several earlier retries', [missing, missing], retried(100, 3), 0],
  ['a route without a resolver', [missing, missing], { labels: { 'swarmdeck.domains': 'a.test' } }, 0],
])('handles %s', async (_, checks, overrides, retries) => {
  const actions: unknown[] = []
  const remaining = [...checks]
  const retrier = new CertificateRetrier({
    probe: async () => remaining.shift(),
    run: async (_id, action) => actions.push(action),
  })
  const service = sampleService({ id: 'web', name: 'shop_web', labels, ...overrides })
  for (const _check of checks) await retrier.check('prod', service)
  expect(actions).toHaveLength(retries)
})

test('a retry is not drift', () => {
  const canonicalize = (Labels: Record<string, string>) =>
    canonicalizeSpec({ Name: 'shop_web', Labels }, new Map())
  expect(canonicalize(withCertificateRetry('shop_web', labels))).toEqual(canonicalize(labels))
})
