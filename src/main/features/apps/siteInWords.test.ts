// Each common bad day between a domain and an app has a sentence of its own.
import { expect, test } from 'vitest'
import type { Heard } from './askSite.ts'
import { complaintIn } from './checkSite.ts'
import { noClues, siteInWords, type Clues, type Site } from './siteInWords.ts'

const now = Date.parse('2026-12-01T10:00:00Z')
const node1 = { hostname: 'node1', address: '203.0.113.11' }
const node2 = { hostname: 'node2', address: '203.0.113.12' }
const site: Site = {
  app: 'shop',
  port: 3000,
  url: new URL('https://shop.example.com'),
  isRunning: true,
  nodes: [node1, node2],
  proxy: { name: 'traefik', places: [node1], staging: false, isTooOld: false },
}
const certificate = {
  trusted: true,
  subject: 'shop.example.com',
  issuer: 'Let’s Encrypt',
  validTo: new Date('2027-01-31T10:00:00Z'),
  fingerprint: 'AA',
}
const answer = { kind: 'answer', address: node1.address, code: 200, isPlain404: false, certificate } as const
const told = (heard: Heard, clues: Partial<Clues> = {}, of: Partial<Site> = {}) =>
  siteInWords(heard, { ...site, ...of }, { ...noClues, ...clues }, now)
const record = 'shop.example.com A 203.0.113.11'

test('a site that answers, with the certificate and when it is renewed', () => {
  expect(told(answer)).toEqual({
    status: 'ok',
    text: 'Answers with 200',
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

test('a domain without a record, at another node, elsewhere, and behind a load balancer', () => {
  expect(told({ kind: 'noRecord' })).toMatchObject({ text: 'No DNS record', record })
  expect(told({ kind: 'dns' })).toMatchObject({ status: 'warn', text: 'Not known without DNS', record: null })
  expect(told({ kind: 'refused', address: node2.address })).toMatchObject({
    text: 'DNS points to node2',
    hint: 'shop.example.com leads to 203.0.113.12; traefik runs on node1.',
    record,
  })
  const elsewhere = { ...answer, address: '198.51.100.7' }
  expect(told(elsewhere, { isOurs: false })).toMatchObject({ text: 'DNS points elsewhere', record })
  expect(told(elsewhere, { isOurs: true })).toMatchObject({ status: 'ok' })
  const inside = { ...node1, address: '10.0.0.11' }
  expect(
    told(
      { kind: 'noRecord' },
      {},
      { proxy: { name: 'traefik', places: [inside], staging: false, isTooOld: false } },
    ).hint,
  ).toMatch('10.0.0.11 is private')
})

test('nothing on the port, and no Traefik', () => {
  expect(told({ kind: 'refused', address: node1.address }).text).toBe('Nothing listens on port 443')
  expect(told({ kind: 'silent', address: node1.address }).hint).toMatch('firewall')
  expect(
    told(answer, {}, { proxy: { name: 'traefik', places: [], staging: false, isTooOld: false } }).text,
  ).toBe('traefik does not run')
})

test('a published port that refuses: before a task runs, where the app does not listen, where the mesh is broken', () => {
  const port = { url: new URL('http://203.0.113.11:30000'), proxy: null }
  const refused = { kind: 'refused', address: node1.address } as const
  expect(told(refused, {}, { ...port, isRunning: false })).toMatchObject({
    status: 'warn',
    text: 'No task runs',
  })
  expect(told(refused, { listeners: [{ port: 8080, isLocal: false }] }, port).hint).toMatch('port 8080')
  expect(told(refused, { listeners: [{ port: 3000, isLocal: false }] }, port)).toMatchObject({
    text: 'node1 does not pass requests on',
    hint: expect.stringContaining('ip_vs'),
  })
})

test('an app that does not listen where it should', () => {
  const bad = { ...answer, code: 502 }
  const hint = (listeners: Clues['listeners']): string => told(bad, { listeners }).hint
  expect(told(bad).text).toBe('shop does not answer on port 3000')
  expect(hint([{ port: 8080, isLocal: false }])).toMatch('It listens on port 8080.')
  expect(hint([{ port: 3000, isLocal: true }])).toMatch('Have it listen on 0.0.0.0.')
  expect(hint([])).toMatch('It listens on no port.')
})

test('a route that Traefik does not have, and a page that the app does not have', () => {
  const missing = { ...answer, code: 404 }
  expect(told({ ...missing, isPlain404: true })).toMatchObject({
    status: 'warn',
    text: 'Traefik has no route yet',
  })
  expect(told(missing)).toMatchObject({ status: 'ok', text: 'Answers with 404' })
  const proxy = { name: 'traefik', places: [node1], staging: false, isTooOld: true }
  expect(told({ ...missing, isPlain404: true }, {}, { proxy }).text).toBe('Traefik is too old')
})

test('certificates that are missing, of staging, expired and of others', () => {
  const untrusted = (more: Partial<typeof certificate>, staging = false) =>
    told(
      { ...answer, certificate: { ...certificate, trusted: false, ...more } },
      { complaint: 'Let’s Encrypt: no such name' },
      { proxy: { name: 'traefik', places: [node1], staging, isTooOld: false } },
    )
  expect(untrusted({ subject: 'TRAEFIK DEFAULT CERT' })).toMatchObject({
    text: 'No certificate yet',
    hint: 'Let’s Encrypt: no such name',
    certificate: null,
  })
  expect(untrusted({ issuer: '(STAGING) Let’s Encrypt' }).text).toBe('Staging certificate')
  expect(untrusted({}, true).certificate).toMatchObject({ staging: true })
  expect(untrusted({ validTo: new Date('2026-11-01') }).text).toBe('Certificate expired')
  expect(untrusted({ issuer: 'ACME Corp' }).hint).toBe('It was issued by ACME Corp.')
})

test('reads why Let’s Encrypt refused from Traefik’s log', () => {
  // Its levels and values are coloured.
  const line =
    '\u001b[31mERR\u001b[0m \u001b[1mUnable to obtain ACME certificate for domains\u001b[0m \u001b[36merror=\u001b[0m\u001b[31m"unable to generate a certificate for the domains [shop.example.com]: resolver: one or more domains had a problem: [shop.example.com: invalid authorization: acme: error: 400 :: urn:ietf:params:acme:error:dns :: no such name]"\u001b[0m \u001b[36mproviderName=\u001b[0mletsencrypt.acme'
  expect(complaintIn(line)).toBe('Let’s Encrypt: no such name')
  expect(complaintIn('2026-12-01T10:00:00Z INF Starting provider shop.example.com')).toBeNull()
})
