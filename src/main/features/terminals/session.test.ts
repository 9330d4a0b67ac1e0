import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { SHELL_HANDSHAKE_OSC } from '#shared/text/shellHandshake.ts'
import { endpoint } from '#shared/model/connection.ts'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { openHost } from '#core/hosts/openHost.ts'
import { createNodeBackend, type TerminalBackend, type Pty } from './terminalBackend.ts'
import { Session } from './session.ts'

const folder = mkdtempSync(join(tmpdir(), 'session-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))
const events = {
  changed: () => {},
  started: () => {},
  ended: () => {},
  lifetime: new AbortController().signal,
}
const size = { cols: 80, rows: 24 }

/** Returns a getter for the session's output so far. */
function watch(session: Session): () => string {
  let text = ''
  void (async () => {
    for await (const item of session.read(new AbortController().signal)) {
      text = item.kind === 'screen' ? item.text : text + item.text
    }
  })()
  return () => text
}

test(
  'resizes a real shell, reports its foreground program and terminates it',
  { tags: 'linux' },
  async () => {
    const host = openHost(localDeps(folder))(
      endpoint.parse({ kind: 'local', socket: join(folder, 'none.sock') }),
      { hops: [] },
    )
    const session = new Session('here', size, events)
    const text = watch(session)
    void session.start(
      createNodeBackend(async () => host),
      '',
    )
    await vi.waitFor(() => expect(session.state).toEqual({ state: 'running' }), 10_000)
    await session.write('stty size\r')
    await vi.waitFor(() => expect(text()).toContain('24 80'), 10_000)
    await session.resize({ cols: 100, rows: 30 })
    await session.write('stty size\r')
    await vi.waitFor(() => expect(text()).toContain('30 100'), 10_000)
    expect(await session.program()).toBeNull()
    await session.write('sleep 987\r')
    await vi.waitFor(async () => expect(await session.program()).toBe('sleep'), 10_000)
    const pid = Number(session.shell?.pid)
    expect(() => process.kill(pid, 0)).not.toThrow()
    await session.close()
    await vi.waitFor(() => expect(() => process.kill(pid, 0)).toThrow(), 10_000)
    await host.close()
  },
)

const stubBackend: Pick<TerminalBackend, 'program' | 'isBusy' | 'hangUp' | 'disconnectHint'> = {
  program: async () => null,
  isBusy: async () => false,
  hangUp: async () => {},
  disconnectHint: 'The shell keeps running on the node.',
}

test('reports an unresponsive node, keeps the output after a disconnect, and terminates the orphaned shell once it is idle', async () => {
  const broken = Promise.withResolvers<number | null>()
  const stream = new PassThrough()
  const hangUp = vi.fn<TerminalBackend['hangUp']>(async () => {})
  const isBusy = vi.fn<TerminalBackend['isBusy']>(async () => false).mockResolvedValueOnce(true)
  const backend: TerminalBackend = {
    ...stubBackend,
    start: async (mark) => {
      setImmediate(() => stream.write(`\x1b]777;${mark};12;34;/bin/sh;root;;/bin/sh\x07final output`))
      return { stream, resize: async () => {}, ended: broken.promise, close: () => stream.destroy() }
    },
    isBusy,
    hangUp,
  }
  const session = new Session('web.1', size, events)
  const text = watch(session)
  vi.useFakeTimers({ toFake: ['setTimeout'], shouldAdvanceTime: true })
  const finished = session.start(backend, '')
  await vi.waitFor(() => expect(session.state).toEqual({ state: 'running' }), 10_000)
  stream.emit('silent', true)
  expect(session.state).toEqual({ state: 'running', silentSince: expect.any(String) })
  stream.emit('silent', false)
  expect(session.state).toEqual({ state: 'running' })
  stream.end()
  broken.reject(new AppError('link.lost', 'The connection to the node was lost.'))
  await finished
  expect(session.state).toMatchObject({
    state: 'failed',
    error: { code: 'link.lost', hint: 'The shell keeps running on the node.' },
  })
  expect(text()).toContain('final output')
  await vi.advanceTimersByTimeAsync(3_000)
  expect(isBusy).toHaveBeenCalledOnce()
  expect(hangUp).not.toHaveBeenCalled()
  await vi.advanceTimersByTimeAsync(11_000)
  vi.useRealTimers()
  expect(hangUp).toHaveBeenCalledWith(expect.objectContaining({ pid: '12', since: '34' }), expect.anything())
})

test('buffers input during startup and discards it if the start fails', async () => {
  const stream = new PassThrough()
  let isReachable = false
  const start = async (): Promise<Pty> => {
    await new Promise((resolve) => setImmediate(resolve))
    if (!isReachable) throw new AppError('link.lost', 'The connection to the node was lost.')
    return { stream, resize: async () => {}, ended: Promise.resolve(0), close: () => stream.destroy() }
  }
  const backend: TerminalBackend = { ...stubBackend, start }
  const session = new Session('web.1', size, events)
  const text = watch(session)
  const failed = session.start(backend, '')
  await session.write('rm -r data\r')
  await failed
  isReachable = true
  void session.start(backend, '')
  for (const key of 'date') await session.write(key)
  // The fake stream echoes its input.
  await vi.waitFor(() => expect(text()).toContain('date'), 10_000)
  expect(text()).not.toContain('rm')
  await session.close()
})

test('terminates a shell that was closed before its handshake', async () => {
  const stream = new PassThrough()
  let mark = ''
  const hangUp = vi.fn<TerminalBackend['hangUp']>(async () => {})
  const start = async (given: string): Promise<Pty> => {
    mark = given
    return { stream, resize: async () => {}, ended: new Promise(() => {}), close: () => stream.destroy() }
  }
  const session = new Session('web.1', size, events)
  void session.start({ ...stubBackend, start, hangUp }, '')
  await vi.waitFor(() => expect(stream.listenerCount('data')).toBe(1), 10_000)
  const closed = session.close()
  expect(session.state).toEqual({ state: 'ended', code: null })
  stream.write(`\x1b]${SHELL_HANDSHAKE_OSC};${mark};12;34;ash;root;/dev/pts/0;ash\x07`)
  await closed
  expect(hangUp).toHaveBeenCalledWith(expect.objectContaining({ pid: '12' }), expect.anything())
  expect(session.state).toEqual({ state: 'ended', code: null })
})

test('causes no unhandled rejection if it is closed while the shell starts', async () => {
  const onUnhandled = vi.fn<() => void>()
  process.on('unhandledRejection', onUnhandled)
  onTestFinished(() => void process.off('unhandledRejection', onUnhandled))
  const pty = Promise.withResolvers<Pty>()
  const exit = Promise.withResolvers<number | null>()
  const close = vi.fn<Pty['close']>(() => exit.reject(new AppError('cancelled', 'The terminal was closed.')))
  const session = new Session('web.1', size, events)
  const started = session.start({ ...stubBackend, start: () => pty.promise }, '')
  await session.close()
  pty.resolve({ stream: new PassThrough(), resize: async () => {}, ended: exit.promise, close })
  await started
  // Node.js reports unhandled rejections before the next turn of the event loop.
  await new Promise((resolve) => setImmediate(resolve))
  expect(close).toHaveBeenCalledOnce()
  expect(onUnhandled).not.toHaveBeenCalled()
})
