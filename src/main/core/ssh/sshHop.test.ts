// Tests the SSH login with an in-memory socket and fake timers.
import { connect } from 'node:net'
import { Duplex } from 'node:stream'
import { setImmediate as nextTick } from 'node:timers/promises'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { getKeyFingerprint, startSshServer } from '#testing/docker/sshServerFixture.ts'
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

it.each([
  [120_000, { details: { undecided: true }, hint: expect.stringContaining('stalled for 120 seconds') }],
  [0, { message: 'Refused.' }],
])('blames the keys only if the server disconnects at once (%d ms)', async (silenceMs, expected) => {
  vi.useRealTimers()
  vi.useFakeTimers({ toFake: ['Date'] })
  const server = await startSshServer({
    login: () => {
      vi.setSystemTime(Date.now() + silenceMs)
      void server.close()
    },
  })
  onTestFinished(() => server.close())
  const login: HopLogin['login'] = {
    ...hop.login,
    countRejectedKeys: () => 3,
    next: () => ({ type: 'none', username: 'ann' }),
  }
  const target = { ...hop, pinned: getKeyFingerprint(server.hostKeys[0]), login }
  const socket = connect(server.port, '127.0.0.1')
  await expect(
    logIn(target, socket, ['ssh-ed25519'], new AbortController().signal, () => {}),
  ).rejects.toMatchObject(expected)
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
