// Tests the SSH login with an in-memory socket and fake timers.
import { Duplex } from 'node:stream'
import { setImmediate as nextTick } from 'node:timers/promises'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { AppError } from '../../../shared/errors.ts'
import { logIn, type HopLogin } from './sshHop.ts'

const hop: HopLogin = {
  host: '127.0.0.1',
  port: 22,
  knownAs: { host: '127.0.0.1', port: 22, gate: null },
  user: 'ann',
  pinned: null,
  index: 1,
  record: { verdict: () => ({ kind: 'unknown' }), algorithms: ['ssh-ed25519'], isPinnedElsewhere: false },
  login: {
    next: () => false,
    getError: () => new AppError('ssh.authFailed', 'Refused.'),
    countRejectedKeys: () => 0,
    canceled: new AbortController().signal,
    getSystemSshFallback: async () => null,
  },
}

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }))
afterEach(() => void vi.useRealTimers())

it.each([
  { greeting: 'SSH-2.0-OpenSSH_9.2\r\n', code: 'timeout' },
  { greeting: 'Welcome\r\nSSH-2.0-OpenSSH_9.2\r\n', code: 'timeout' },
  { greeting: '220 mail ready\r\n', code: 'ssh.protocol' },
])('fails with $code if a server stalls after $greeting', async ({ greeting, code }) => {
  const socket = new Duplex({ read: () => {}, write: (_chunk, _encoding, done) => done() })
  Object.assign(socket, { bytesRead: greeting.length })
  const attempt = new AbortController()
  const failure = logIn(hop, socket, ['ssh-ed25519'], attempt.signal, () => {}).catch(
    (error: unknown) => error,
  )
  socket.push(greeting)
  await nextTick()
  await vi.advanceTimersByTimeAsync(8000)
  attempt.abort(new AppError('timeout', 'The attempt timed out.'))
  expect(await failure).toMatchObject({ code })
})

it('sends the writes of one tick together', async () => {
  const batches: number[] = []
  const socket = new Duplex({
    read: () => {},
    writev: (chunks, done) => {
      batches.push(chunks.length)
      done()
    },
  })
  const attempt = new AbortController()
  const failure = logIn(hop, socket, ['ssh-ed25519'], attempt.signal, () => {}).catch(() => {})
  for (const part of ['length', 'payload', 'tag']) socket.write(part)
  await nextTick()
  expect(batches[0]).toBeGreaterThanOrEqual(3)
  attempt.abort()
  await failure
})
