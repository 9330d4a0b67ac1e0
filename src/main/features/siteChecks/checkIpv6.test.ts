import { once } from 'node:events'
import net from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { failsOverIpv6 } from './checkIpv6.ts'
import type { ProbeResult } from './probeSite.ts'

const address = '127.0.0.1'
const ok = { kind: 'answer', address, code: 200, isPlain404: false, certificate: null } as const
const silent = { kind: 'silent', address } as const
const notFound = { ...ok, code: 404, isPlain404: true }

test.each<[string, ProbeResult, ProbeResult, boolean, boolean]>([
  ['a firewall that allows only SSH', silent, silent, true, true],
  ['an old server', notFound, notFound, false, true],
  ['a computer whose IPv6 does not work', silent, silent, false, false],
  ['a computer without an IPv6 route', { kind: 'offline' }, silent, true, false],
  ['a domain without an AAAA record', { kind: 'noRecord' }, silent, true, false],
  ['a single failure', silent, ok, true, false],
  ['a working site', ok, ok, true, false],
])('recognizes %s, with at most one SSH connection', async (_, first, second, greets, expected) => {
  let connections = 0
  const ssh = net.createServer((socket) => {
    connections += 1
    if (greets) socket.end('SSH-2.0-test\r\n')
    else socket.resetAndDestroy()
  })
  await once(ssh.listen(0, address), 'listening')
  onTestFinished(() => void ssh.close())
  const { port } = z.object({ port: z.number() }).parse(ssh.address())
  const check = (results = [first]) => failsOverIpv6(async () => results.pop() ?? second, port)
  expect([await check(), await check()]).toEqual([expected, expected])
  expect(connections).toBeLessThan(2)
})
