import { PassThrough } from 'node:stream'
import { expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { refusesForwarding } from './reverseForwarding.ts'

const { signal } = new AbortController()
const refuse = () => Promise.reject(new AppError('ssh.forwardRefused', 'Refused.'))
const host = { ...fakeHost({}), overSsh: true, connect: refuse } as const

it('tells disabled forwarding from a port that another transfer uses', async () => {
  expect(await refusesForwarding({ ...host, listen: refuse }, 1, signal)).toBe(true)
  const busy = { ...host, listen: refuse, connect: async () => new PassThrough() }
  expect(await refusesForwarding(busy, 1, signal)).toBe(false)
})

it('closes the port again if forwarding works', async () => {
  const stop = vi.fn<() => void>()
  expect(await refusesForwarding({ ...host, listen: async () => stop }, 1, signal)).toBe(false)
  expect(stop).toHaveBeenCalledOnce()
})
