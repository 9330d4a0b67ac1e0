// An SSH connection carries many channels, and one failing channel must not affect the others.
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import type { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { startSshServer } from '#testing/docker/sshServerFixture.ts'
import { FakeEngine, handshake } from '#testing/engine/fakeEngine.ts'
import { hostAt } from '#testing/docker/hostFixture.ts'

const never = new AbortController().signal

it('a terminal stays open after Docker closes idle sockets', async () => {
  const engine = new FakeEngine(handshake)
  const pooled = new Set<Socket>()
  let isStale = false
  engine.server.prependListener('request', ({ socket }) => {
    if (isStale && pooled.has(socket)) socket.destroy()
    else pooled.add(socket)
  })
  engine.server.on('upgrade', (_request, socket) => {
    socket.write('HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n')
    socket.on('data', (typed: Buffer) => socket.write(typed))
  })
  const server = await startSshServer({ login: (context) => context.accept(), engine })
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-shared-'))
  const host = hostAt(server, folder)
  const { docker } = await host.engine(never)
  const terminal = await docker.getExec('shell').start({ hijack: true, stdin: true, Tty: true })
  await host.engine(never) // Leaves an idle ping socket in the pool.
  isStale = true
  await host.engine(never)
  terminal.write('still here')
  expect(String((await once(terminal, 'data'))[0])).toBe('still here')
  expect(server.clients()).toBe(1)
  await host.close()
  await server.close()
  rmSync(folder, { recursive: true, force: true })
})
