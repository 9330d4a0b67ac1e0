// Sample swarm objects in the Docker API's format. The specs include fields that Swarmdeck does not know, so
// that tests can check that updates preserve them.

export interface RawNodeObject {
  ID: string
  Version: { Index: number }
  UpdatedAt?: string
  Spec: { Role: string; Availability: string; Labels: Record<string, string>; [more: string]: unknown }
  Description: { Hostname: string }
  Status: { State: string; Addr: string }
  ManagerStatus?: { Leader?: boolean; Reachability: string; Addr: string } | null
}
export interface RawServiceObject {
  ID: string
  Version: { Index: number }
  Spec: {
    Name: string
    Mode: { Replicated: { Replicas: number } }
    TaskTemplate: { ForceUpdate?: number; [more: string]: unknown }
    [more: string]: unknown
  }
}
export interface RawTaskObject {
  ID: string
  Version: { Index: number }
  ServiceID: string
  NodeID: string
  Slot: number
  DesiredState: string
  Status: { State: string; Timestamp: string }
  CreatedAt: string
}

export const tokens = {
  Worker: 'SWMTKN-1-0c913qln9zk116q6ai05mqwvcac0rp0s4ij2nddmd67745utsh-2qbr4ca7gvgxxt7tuc625zz3e',
  Manager: 'SWMTKN-1-0c913qln9zk116q6ai05mqwvcac0rp0s4ij2nddmd67745utsh-djidw54vjpzfder8pfxngytk1',
}
export const unlockKey = 'SWMKEY-1-4gHABWD08PVbjtncWifJVww+JTQm6aMA/XTbfkKgezg'
export const nextUnlockKey = 'SWMKEY-1-YwJ7uMPaCUHcYkHrwqEuvhMfNIlBDZTwKSCbr+sfR3c'

export const startingSpec = () => ({
  Name: 'default',
  Labels: { 'x-unknown': '1' },
  Orchestration: { TaskHistoryRetentionLimit: 5, FutureField: [1, null] },
  Raft: { SnapshotInterval: 10_000, KeepOldSnapshots: 0, ElectionTick: 10, HeartbeatTick: 1 },
  Dispatcher: { HeartbeatPeriod: 5e9, AlsoNew: true },
  CAConfig: { NodeCertExpiry: 7776e12 },
  TaskDefaults: {},
  EncryptionConfig: { AutoLockManagers: false },
  SomethingNew: 'stays',
})

export const managerNode = (id: string, ready = true) => ({
  ID: id,
  Version: { Index: 1 },
  Spec: { Role: 'manager', Availability: 'active', Labels: {} },
  Description: { Hostname: id },
  Status: { State: ready ? 'ready' : 'down', Addr: '10.0.0.11' },
  ManagerStatus: { Reachability: ready ? 'reachable' : 'unreachable', Addr: '10.0.0.11:2377' },
})
export const workerNode = (id: string) => ({
  ...managerNode(id),
  Spec: { Role: 'worker', Availability: 'active', Labels: {} },
  ManagerStatus: null,
})

const at = '2026-01-01T10:00:00Z'

export const rawNode = (hostname: string, manager: 'leader' | 'manager' | null = null): RawNodeObject => ({
  ID: `id-${hostname}`,
  Version: { Index: 5 },
  Spec: {
    Role: manager === null ? 'worker' : 'manager',
    Availability: 'active',
    Labels: { kept: 'yes' },
    Name: 'unread',
  },
  Description: { Hostname: hostname },
  Status: { State: 'ready', Addr: `10.0.0.${hostname.slice(-1)}` },
  ...(manager === null
    ? {}
    : {
        ManagerStatus: {
          Leader: manager === 'leader',
          Reachability: 'reachable',
          Addr: `10.0.0.${hostname.slice(-1)}:2377`,
        },
      }),
})

export const rawService = (name: string, replicas: number): RawServiceObject => ({
  ID: `id-${name}`,
  Version: { Index: 5 },
  Spec: {
    Name: name,
    Mode: { Replicated: { Replicas: replicas } },
    TaskTemplate: { ContainerSpec: { Image: 'web:1' }, Future: [1] },
    UpdateConfig: { Parallelism: 1, Monitor: 1 },
  },
})

export const rawTask = (service: string, slot: number, node: string, state = 'running'): RawTaskObject => ({
  ID: `${service}-${slot}-${node}`,
  Version: { Index: 1 },
  ServiceID: `id-${service}`,
  NodeID: `id-${node}`,
  Slot: slot,
  DesiredState: 'running',
  Status: { State: state, Timestamp: at },
  CreatedAt: at,
})
