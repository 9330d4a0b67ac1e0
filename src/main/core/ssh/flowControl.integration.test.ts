// Tests flow control with ssh2's server, over a simulated network and with fake timers.
import { once } from 'node:events'
import { Duplex, Readable, type Writable } from 'node:stream'
import { setImmediate as nextTick } from 'node:timers/promises'
import ssh2, { type ServerChannel } from 'ssh2'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { keyPair } from '#testing/docker/keyPairFixture.ts'
import { getPath } from '#shared/util/json.ts'
import { wrapSsh2Client } from './hopClient.ts'

const { signal } = new AbortController()
const MIB = 1024 * 1024
const STEP_MS = 5

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }))
afterEach(() => void vi.useRealTimers())

async function advance(ms: number): Promise<void> {
  for (let elapsed = 0; elapsed < ms; elapsed += STEP_MS) {
    vi.advanceTimersByTime(STEP_MS)
    await nextTick()
  }
}

async function advanceUntil<T>(promise: Promise<T>): Promise<T> {
  const pending = Symbol('pending')
  while ((await Promise.race([promise, Promise.resolve(pending)])) === pending) await advance(STEP_MS)
  return promise
}

/** Connects through a network with an unlimited queue in each direction. */
async function connect(mbit: number) {
  const link = { roundTripMs: 100, upBytes: 0, downBytes: 0 }
  const createEnd = (counter: 'upBytes' | 'downBytes', getPeer: () => Duplex): Duplex => {
    let freeAt = 0
    const inFlight: Buffer[] = []
    return new Duplex({
      read: () => {},
      write: (chunk: Buffer, _encoding, done) => {
        link[counter] += chunk.length
        freeAt = Math.max(freeAt, performance.now()) + (chunk.length * 8) / (mbit * 1000)
        inFlight.push(chunk)
        setTimeout(() => getPeer().push(inFlight.shift()), freeAt - performance.now() + link.roundTripMs / 2)
        done()
      },
    })
  }
  const clientEnd: Duplex = createEnd('upBytes', () => serverEnd)
  const serverEnd: Duplex = createEnd('downBytes', () => clientEnd)
  const accepted: ServerChannel[] = []
  const server = new ssh2.Server({ hostKeys: [keyPair('ed25519').private] }, (connection) => {
    connection.on('error', () => {})
    connection.on('authentication', (context) => context.accept())
    connection.on('openssh.streamlocal', (accept) => accepted.push(accept()))
  })
  // The types ask for a net.Socket, but ssh2 only needs a stream.
  Reflect.apply(Reflect.get(server, 'injectSocket'), server, [serverEnd])
  const ssh = new ssh2.Client()
  ssh.connect({ sock: clientEnd, username: 'me', readyTimeout: 0, strictVendor: false })
  await advanceUntil(once(ssh, 'ready'))
  const client = wrapSsh2Client(ssh)
  onTestFinished(() => client.destroy())
  const ping = async (): Promise<number> => {
    const startedAt = performance.now()
    await advanceUntil(new Promise<void>((resolve) => client.ping(() => resolve())))
    return performance.now() - startedAt
  }
  await ping()
  const local = await advanceUntil(client.streamLocal('/socket', signal))
  const [remote] = accepted
  if (!remote) throw new Error('The server has no channel.')
  return { link, local, remote, ping }
}

/** Sends data without end, and returns a function that measures the rate in Mbit/s. */
function transfer(from: Writable, to: Readable): (ms: number) => Promise<number> {
  const chunk = Buffer.alloc(MIB / 4)
  new Readable({
    read: function () {
      this.push(chunk)
    },
  }).pipe(from)
  let received = 0
  to.on('data', ({ length }: Buffer) => (received += length))
  return async (ms) => {
    const before = received
    await advance(ms)
    return ((received - before) * 8) / (ms * 1000)
  }
}

describe.each(['upload', 'download'])('an endless %s', (direction) => {
  async function start(mbit: number) {
    const { local, remote, ...rest } = await connect(mbit)
    return { ...rest, measure: direction === 'upload' ? transfer(local, remote) : transfer(remote, local) }
  }

  it('fills a slow link but does not delay other traffic', async () => {
    const { measure, ping } = await start(10)
    await advance(5000)
    expect(await measure(2000)).toBeGreaterThan(9)
    for (let count = 0; count < 5; count += 1) expect(await ping()).toBeLessThan(200)
  })

  it('fills a fast link with the same latency', async () => {
    const { measure } = await start(70)
    await advance(1000)
    expect(await measure(1000)).toBeGreaterThan(63)
  })

  it('recovers if the latency rises for another reason', async () => {
    const { link, measure } = await start(10)
    await advance(1000)
    link.roundTripMs = 300
    await advance(15_000)
    expect(await measure(2000)).toBeGreaterThan(9)
  })
})

it('stops a download while nobody reads it, and then delivers every byte', async () => {
  const { link, local, remote } = await connect(1000)
  remote.end(Buffer.alloc(8 * MIB))
  await advance(2000)
  expect(link.downBytes).toBeLessThan(5 * MIB)
  let received = 0
  local.on('data', ({ length }: Buffer) => (received += length))
  await advanceUntil(once(local, 'end'))
  expect(received).toBe(8 * MIB)
})

describe('closing a channel whose ended input the server does not read', () => {
  async function block() {
    const { local, remote } = await connect(1000)
    local.end(Buffer.alloc(8 * MIB))
    await advance(3000)
    // The server's own record, because its stream reports nothing while it is paused.
    return { local, remote, readState: () => getPath(remote, 'incoming', 'state') }
  }

  it('reaches the server', async () => {
    const { local, readState } = await block()
    expect(readState()).toBe('open')
    local.close()
    await advance(200)
    expect(readState()).toBe('closed')
  })

  it('is confirmed if the server starts it', async () => {
    const { remote, readState } = await block()
    remote.close()
    await advance(300)
    expect(readState()).toBe('closed')
  })
})
