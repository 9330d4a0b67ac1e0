// Test factories for swarm settings, certificates and backups.
import type { Operation } from '#shared/state/operation.ts'
import { sampleOperation } from '../shared/samples.ts'
import type { Backup, NodeCertificate, SwarmDetails, SwarmSettings } from '#shared/model/swarm/swarm.ts'

const at = '2026-01-01T10:00:00.000Z'

export const settings = (overrides: Partial<SwarmSettings> = {}): SwarmSettings => ({
  taskHistory: 5,
  heartbeatSeconds: 5,
  snapshotInterval: 10_000,
  keepOldSnapshots: 0,
  certificateSeconds: 90 * 86_400,
  externalCas: [],
  ...overrides,
})

export const details = (overrides: Partial<SwarmDetails> = {}): SwarmDetails => ({
  swarmId: 'kx2m9v7q1t4wabcdefghijklm',
  createdAt: at,
  updatedAt: at,
  settings: settings(),
  electionTicks: 10,
  heartbeatTicks: 1,
  autolock: false,
  unlockKeyKept: false,
  defaultAddressPool: ['10.0.0.0/8'],
  subnetSize: 24,
  dataPathPort: 4789,
  maskedTokens: { worker: 'SWMTKN-1-3p9k…x7q2', manager: 'SWMTKN-1-3p9k…m04c' },
  joinAddress: '10.20.0.11:2377',
  oldAddress: null,
  ca: { validUntil: '2044-01-01T00:00:00.000Z', fingerprint: 'ab'.repeat(32), rotating: false },
  ...overrides,
})

export const certificate = (overrides: Partial<NodeCertificate> = {}): NodeCertificate => ({
  nodeId: 'n1',
  hostname: 'node1',
  from: '2026-01-01T00:00:00.000Z',
  until: '2026-04-01T00:00:00.000Z',
  currentRoot: true,
  error: null,
  ...overrides,
})

export const backup = (overrides: Partial<Backup> = {}): Backup => ({
  id: 'b1',
  swarmId: 'kx2m9v7q1t4wabcdefghijklm',
  connectionName: 'prod',
  node: 'node3',
  nodeAddress: '10.20.0.13',
  engineVersion: '28.5.2',
  autolock: false,
  at,
  bytes: 6,
  sha256: 'cd'.repeat(32),
  path: '/home/deploy/.local/share/swarmdeck/backups/b1.tar.gz',
  ...overrides,
})

/** A CA rotation in progress. */
export const operation = (overrides: Partial<Operation> = {}): Operation =>
  sampleOperation({
    action: { kind: 'swarm.rotateCa' },
    title: 'Rotating the CA',
    target: { kind: 'cluster', id: null, name: 'prod' },
    ...overrides,
  })
