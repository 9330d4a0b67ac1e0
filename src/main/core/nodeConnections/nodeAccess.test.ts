import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { endpoint } from '#shared/model/connection.ts'
import { publishedPortUrl } from '#shared/network/publishedPortUrl.ts'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { resolveNodeAccess } from './nodeAccess.ts'

const address = '203.0.113.1'

test.each([
  [`HostName ${address}`, { address, isDirect: true }],
  ['HostName 2001:db8::1', { address: '2001:db8::1', isDirect: true }],
  [`HostName ${address}\nProxyJump bastion`, { address, isDirect: false }],
  [`HostName ${address}\nProxyCommand false`, { address, isDirect: false }],
  ['ProxyJump bastion', null],
  ['HostName localhost', null],
])('resolves an SSH alias with %j', async (options, expected) => {
  const home = mkdtempSync(join(tmpdir(), 'node-access-'))
  onTestFinished(() => rmSync(home, { recursive: true }))
  mkdirSync(join(home, '.ssh'))
  writeFileSync(join(home, '.ssh', 'config'), `Host prod\n${options}\n`)
  const alias = endpoint.parse({ kind: 'ssh', host: 'prod', user: 'admin', auth: { kind: 'auto' } })
  expect(await resolveNodeAccess(alias, localDeps(home))).toEqual(expected)
})

test.each([
  ['linux', 'server1', 'http://10.0.0.11:8080'],
  ['linux', 'docker-desktop', 'http://localhost:8080'],
  ['darwin', 'any-vm', 'http://localhost:8080'],
] as const)(
  'links to a port behind the default socket on %s, with the node %s',
  async (platform, hostname, url) => {
    const local = { kind: 'local', socket: '/var/run/docker.sock' } as const
    const access =
      (await resolveNodeAccess(local, { ...localDeps(tmpdir()), platform }, hostname)) ?? undefined
    const node = { id: 'n1', hostname, state: 'ready', address: '10.0.0.11', access } as const
    expect(
      publishedPortUrl({ published: 8080, target: 80, protocol: 'tcp', mode: 'ingress' }, [node])?.url,
    ).toBe(url)
  },
)
