import { duplexPair } from 'node:stream'
import { text } from 'node:stream/consumers'
import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { toSocket } from './toSocket.ts'

test('delivers the received data and ends if the channel is destroyed', { timeout: 5000 }, async () => {
  const [channel, remote] = duplexPair()
  const socket = toSocket(channel)
  remote.write('last words')
  await setImmediate()
  channel.destroy()
  expect(await text(socket)).toBe('last words')
})
