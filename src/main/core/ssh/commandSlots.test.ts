import { EventEmitter } from 'node:events'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { stub } from '#testing/stub.ts'
import { CommandSlots } from './commandSlots.ts'
import type { Channel } from './hopClient.ts'

const accept = () => Promise.resolve(stub<Channel>(new EventEmitter()))
const refuse = () => Promise.reject(Object.assign(new Error('open failed'), { reason: 2 }))

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

it('learns a limit of one only after sshd has released a closed session', async () => {
  const slots = new CommandSlots(Infinity)
  const first = await slots.start(accept)
  first?.emit('close')
  await slots.start(accept)
  await slots.start(refuse)
  expect(slots.limit).toBe(2)
  vi.advanceTimersByTime(3000)
  await slots.start(refuse)
  expect(slots.limit).toBe(1)
})

it('allows for a command that was still starting when another was refused', async () => {
  const slots = new CommandSlots(Infinity)
  const first = await slots.start(accept)
  const slow = Promise.withResolvers<Channel>()
  const second = slots.start(() => slow.promise)
  await slots.start(refuse)
  first?.emit('close')
  slow.resolve(stub<Channel>(new EventEmitter()))
  await second
  expect(slots.isFull).toBe(false)
})
