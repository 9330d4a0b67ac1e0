// Test factories for node connections and host details.
import type { NodeConnectionInfo, NodeMachine } from '#shared/model/nodeConnection.ts'

const at = '2026-01-01T10:00:00.000Z'

export const ready = {
  state: 'ready',
  testedAt: at,
  latencyMs: 3.2,
  engineVersion: '28.5.2',
  root: 'root',
} as const

export const nodeConnectionInfo = (overrides: Partial<NodeConnectionInfo> = {}): NodeConnectionInfo => ({
  nodeId: 'n4',
  hostname: 'node4',
  way: 'direct',
  address: 'root@10.20.0.14',
  own: null,
  state: ready,
  ...overrides,
})

export const machine = (overrides: Partial<NodeMachine> = {}): NodeMachine => ({
  certificate: { from: '2026-01-01T00:00:00.000Z', until: '2026-04-01T00:00:00.000Z' },
  kernel: '6.1.0',
  ipvs: true,
  storageDriver: 'overlay2',
  dockerRootDir: '/var/lib/docker',
  disk: { totalBytes: 100 * 2 ** 30, freeBytes: 40 * 2 ** 30 },
  uptimeSeconds: 90_000,
  clockOffsetMs: 12,
  containers: { running: 3, total: 5 },
  notes: [],
  ...overrides,
})
