import { PassThrough } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, it, vi } from 'vitest'
import type { Channel } from './hopClient.ts'
import { openSpareChannels } from './spareChannels.ts'

const { signal } = new AbortController()

async function prepare() {
  const opened: Channel[] = []
  const open = openSpareChannels(async (path, stop) => {
    stop.throwIfAborted()
    const more = { stderr: new PassThrough(), type: path, close: () => {}, signal: () => {} }
    const channel = Object.assign(new PassThrough(), more)
    opened.push(channel)
    return channel
  }, '/docker.sock')
  await nextTurn()
  return { open, spares: [...opened] }
}

it('uses a spare only for its own socket, and only for a caller that is not canceled', async () => {
  const { open, spares } = await prepare()
  expect(spares).not.toContain(await open('/rootless.sock', signal))
  await expect(open('/docker.sock', AbortSignal.abort())).rejects.toThrow('aborted')
  expect(await open('/docker.sock', signal)).toBe(spares[0])
})

it('skips the spares that Docker or a proxy has closed', async () => {
  const { open, spares } = await prepare()
  for (const each of spares) each.end('HTTP/1.1 408 Request Timeout')
  await nextTurn()
  expect(spares).not.toContain(await open('/docker.sock', signal))
})

it('asks a server without forwarding only once', async () => {
  const refuse = vi.fn<() => Promise<Channel>>().mockRejectedValue(new Error('prohibited'))
  const open = openSpareChannels(refuse, '/docker.sock')
  await nextTurn()
  await expect(open('/docker.sock', signal)).rejects.toThrow('prohibited')
  expect(refuse).toHaveBeenCalledOnce()
})
