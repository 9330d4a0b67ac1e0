// Factories for valid API objects in renderer tests. Tests override only the fields that matter to them.
import type { ClusterChange, ClusterHealth, HealthReason } from '#shared/state/cluster.ts'

export {
  sampleConnection as connection,
  sampleNode as node,
  sampleOperation as operation,
  sampleService as service,
  sampleTask as task,
} from '../shared/samples.ts'

const at = '2026-01-01T10:00:00.000Z'

export const change = (overrides: Partial<ClusterChange>): ClusterChange => ({
  reset: false,
  synced: true,
  asOf: null,
  ...overrides,
})

export const reason = (overrides: Partial<HealthReason> = {}): HealthReason => ({
  severity: 'degraded',
  kind: 'serviceDegraded',
  text: 'web runs 1 of 2 replicas',
  because: null,
  evidence: null,
  remedy: null,
  action: null,
  link: { kind: 'service', id: 's1', name: 'web' },
  ...overrides,
})

export const health = (overrides: Partial<ClusterHealth> = {}): ClusterHealth => ({
  overall: 'healthy',
  reasons: [],
  ongoing: [],
  quorum: { managers: 3, reachable: 3, needed: 2 },
  asOf: at,
  ...overrides,
})
