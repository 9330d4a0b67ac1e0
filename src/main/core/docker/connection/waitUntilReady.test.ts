import Dockerode from 'dockerode'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { LinkState } from '#shared/model/connection.ts'
import type { Engine } from '../engine.ts'
import { waitUntilReady } from './waitUntilReady.ts'

/** A dummy engine. The tests never send a request to it. */
const engine: Engine = { docker: new Dockerode(), apiVersion: '1.51', engineVersion: '28.5.1' }
const never = new AbortController().signal
const lost = new AppError('link.lost', 'The connection to node1 was lost.')

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

function createFakeConnection(state: LinkState) {
  const listeners = new Set<(state: LinkState) => void>()
  return {
    state,
    onState: (listener: (state: LinkState) => void) => {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
    connect: vi.fn(),
    engine() {
      if (this.state.state === 'connected') return engine
      throw lost
    },
    setState(next: LinkState) {
      this.state = next
      for (const listener of listeners) listener(next)
    },
    listeners,
  }
}
const ago = (ms: number): string => new Date(Date.now() - ms).toISOString()
const connected = (): LinkState => ({
  state: 'connected',
  since: ago(0),
  via: 'ssh-stream',
  latencyMs: null,
  engineVersion: '28.5.1',
  apiVersion: '1.51',
})
const reconnecting = (since: string, attempt = 1): LinkState => ({
  state: 'reconnecting',
  since,
  lastLiveAt: since,
  attempt,
  nextTryAt: null,
  error: lost.toData(),
})

it('waits for the connection to recover after a Docker restart', async () => {
  const connection = createFakeConnection(reconnecting(ago(200)))
  const result = waitUntilReady(connection, never)
  await vi.advanceTimersByTimeAsync(1500)
  connection.setState(
    reconnecting(connection.state.state === 'reconnecting' ? connection.state.since : '', 2),
  )
  await vi.advanceTimersByTimeAsync(1500)
  connection.setState(connected())
  expect(await result).toBe(engine)
  expect(connection.listeners.size).toBe(0)
})

it('rejects five seconds after the connection was lost, regardless of when it was called', async () => {
  const connection = createFakeConnection(reconnecting(ago(3000)))
  const result = expect(waitUntilReady(connection, never)).rejects.toBe(lost)
  await vi.advanceTimersByTimeAsync(1900)
  expect(connection.listeners.size).toBe(1)
  await vi.advanceTimersByTimeAsync(200)
  await result
  expect(connection.listeners.size).toBe(0)
})

it('rejects immediately if the grace period has passed', async () => {
  const connection = createFakeConnection(reconnecting(ago(60_000)))
  await expect(waitUntilReady(connection, never)).rejects.toBe(lost)
  expect(connection.connect).not.toHaveBeenCalled()
})

it('stops waiting when the signal aborts', async () => {
  const connection = createFakeConnection(reconnecting(ago(0)))
  const controller = new AbortController()
  const result = expect(waitUntilReady(connection, controller.signal)).rejects.toMatchObject({
    code: 'cancelled',
  })
  controller.abort()
  await result
  expect(vi.getTimerCount()).toBe(0)
})
