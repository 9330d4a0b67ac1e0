// The way that a real `ssh -G` leads to a typed name.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { endpoint } from '../../../shared/model/connection.ts'
import { configuredWay } from './configuredWay.ts'

let home = ''
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'swarmdeck-way-'))
  mkdirSync(join(home, '.ssh'))
})
afterEach(() => rmSync(home, { recursive: true }))

async function hops(config: string, given: Record<string, unknown>, env: Record<string, string> = {}) {
  writeFileSync(join(home, '.ssh', 'config'), config)
  const typed = endpoint.parse({ kind: 'ssh', user: 'ops', ...given })
  if (typed.kind !== 'ssh') throw new Error('It is no way by SSH.')
  const deps = { homeDir: home, env: { USER: 'me', PATH: process.env['PATH'], ...env }, log: () => {} }
  return configuredWay(typed, deps)
}
const way = async (...words: Parameters<typeof hops>) =>
  (await hops(...words)).map(({ hop, host, port, index, knownAs }) => [
    `${hop.user}@${host}:${port}`,
    index,
    `${knownAs.host}:${knownAs.port}`,
  ])
const alias = 'Host prod\n HostName 10.0.0.1\n Port 2200\n User root\n ProxyJump edge\n'
const edge = 'Host edge\n HostName 10.0.0.9\n Port 2222\n User gate\n'

it('is the address, the port and the jump host of the configuration, with the user of the connection', async () => {
  const expected = [
    ['gate@10.0.0.9:2222', 1, '10.0.0.9:2222'],
    ['ops@10.0.0.1:2200', 0, '10.0.0.1:2200'],
  ]
  expect(await way(alias + edge, { host: 'prod' })).toEqual(expected)
  // A machine without ssh.
  expect(await way(alias + edge, { host: 'prod', user: 'ops' }, { PATH: home })).toEqual(expected)
})

it('keeps a port and jump hosts that the connection names itself', async () => {
  const jump = [{ host: 'edge', user: 'own' }]
  expect(await way(alias + edge, { host: 'prod', port: 2022, jump })).toEqual([
    ['own@10.0.0.9:2222', 1, '10.0.0.9:2222'],
    ['ops@10.0.0.1:2022', 0, '10.0.0.1:2022'],
  ])
})

it('reaches the first jump host as the configuration says, but none through itself', async () => {
  const jump = [{ host: 'edge', user: 'own' }]
  const config = `${edge} ProxyJump outer\nHost *\n ProxyJump outer\n`
  expect((await way(config, { host: '10.0.0.1', jump })).map(([each]) => each)).toEqual([
    'me@outer:22',
    'own@10.0.0.9:2222',
    'ops@10.0.0.1:22',
  ])
})

it('has the settings of an alias that leads to the address, for connections that were saved by it', async () => {
  const config = 'Host prod\n HostName 10.0.0.1\n User ops\n IdentityFile /keys/prod\n'
  const keysOf = async (user: string) =>
    (await hops(config, { host: '10.0.0.1', user })).at(-1)?.settings.identityFiles
  expect(await keysOf('ops')).toEqual(['/keys/prod'])
  expect(await keysOf('bob')).not.toContain('/keys/prod')
})

it.each([
  ['the first of both', 'Host db\n ProxyCommand lead %h %p\nHost *\n ProxyJump edge\n'],
  ['no way at all', 'Host db\n ProxyCommand none\nHost *\n ProxyJump edge\n'],
  ['a command after no jump host', 'Host db\n ProxyJump none\nHost *\n ProxyCommand lead %h %p\n'],
  ['names made of the alias', 'Host db\n HostName %h.ex%%h\n ProxyJump ops@%h-gate:23\n'],
])('is the same by the files alone as by ssh: %s', async (_, config) => {
  const led = async (env: Record<string, string>) =>
    (await hops(config, { host: 'db' }, env)).map(({ hop, host, port, proxyCommand }) => [
      `${hop.user}@${host}:${port}`,
      proxyCommand,
    ])
  const bySsh = await led({})
  expect(bySsh.at(-1)?.[0]).toMatch(/^ops@db/)
  expect(await led({ PATH: home })).toEqual(bySsh)
})

it('knows an address behind a jump host or command by that, but an alias for itself', async () => {
  const gates = async (config: string, host: string) =>
    (await hops(config + edge, { host })).map(({ knownAs }) => knownAs.gate)
  expect(await gates(alias, 'prod')).toEqual([null, '[10.0.0.9]:2222'])
  expect(await gates('Host named\n HostKeyAlias db\n ProxyJump edge\n', 'named')).toEqual([null, null])
  expect(await gates('Host led\n ProxyCommand lead %h\n', 'led')).toEqual([
    expect.stringMatching(/^proxy-\w+$/),
  ])
})

it('looks a key up under its HostKeyAlias, as ssh does without a port', async () => {
  const config = 'Host prod\n HostName 10.0.0.1\n Port 2200\n HostKeyAlias prod.example\n'
  expect(await way(config, { host: 'prod' })).toEqual([['ops@10.0.0.1:2200', 0, 'prod.example:22']])
})

it('is the host itself where nothing names it, also one that looks like an option', async () => {
  expect(await way('', { host: '[fd00::1]', port: 2022 })).toEqual([['ops@fd00::1:2022', 0, 'fd00::1:2022']])
  expect(await way('', { host: '-oProxyCommand' })).toEqual([
    ['ops@-oProxyCommand:22', 0, '-oProxyCommand:22'],
  ])
})
