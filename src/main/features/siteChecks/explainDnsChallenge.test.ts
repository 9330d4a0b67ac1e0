import { expect, test } from 'vitest'
import { parseTraefikError } from './checkSite.ts'
import { diagnoseSite, noDiagnostics, type Site } from './diagnoseSite.ts'
import type { ProbeResult } from './probeSite.ts'

const TOKEN = 's3cr3t-value'
const node = { hostname: 'node1', address: '10.0.0.11' }
const proxy = { name: 'traefik', nodes: [node], staging: false, isTooOld: false, dnsProvider: 'cloudflare' }
const url = new URL('https://shop.example.com')
const site: Site = { app: 'shop', port: 80, url, isRunning: true, nodes: [node], proxy }
const validTo = new Date(Date.now() + 365 * 86_400_000)
const certificate = { trusted: false, subject: 'TRAEFIK DEFAULT CERT', issuer: '', validTo, fingerprint: '' }
const answer = { kind: 'answer', address: node.address, code: 200, isPlain404: false, certificate } as const

function diagnose(error: string | null, probe: ProbeResult = answer, overrides: Partial<Site> = {}) {
  const traefikError = error && parseTraefikError(`ERR Unable to obtain ACME certificate error="${error}"`)
  return diagnoseSite(probe, { ...site, ...overrides }, { ...noDiagnostics, traefikError }, Date.now())
}

const failed = 'unable to generate a certificate for the domains [shop.example.com]: [shop.example.com]'
const rejected = `${failed} acme: error presenting token: cloudflare: [status code 403] bad ${TOKEN}`

test.each([
  [rejected, 'cloudflare rejected the token'],
  [`${failed} dns01: error presenting token (shop.example.com): Invalid API Token ${TOKEN}`, 'rejected'],
  [`${failed} acme: error presenting token: cloudflare: failed to find zone ${TOKEN}`, 'has no zone'],
  [`${failed} acme: error presenting token: ${TOKEN}`, 'did not create the record'],
  [`${failed} acme: error presenting token: Get /?key=${TOKEN}: dial tcp: no route`, 'cannot reach'],
  [`cannot get ACME client cloudflare: cannot parse ${TOKEN}`, 'did not create the record'],
  ['cannot get ACME client cloudflare: some credentials information are missing: A', 'lacks a variable'],
  ['cannot get ACME client unrecognized DNS provider: cloudflare', 'no DNS provider named cloudflare'],
  [`${failed} propagation: time limit exceeded`, 'could not see the DNS record'],
  ["cannot get ACME client get directory at 'https://ca.test': no route to host", 'no route to host'],
  [`${failed} acme: error: 429 :: urn:ietf:params:acme:error:rateLimited :: too many`, 'Encrypt: too many'],
])('explains “%s”', (error, cause) => {
  const { hint } = diagnose(error)
  expect(hint).toContain(cause)
  expect(hint).not.toContain(TOKEN)
})

test('no diagnosis quotes the provider', () => {
  const expiring = { ...certificate, subject: 'shop', trusted: true, validTo: new Date(Date.now() + 1e8) }
  for (const check of [
    diagnose(rejected, { ...answer, code: 404, isPlain404: true }),
    diagnose(rejected, { ...answer, certificate: expiring }),
    diagnose(rejected, answer, { hasLostCertificate: true }),
    diagnose(rejected, answer, { isUnresolved: true }),
  ])
    expect(check.hint).toMatch(/^The DNS provider cloudflare rejected the token/)
})

test('only the HTTP challenge needs port 80 and a public address', () => {
  const http = { proxy: { ...proxy, dnsProvider: undefined } }
  for (const probe of [answer, { kind: 'noRecord' }, { kind: 'refused', address: '10.0.0.99' }] as const) {
    expect(diagnose(null, probe).hint).not.toMatch(/port 80|private/)
    expect(diagnose(null, probe, http).hint).toMatch(/port 80|private/)
  }
})
