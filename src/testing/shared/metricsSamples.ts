// Builders for valid metrics, so that tests specify only the fields that matter.
import type { ClusterMetrics, MetricsHistory, NodeMetrics, ServiceMetrics } from '#shared/model/metrics.ts'

const at = '2026-01-01T10:00:00.000Z'
const GIB = 2 ** 30

export const sampleNodeMetrics = (overrides: Partial<NodeMetrics> = {}): NodeMetrics => ({
  nodeId: 'n1',
  at,
  cpuPercent: 31,
  perCore: [31, 31, 31, 31],
  cores: 4,
  load: [1.2, 1.1, 0.9],
  memoryUsed: 7 * GIB,
  memoryTotal: 16 * GIB,
  swapUsed: 0,
  swapTotal: 0,
  diskUsed: 50 * GIB,
  diskTotal: 96 * GIB,
  networkIn: 4.2 * 2 ** 20,
  networkOut: 6.1 * 2 ** 20,
  pressure: { cpu: 0, memory: 0, io: 0 },
  uptimeSeconds: 41 * 86_400,
  ...overrides,
})

const running = {
  cpuPercent: 61,
  throttledPercent: 0,
  memoryUsed: 512 * 2 ** 20,
  memoryLimit: null,
  diskRead: 0,
  diskWrite: 3 * 2 ** 20,
  networkIn: 0,
  networkOut: 0,
}

export const sampleServiceMetrics = (overrides: Partial<ServiceMetrics> = {}): ServiceMetrics => ({
  ...running,
  serviceId: 's1',
  measured: 2,
  running: 2,
  ...overrides,
})

export const sampleMetrics = (overrides: Partial<ClusterMetrics> = {}): ClusterMetrics => ({
  at,
  paceMs: 5_000,
  nodes: [],
  services: [],
  tasks: [],
  missing: [],
  ...overrides,
})

export const sampleHistory = (overrides: Partial<MetricsHistory> = {}): MetricsHistory => ({
  times: [],
  cpu: [],
  memory: [],
  disk: [],
  network: [],
  byNode: { cpu: [], memory: [] },
  bounds: { cpuLimit: null, cpuReserved: null, memoryLimit: null, memoryReserved: null },
  marks: [],
  exits: { before: 0, list: [] },
  ...overrides,
})
