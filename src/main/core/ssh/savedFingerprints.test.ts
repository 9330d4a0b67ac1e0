import { expect, it } from 'vitest'
import type { SshEndpoint } from '#shared/model/connection.ts'
import { findSavedFingerprints } from './savedFingerprints.ts'

const fingerprint = (letter: string): string => `SHA256:${letter.repeat(43)}`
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

it('finds the fingerprints that saved connections and their jump hosts have for the exact host and port', () => {
  const jump = {
    host: '10.0.0.1',
    port: 22,
    user: 'root',
    auth: { kind: 'auto' },
    hostKey: fingerprint('J'),
  } as const
  const saved = [
    to('10.0.0.1', { hostKey: fingerprint('A') }),
    to('10.0.0.1', { hostKey: fingerprint('A') }),
    to('10.0.0.1', { port: 2222, hostKey: fingerprint('B') }),
    to('10.0.0.2', { jump: [jump] }),
    { kind: 'local', socket: '/var/run/docker.sock' } as const,
  ]
  expect(findSavedFingerprints(saved, '10.0.0.1', 22)).toEqual([fingerprint('A'), fingerprint('J')])
  expect(findSavedFingerprints(saved, '10.0.0.1', 2222)).toEqual([fingerprint('B')])
  expect(findSavedFingerprints(saved, '10.0.0.2', 22)).toEqual([])
})
