// Uses the real `ssh -G` to resolve hosts.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { endpoint } from '#shared/model/connection.ts'
import { resolveSshRoute } from './sshRoute.ts'

let home = ''
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'swarmdeck-way-'))
  mkdirSync(join(home, '.ssh'))
})
afterEach(() => rmSync(home, { recursive: true }))

async function hops(config: string, given: Record<string, unknown>, env: Record<string, string> = {}) {
  writeFileSync(join(home, '.ssh', 'config'), config)
  const typed = endpoint.parse({ kind: 'ssh', user: 'ops', ...given })
  if (typed.kind !== 'ssh') throw new Error('Expected an SSH endpoint.')
  const deps = { homeDir: home, env: { USER: 'me', PATH: process.env['PATH'], ...env }, log: () => {} }
  return resolveSshRoute(typed, deps)
}
const route = async (...args: Parameters<typeof hops>) =>
  (await hops(...args)).map(({ hop, host, port, index, knownAs }) => [
    `${hop.user}@${host}:${port}`,
    index,
    `${knownAs.host}:${knownAs.port}`,
  ])
const alias = 'Host prod\n HostName 10.0.0.1\n Port 2200\n User root\n ProxyJump edge\n'
const edge = 'Host edge\n HostName 10.0.0.9\n Port 2222\n User gate\n'

it('takes the address, port and jump host from the config, and the user from the connection', async () => {
  const expected = [
    ['gate@10.0.0.9:2222', 1, '10.0.0.9:2222'],
    ['ops@10.0.0.1:2200', 0, '10.0.0.1:2200'],
  ]
  expect(await route(alias + edge, { host: 'prod' })).toEqual(expected)
  // The result is the same if ssh is not on the PATH.
  expect(await route(alias + edge, { host: 'prod', user: 'ops' }, { PATH: home })).toEqual(expected)
})

it('prefers the connection’s port and jump hosts', async () => {
  const jump = [{ host: 'edge', user: 'own' }]
  expect(await route(alias + edge, { host: 'prod', port: 2022, jump })).toEqual([
    ['own@10.0.0.9:2222', 1, '10.0.0.9:2222'],
    ['ops@10.0.0.1:2022', 0, '10.0.0.1:2022'],
  ])
})

it('applies the config to the first jump host without creating a loop', async () => {
  const jump = [{ host: 'edge', user: 'own' }]
  const config = `${edge} ProxyJump outer\nHost *\n ProxyJump outer\n`
  expect((await route(config, { host: '10.0.0.1', jump })).map(([each]) => each)).toEqual([
    'me@outer:22',
    'own@10.0.0.9:2222',
    'ops@10.0.0.1:22',
  ])
})

it('applies an alias’s settings to a connection that was saved by its address', async () => {
  const config = 'Host prod\n HostName 10.0.0.1\n User ops\n IdentityFile /keys/prod\n'
  const keysOf = async (user: string) =>
    (await hops(config, { host: '10.0.0.1', user })).at(-1)?.settings.identityFiles
  expect(await keysOf('ops')).toEqual(['/keys/prod'])
  expect(await keysOf('bob')).not.toContain('/keys/prod')
})

it.each([
  ['ProxyCommand before ProxyJump', 'Host db\n ProxyCommand lead %h %p\nHost *\n ProxyJump edge\n'],
  ['ProxyCommand none', 'Host db\n ProxyCommand none\nHost *\n ProxyJump edge\n'],
  ['ProxyCommand after ProxyJump none', 'Host db\n ProxyJump none\nHost *\n ProxyCommand lead %h %p\n'],
  ['token expansion', 'Host db\n HostName %h.ex%%h\n ProxyJump ops@%h-gate:23\n'],
])('resolves the same route with and without ssh: %s', async (_, config) => {
  const resolveWith = async (env: Record<string, string>) =>
    (await hops(config, { host: 'db' }, env)).map(({ hop, host, port, proxyCommand }) => [
      `${hop.user}@${host}:${port}`,
      proxyCommand,
    ])
  const bySsh = await resolveWith({})
  expect(bySsh.at(-1)?.[0]).toMatch(/^ops@db/)
  expect(await resolveWith({ PATH: home })).toEqual(bySsh)
})

it('scopes a host key to its jump host or proxy command unless HostKeyAlias is set', async () => {
  const gates = async (config: string, host: string) =>
    (await hops(config + edge, { host })).map(({ knownAs }) => knownAs.gate)
  expect(await gates(alias, 'prod')).toEqual([null, '[10.0.0.9]:2222'])
  expect(await gates('Host named\n HostKeyAlias db\n ProxyJump edge\n', 'named')).toEqual([null, null])
  expect(await gates('Host led\n ProxyCommand lead %h\n', 'led')).toEqual([
    expect.stringMatching(/^proxy-\w+$/),
  ])
})

it('looks up a HostKeyAlias without a port, like ssh', async () => {
  const config = 'Host prod\n HostName 10.0.0.1\n Port 2200\n HostKeyAlias prod.example\n'
  expect(await route(config, { host: 'prod' })).toEqual([['ops@10.0.0.1:2200', 0, 'prod.example:22']])
})

it('leaves an unconfigured host unchanged, even if it looks like an option', async () => {
  expect(await route('', { host: '[fd00::1]', port: 2022 })).toEqual([
    ['ops@fd00::1:2022', 0, 'fd00::1:2022'],
  ])
  expect(await route('', { host: '-oProxyCommand' })).toEqual([
    ['ops@-oProxyCommand:22', 0, '-oProxyCommand:22'],
  ])
})
