import type { AutomationState } from '#shared/state/automation.ts'
import type { DataWithBackups, DestinationState } from '#shared/storage/backupOverview.ts'

export const destinationState = (overrides: Partial<DestinationState> = {}): DestinationState => ({
  name: 'disk',
  place: { kind: 'folder', path: '/backups' },
  encrypted: false,
  seenAt: null,
  problem: null,
  copies: 0,
  storedBytes: 0,
  ...overrides,
})

export const dataWithBackups = (overrides: Partial<DataWithBackups> = {}): DataWithBackups => ({
  source: { kind: 'volume', volume: 'uploads', node: 'node1' },
  kind: 'volume',
  name: 'uploads',
  services: ['web'],
  stack: null,
  node: 'node1',
  image: null,
  version: null,
  sizeBytes: null,
  excluded: false,
  dataId: 'volume:uploads@node1',
  state: 'none',
  why: null,
  cluster: null,
  copies: [],
  ...overrides,
})

export const backupRule = (overrides: Partial<AutomationState> = {}): AutomationState => ({
  id: 'r1',
  connectionId: 'c1',
  name: 'Nightly',
  on: true,
  when: { kind: 'schedule', cron: '0 3 * * *', words: 'daily at 03:00', timeZone: 'UTC', catchUp: true },
  actions: [{ kind: 'backup.create', sources: [], destination: 'disk', meanwhile: 'run' }],
  overlap: 'skip',
  by: 'deploy',
  fromLabels: false,
  problem: null,
  nextAt: '2026-01-03T03:00:00.000Z',
  last: null,
  ...overrides,
})
