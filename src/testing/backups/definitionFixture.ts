// Builds cluster definitions of the swarm `swarm1`, whose nodes `a` and `b` have their hostname as their ID.
import type { StoredBackup } from '../../main/features/backups/backupTypes.ts'
import type { ClusterDefinition, SavedData, SavedService } from '#shared/state/clusterDefinition.ts'

export const bind = (Source: string, ReadOnly = false) => ({ Type: 'bind', Source, Target: Source, ReadOnly })

export const savedService = (
  name: string,
  nodeIds: string[],
  Mounts: object[],
  Image = 'web:1',
): SavedService => ({
  id: name,
  name,
  stack: null,
  nodeIds,
  spec: { Name: name, TaskTemplate: { ContainerSpec: { Image, Mounts } } },
})

export const savedData = (
  { dataId = '', kind, name, node, path }: StoredBackup,
  services = ['web'],
): SavedData => ({
  dataId,
  kind,
  name,
  services,
  volume: name,
  nodeId: node,
  backup: path,
})

export const definitionWith = (changes: Partial<ClusterDefinition>): ClusterDefinition => ({
  format: 1,
  cluster: 'prod',
  swarmId: 'swarm1',
  stack: null,
  createdAt: '2026-01-05T03:00:00.000Z',
  nodes: ['a', 'b'].map((id) => ({
    id,
    hostname: id,
    role: 'worker',
    availability: 'active',
    address: '',
    os: 'linux',
    architecture: 'x86_64',
    labels: {},
  })),
  networks: [],
  configs: [],
  secrets: [],
  volumes: [],
  services: [],
  stacks: [],
  rules: [],
  registries: [],
  gitServers: [],
  buildSecrets: [],
  data: [],
  images: [],
  gaps: [],
  ...changes,
})
