import ssh2 from 'ssh2'
import { expect, it, vi } from 'vitest'
import { wrapSsh2Client } from './hopClient.ts'

it('listens only on the server’s loopback address, and refuses connections for other or closed ports', async () => {
  const client = new ssh2.Client()
  const forwardIn = vi.spyOn(client, 'forwardIn').mockImplementation((_, port, done) => {
    done?.(undefined, port)
    return client
  })
  const stop = await wrapSsh2Client(client).listen(5000, () => {})
  expect(forwardIn.mock.lastCall?.[0]).toBe('127.0.0.1')
  const [accept, reject] = [vi.fn<() => void>(), vi.fn<() => void>()]
  client.emit('tcp connection', { destPort: 5001 }, accept, reject)
  stop()
  client.emit('tcp connection', { destPort: 5000 }, accept, reject)
  expect(accept).not.toHaveBeenCalled()
  expect(reject).toHaveBeenCalledTimes(2)
})
