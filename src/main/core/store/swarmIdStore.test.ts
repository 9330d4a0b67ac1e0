import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { openStore } from './store.ts'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'store-'))
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

const refuse = (): Promise<never> => Promise.reject(new Error('never asked'))
const open = () =>
  openStore({
    dataDir: folder,
    secrets: { persistent: false, reason: 'a test', seal: refuse, open: refuse },
    log: () => {},
  })
const saved = {
  id: 'a',
  name: 'prod',
  readOnly: false,
  endpoint: { kind: 'local', socket: '/var/run/docker.sock' } as const,
  createdAt: '2026-01-01T00:00:00.000Z',
}

test('persists the latest swarm ID until it is forgotten', async () => {
  const first = await open()
  first.connections.insert(saved)
  expect(first.swarms.get('a')).toBeNull()
  first.swarms.record('a', 'swarm1')
  first.swarms.record('a', 'swarm2')
  first.close()
  const second = await open()
  expect(second.swarms.get('a')).toBe('swarm2')
  second.swarms.forget('a')
  second.swarms.forget('a')
  expect([second.swarms.wasManager('a'), second.swarms.wasManager('other')]).toEqual([true, false])
  expect(second.swarms.get('a')).toBeNull()
  second.close()
  const third = await open()
  expect(third.swarms.get('a')).toBeNull()
  expect(third.swarms.getFormer('a')).toBe('swarm2')
  third.close()
})

test('deletes the swarm ID along with its connection', async () => {
  const first = await open()
  first.connections.insert(saved)
  first.swarms.record('a', 'swarm1')
  first.connections.remove('a')
  first.connections.insert(saved)
  first.close()
  const second = await open()
  expect(second.swarms.get('a')).toBeNull()
  second.close()
})
