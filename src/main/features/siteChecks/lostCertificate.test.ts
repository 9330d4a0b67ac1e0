import { expect, test } from 'vitest'
import { readRouteFacts } from '#shared/network/traefikSettings.ts'
import { byId, taskOf } from '#testing/services/swarmFixtures.ts'
import { sampleService } from '#testing/state/samples.ts'
import { trackCertificate, type CertificateHistory } from './lostCertificate.ts'
import type { Certificate } from './probeSite.ts'

const START = Date.parse('2027-01-01')
const valid = {
  trusted: false,
  matchesHost: true,
  subject: '',
  issuer: 'CA',
  fingerprint: '',
  validTo: new Date('2027-03-01'),
}
const fallback = { matchesHost: false }

/** Returns a function that checks the site at a minute, and returns its loss. */
function startTracking(resolver: 'certresolver' | 'options' = 'certresolver') {
  let certified: CertificateHistory | undefined
  const service = sampleService({
    labels: {
      'traefik.http.routers.web.rule': 'Host(`a.test`)',
      [`traefik.http.routers.web.tls.${resolver}`]: 'le',
    },
  })
  return (
    minute: number,
    served: Partial<Certificate>,
    { address = '10.0.0.1', node = 'a', authority = 'first' } = {},
  ) => {
    const Args = ['--providers.swarm', `--certificatesResolvers.le.acme.caServer=https://${authority}.test`]
    const facts = readRouteFacts({ TaskTemplate: { ContainerSpec: { Image: 'traefik:v3', Args } } })
    const task = taskOf('edge.1', node, { phase: node === '' ? 'starting' : 'running' })
    const proxy = sampleService({ id: task.serviceId, ...facts })
    const status = trackCertificate(
      { kind: 'answer', address, code: 200, isPlain404: false, certificate: { ...valid, ...served } },
      { url: 'https://a.test', query: '', router: 'web', service, proxy, certified },
      { tasks: byId([task]) },
      START + minute * 60_000,
    )
    certified = status.certified
    return status.certificateLoss
  }
}

test.each([fallback, { issuer: '(STAGING) Let’s Encrypt' }, { validTo: new Date(START) }])(
  'the certificate %j is a loss only after a valid one at the same address',
  (served) => {
    const check = startTracking()
    expect([check(1, served), check(2, served), check(3, {})]).toEqual([undefined, undefined, undefined])
    expect(check(4, served, { address: '10.0.0.2' })).toBeUndefined()
    check(5, {}, { address: '10.0.0.2' })
    expect(check(6, served)).toBe('lost')
  },
)

test.each([{ node: 'b' }, { authority: 'second' }])(
  'Traefik gets ten minutes after the change %j',
  (change) => {
    const check = startTracking()
    check(0, {})
    // The old task still responds.
    check(1, {}, change)
    expect([check(10, fallback, change), check(11, fallback, change)]).toEqual(['reissuing', 'lost'])
  },
)

test('Traefik gets no time after a restart, or if it does not request the certificate', () => {
  const [restarted, moved] = [startTracking(), startTracking('options')]
  restarted(0, {}, { node: '' })
  for (const check of [restarted, moved]) check(0, {})
  restarted(1, {}, { node: '' })
  expect([restarted(2, fallback), moved(2, fallback, { node: 'b' })]).toEqual(['lost', 'lost'])
})
