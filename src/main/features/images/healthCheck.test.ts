import { spawn, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterEach, expect, it } from 'vitest'
import { buildHealthCheck, buildStartupCheck, getHealthTiming } from './healthCheck.ts'
import { parseListeners } from '#core/hosts/containerListeners.ts'
import { createProjectFolder } from '#testing/stacks/projectFolder.ts'
import { needs } from '#testing/platform/needs.ts'

const servers: Server[] = []
afterEach(() => {
  for (const server of servers.splice(0)) server.close()
})
async function listenOn(address: string): Promise<number> {
  const server = createServer()
  servers.push(server)
  await new Promise<void>((done) => {
    server.listen(0, address, done)
  })
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  return (server.address() as AddressInfo).port
}

it('a port is healthy only if it is reachable from outside the container', { tags: 'linux' }, async () => {
  const [open, own] = [await listenOn('0.0.0.0'), await listenOn('127.0.0.1')]
  const isHealthy = (port: number): boolean => {
    const [, script = ''] = buildHealthCheck(undefined, port, {})?.Test ?? []
    return spawnSync('sh', ['-c', script]).status === 0
  }
  expect([isHealthy(open), isHealthy(own), isHealthy(9)]).toEqual([true, false, false])
  const listeners = parseListeners(readFileSync('/proc/net/tcp', 'utf8'))
  expect(listeners).toContainEqual({ port: open, isLocal: false })
  expect(listeners).toContainEqual({ port: own, isLocal: true })
})

it.each<[string, string[], number, boolean]>([
  ['its port', ['00000000:1F90 0A'], 1, true],
  ['its second port', ['00000000:0050 0A'], 1, true],
  ['another port at first', ['00000000:0BB8 0A'], 29, false],
  ['another port later', ['00000000:0BB8 0A'], 30, true],
  ['a loopback address at first', ['0100007F:1F90 0A'], 29, false],
  ['a loopback address later', ['0100007F:1F90 0A'], 30, true],
  ['only Docker’s DNS server and a connection', ['0B00007F:9C41 0A', '0200000A:1F90 01'], 299, false],
  ['no port at its limit', [], 300, true],
])('a startup check with %s', { tags: 'posix' }, (_, sockets, ageS, passes) => {
  const stat = (start: number) => `1 (npm run) x) S ${'0 '.repeat(18)}${start} 9 9\n`
  const { folder } = createProjectFolder('proc', {
    '1/stat': stat(50_000),
    'self/stat': stat(50_000 + ageS * 100),
    'net/tcp': sockets.map((each) => `  0: ${each.replace(' ', ' 00000000:0000 ')} 0\n`).join(''),
  })
  const script = buildStartupCheck([8080, 80], 300).Test.at(-1)?.replaceAll('/proc', folder) ?? ''
  expect(spawnSync('sh', ['-c', script], { encoding: 'utf8' })).toMatchObject({
    status: passes ? 0 : 1,
    stderr: '',
  })
})

it('ignores Docker’s DNS server and established connections', () => {
  const table = `  sl  local_address rem_address   st
   0: 0B00007F:9C41 00000000:0000 0A 00000000:00000000
   1: 00000000000000000000000000000000:1F90 00000000000000000000000000000000:0000 0A 00000000:00000000
   2: 0200000A:0BB8 0100000A:C001 01 00000000:00000000`
  expect(parseListeners(table)).toEqual([{ port: 8080, isLocal: false }])
  const singleInterface = '   0: 0200000A:0BB8 00000000:0000 0A 00000000:00000000'
  expect(parseListeners(singleInterface)).toEqual([{ port: 3000, isLocal: false, address: '10.0.0.2' }])
})

for (const client of ['curl', 'node', 'python3'])
  it(
    `an app that accepts only its own hostname passes the check with ${client}`,
    { tags: 'linux', ...needs(client, spawnSync(client, ['--version']).status === 0) },
    async () => {
      const server = createServer((request, response) => {
        response.statusCode = request.headers.host === 'shop.example' ? 200 : 400
        response.end()
      })
      servers.push(server)
      await new Promise<void>((done) => {
        server.listen(0, '127.0.0.1', done)
      })
      // oxlint-disable-next-line typescript/no-unsafe-type-assertion
      const { port } = server.address() as AddressInfo
      const codeFor = async (host?: string): Promise<number | null> => {
        const [, script = ''] = buildHealthCheck('/', port, {}, null, host)?.Test ?? []
        // Simulate an image that has only this client.
        const only = `command() { [ "$2" = ${client} ]; }; ${script}`
        return new Promise((done) => {
          spawn('sh', ['-c', only]).on('exit', done)
        })
      }
      expect([await codeFor('shop.example'), await codeFor()].map((code) => code === 0)).toEqual([
        true,
        false,
      ])
    },
  )

it('supports path and command checks, and keeps an existing custom check', () => {
  const timing = getHealthTiming([{ engineVersion: '28.5.2' }])
  expect(timing).toMatchObject({ Interval: 30e9, StartInterval: 1e9 })
  expect(getHealthTiming([{ engineVersion: '28.5.2' }, { engineVersion: '20.10.24' }])).not.toHaveProperty(
    'StartInterval',
  )
  expect(buildHealthCheck('/healthz', 3000, timing)?.Test[1]).toContain('http://127.0.0.1:3000/healthz')
  expect(buildHealthCheck('pg_isready', 3000, timing)).toMatchObject({
    Test: ['CMD-SHELL', 'pg_isready'],
    ...timing,
  })
  expect(buildHealthCheck('', 3000, timing)).toEqual({ Test: ['NONE'] })
  const own = { Test: ['CMD', '/check'] }
  expect(buildHealthCheck(undefined, 3000, timing, own)).toBe(own)
  expect(
    buildHealthCheck(undefined, 3000, timing, buildHealthCheck(undefined, 80, timing))?.Test[1],
  ).toContain(':0BB8')
})
