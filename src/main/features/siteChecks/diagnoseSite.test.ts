import { expect, test } from 'vitest'
import type { ProbeResult } from './probeSite.ts'
import { parseTraefikError } from './checkSite.ts'
import { noDiagnostics, diagnoseSite, type Diagnostics, type Site } from './diagnoseSite.ts'

const now = Date.parse('2026-12-01T10:00:00Z')
const node1 = { hostname: 'node1', address: '203.0.113.11' }
const node2 = { hostname: 'node2', address: '203.0.113.12' }
const site: Site = {
  app: 'shop',
  port: 3000,
  url: new URL('https://shop.example.com'),
  isRunning: true,
  nodes: [node1, node2],
  proxy: { name: 'traefik', nodes: [node1], staging: false, isTooOld: false },
}
const certificate = {
  trusted: true,
  subject: 'shop.example.com',
  issuer: 'Let’s Encrypt',
  validTo: new Date('2027-01-31T10:00:00Z'),
  fingerprint: 'AA',
}
const response = {
  kind: 'answer',
  address: node1.address,
  code: 200,
  isPlain404: false,
  certificate,
} as const
const diagnose = (
  probe: ProbeResult,
  diagnostics: Partial<Diagnostics> = {},
  overrides: Partial<Site> = {},
) => diagnoseSite(probe, { ...site, ...overrides }, { ...noDiagnostics, ...diagnostics }, now)
const record = 'shop.example.com A 203.0.113.11'

test('reports a working site with its certificate and renewal date', () => {
  expect(diagnose(response)).toEqual({
    status: 'ok',
    text: 'Responds with 200',
    hint: '',
    record: null,
    certificate: {
      issuer: 'Let’s Encrypt',
      staging: false,
      validTo: '2027-01-31T10:00:00.000Z',
      renewsAt: '2027-01-01T10:00:00.000Z',
    },
  })
})

test('does not count another service’s response for a path whose service has no task', () => {
  const api = { url: new URL('https://shop.example.com/api'), source: 'route' } as const
  expect(diagnose(response, {}, api).status).toBe('ok')
  expect(diagnose(response, {}, { ...api, isRunning: false })).toMatchObject({
    status: 'bad',
    text: 'No healthy tasks',
  })
})

test('names a CDN as a cause of a redirect loop only if the domain points to no node', () => {
  const loop = { ...response, code: 301, isRedirectLoop: true }
  expect(diagnose({ ...loop, address: '198.51.100.7' }).hint).toMatch(/CDN or proxy.*over HTTPS/)
  expect(diagnose(loop).hint).toMatch(/^Check the URL setting/)
})

test('diagnoses missing and wrong DNS records, and accepts a load balancer', () => {
  expect(diagnose({ kind: 'noRecord' })).toMatchObject({ text: 'No DNS record', record })
  expect(diagnose({ kind: 'dns' })).toMatchObject({
    status: 'warn',
    text: 'DNS is unavailable',
    record: null,
  })
  expect(diagnose({ kind: 'refused', address: node2.address })).toMatchObject({
    text: 'DNS points to node2',
    hint: 'shop.example.com points to 203.0.113.12. The proxy traefik runs on node1.',
    record,
  })
  const elsewhere = { ...response, address: '198.51.100.7' }
  expect(diagnose(elsewhere, { matchesOurCertificate: false })).toMatchObject({
    text: 'DNS points elsewhere',
    record,
  })
  expect(diagnose(elsewhere, { matchesOurCertificate: true })).toMatchObject({ status: 'ok' })
  const privateNode = { ...node1, address: '10.0.0.11' }
  expect(
    diagnose(
      { kind: 'noRecord' },
      {},
      { proxy: { name: 'traefik', nodes: [privateNode], staging: false, isTooOld: false } },
    ).hint,
  ).toMatch('10.0.0.11 is a private address')
})

function behindNat(sshAddress?: string): Partial<Site> {
  const nodes = [{ hostname: 'node1', address: '10.0.0.11', sshAddress }]
  return { nodes, proxy: { name: 'traefik', nodes, staging: false, isTooOld: false } }
}
const withoutCertificate = {
  ...response,
  certificate: { ...certificate, trusted: false, subject: 'TRAEFIK DEFAULT CERT' },
}

test.each([node1.address, '100.64.0.1', undefined])(
  'does not blame DNS behind NAT (SSH address: %s)',
  (sshAddress) => {
    const nat = behindNat(sshAddress)
    expect(diagnose(withoutCertificate, {}, nat).text).toBe('No certificate yet')
    expect(diagnose({ kind: 'silent', address: node1.address }, {}, nat)).toMatchObject({
      text: 'No response on port 443',
      record: null,
    })
  },
)

test('still finds a wrong DNS record behind NAT, and proposes the public address', () => {
  const nat = behindNat(node1.address)
  const elsewhere = { ...withoutCertificate, address: '198.51.100.7' }
  expect(diagnose(elsewhere, {}, nat)).toMatchObject({ cause: 'dns', record })
  expect(diagnose(elsewhere, { matchesOurCertificate: false }, behindNat()).cause).toBe('dns')
  expect(diagnose({ kind: 'silent', address: '10.0.0.11' }, {}, nat).hint).toContain('use 203.0.113.11')
})

test('diagnoses a closed port and a stopped Traefik', () => {
  expect(diagnose({ kind: 'refused', address: node1.address }).text).toBe('Nothing is listening on port 443')
  expect(diagnose({ kind: 'silent', address: node1.address }).hint).toMatch('firewall')
  expect(
    diagnose(response, {}, { proxy: { name: 'traefik', nodes: [], staging: false, isTooOld: false } }).text,
  ).toBe('traefik is not running')
})

test('explains a refused published port: no running task, wrong port or broken routing mesh', () => {
  const port = { url: new URL('http://203.0.113.11:30000'), proxy: null }
  const refused = { kind: 'refused', address: node1.address } as const
  expect(diagnose(refused, {}, { ...port, isRunning: false })).toMatchObject({
    status: 'warn',
    text: 'No running tasks',
  })
  expect(diagnose(refused, { listeners: [{ port: 8080, isLocal: false }] }, port).hint).toMatch('port 8080')
  expect(diagnose(refused, { listeners: [{ port: 3000, isLocal: false }] }, port)).toMatchObject({
    text: 'node1 is not forwarding requests',
    hint: expect.stringContaining('ip_vs'),
  })
})

test('diagnoses an app that listens on the wrong port or address', () => {
  const bad = { ...response, code: 502 }
  const hint = (listeners: Diagnostics['listeners']): string => diagnose(bad, { listeners }).hint
  expect(diagnose(bad).text).toBe('shop is not responding on port 3000')
  expect(hint([{ port: 8080, isLocal: false }])).toMatch('The app listens on port 8080.')
  expect(hint([{ port: 3000, isLocal: true }])).toMatch('Configure the app to listen on 0.0.0.0.')
  expect(hint([])).toMatch(/not listening on any port yet.* add a health check/)
})

test("distinguishes a missing Traefik route from the app's own 404", () => {
  const missing = { ...response, code: 404 }
  expect(diagnose({ ...missing, isPlain404: true })).toMatchObject({
    status: 'warn',
    cause: 'route',
  })
  expect(diagnose(missing)).toMatchObject({ status: 'ok', text: 'Responds with 404' })
  const proxy = { name: 'traefik', nodes: [node1], staging: false, isTooOld: true }
  expect(diagnose({ ...missing, isPlain404: true }, {}, { proxy }).text).toBe('Traefik is too old')
})

test('diagnoses missing, staging, expired and untrusted certificates', () => {
  const untrusted = (more: Partial<typeof certificate>, staging = false) =>
    diagnose(
      { ...response, certificate: { ...certificate, trusted: false, ...more } },
      { traefikError: 'Let’s Encrypt: no such name' },
      { proxy: { name: 'traefik', nodes: [node1], staging, isTooOld: false } },
    )
  expect(untrusted({ subject: 'TRAEFIK DEFAULT CERT' })).toMatchObject({
    text: 'No certificate yet',
    hint: 'Let’s Encrypt: no such name',
    certificate: null,
  })
  expect(untrusted({ issuer: '(STAGING) Let’s Encrypt' }).text).toBe('Staging certificate')
  expect(untrusted({}, true).certificate).toMatchObject({ staging: true })
  expect(untrusted({ validTo: new Date('2026-11-01') }).text).toBe('Certificate expired')
  expect(untrusted({ issuer: 'ACME Corp' }).hint).toBe('The certificate was issued by ACME Corp.')
})

test('extracts the Let’s Encrypt error from Traefik’s log', () => {
  // Traefik's log contains ANSI color codes around log levels and values.
  const line =
    '\u001b[31mERR\u001b[0m \u001b[1mUnable to obtain ACME certificate for domains\u001b[0m \u001b[36merror=\u001b[0m\u001b[31m"unable to generate a certificate for the domains [shop.example.com]: resolver: one or more domains had a problem: [shop.example.com: invalid authorization: acme: error: 400 :: urn:ietf:params:acme:error:dns :: no such name]"\u001b[0m \u001b[36mproviderName=\u001b[0mletsencrypt.acme'
  expect(parseTraefikError(line)).toBe('Let’s Encrypt: no such name')
  expect(parseTraefikError('2026-12-01T10:00:00Z INF Starting provider shop.example.com')).toBeNull()
})

test('blames a missing route on the service if its tasks keep crashing', () => {
  const noRoute = { ...response, code: 404, isPlain404: true }
  const known = { workingAddress: node1.address }
  expect(diagnose(noRoute, {}, known)).toMatchObject({ cause: 'route' })
  expect(diagnose(noRoute, {}, { ...known, isCrashing: true })).toMatchObject({ text: 'shop is crashing' })
})
