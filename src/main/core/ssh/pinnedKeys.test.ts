import { expect, it } from 'vitest'
import type { SshEndpoint } from '../../../shared/model/connection.ts'
import { findPinnedKeys } from './pinnedKeys.ts'

const pin = (letter: string): string => `SHA256:${letter.repeat(43)}`
const to = (host: string, more: Partial<SshEndpoint> = {}): SshEndpoint => ({
  kind: 'ssh',
  host,
  port: 22,
  user: 'root',
  auth: { kind: 'auto' },
  hostKey: null,
  jump: [],
  socket: '/var/run/docker.sock',
  ...more,
})

it('finds the fingerprints that saved connections and their jump hosts pin for the exact host and port', () => {
  const jump = {
    host: '10.0.0.1',
    port: 22,
    user: 'root',
    auth: { kind: 'auto' },
    hostKey: pin('J'),
  } as const
  const saved = [
    to('10.0.0.1', { hostKey: pin('A') }),
    to('10.0.0.1', { hostKey: pin('A') }),
    to('10.0.0.1', { port: 2222, hostKey: pin('B') }),
    to('10.0.0.2', { jump: [jump] }),
    { kind: 'local', socket: '/var/run/docker.sock' } as const,
  ]
  expect(findPinnedKeys(saved, '10.0.0.1', 22)).toEqual([pin('A'), pin('J')])
  expect(findPinnedKeys(saved, '10.0.0.1', 2222)).toEqual([pin('B')])
  expect(findPinnedKeys(saved, '10.0.0.2', 22)).toEqual([])
})
