import type { StoredBackup } from '../../main/features/backups/backupTypes.ts'

/** Builds a sample backup of the volume `uploads` on node4, in the cluster `prod` (swarm ID `swarm1`). */
export const backupAt = (createdAt: string, overrides: Partial<StoredBackup> = {}): StoredBackup => ({
  format: 1,
  kind: 'volume',
  cluster: 'prod',
  swarmId: 'swarm1',
  dataId: 'volume:uploads@node4',
  name: 'uploads',
  service: 'web',
  node: 'node4',
  image: null,
  volume: null,
  createdAt,
  bytes: 1_000_000,
  file: 'x.tar.zst',
  storedBytes: 1,
  sha256: '',
  encrypted: false,
  destination: 'nas',
  path: `prod/uploads/${createdAt}.json`,
  ...overrides,
})

export const LEGACY = { swarmId: undefined, dataId: undefined } as const
