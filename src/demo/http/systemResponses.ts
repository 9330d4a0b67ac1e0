// The responses for GET /version, /info and /swarm.
import { engineVersion } from '../seed/nodes.ts'
import type { DemoNode } from '../swarmObjectSchemas.ts'
import type { Cluster } from '../swarm/cluster.ts'

export const MAX_API_VERSION = '1.51'
export const MIN_API_VERSION = '1.24'
const kernel = '6.12.48'
const built = '2025-11-05T14:27:12.000000000+00:00'

export function versionView(): object {
  const details = {
    ApiVersion: MAX_API_VERSION,
    Arch: 'amd64',
    BuildTime: built,
    Experimental: 'false',
    GitCommit: 'demo',
    GoVersion: 'go1.24.9',
    KernelVersion: kernel,
    MinAPIVersion: MIN_API_VERSION,
    Os: 'linux',
  }
  return {
    Platform: { Name: 'Swarmdeck demo (simulated)' },
    Components: [{ Name: 'Engine', Version: engineVersion, Details: details }],
    Version: engineVersion,
    ApiVersion: MAX_API_VERSION,
    MinAPIVersion: MIN_API_VERSION,
    GitCommit: 'demo',
    GoVersion: 'go1.24.9',
    Os: 'linux',
    Arch: 'amd64',
    KernelVersion: kernel,
    BuildTime: built,
  }
}

/** The GET /swarm response without the join tokens. GET /info returns this object in its `Cluster` field. */
export function swarmView({ swarm }: Cluster): object {
  return {
    ID: swarm.id,
    Version: { Index: swarm.version },
    CreatedAt: swarm.createdAt,
    UpdatedAt: swarm.updatedAt,
    Spec: swarm.spec,
    TLSInfo: swarm.tls,
    RootRotationInProgress: swarm.rotating,
    DefaultAddrPool: ['10.0.0.0/8'],
    SubnetSize: 24,
    DataPathPort: 4789,
  }
}

export function infoView(cluster: Cluster, localNode: DemoNode | undefined): object {
  const containers = cluster.swarm.left
    ? []
    : [...cluster.tasksOn(localNode?.ID ?? '')].filter((task) => task.containerId !== null)
  const running = containers.filter((task) => task.state === 'running').length
  return {
    ID: 'demo-engine',
    Containers: containers.length,
    ContainersRunning: running,
    ContainersPaused: 0,
    ContainersStopped: containers.length - running,
    Images: new Set(containers.map((task) => task.spec.ContainerSpec?.Image)).size,
    Driver: 'overlay2',
    DriverStatus: [['Backing Filesystem', 'extfs']],
    Plugins: {
      Volume: ['local'],
      Network: ['bridge', 'host', 'ipvlan', 'macvlan', 'null', 'overlay'],
      Authorization: null,
      Log: ['json-file', 'local', 'journald'],
    },
    MemoryLimit: true,
    SwapLimit: true,
    CpuCfsPeriod: true,
    CpuCfsQuota: true,
    CPUShares: true,
    CPUSet: true,
    PidsLimit: true,
    IPv4Forwarding: true,
    Debug: false,
    NFd: 42,
    OomKillDisable: false,
    NGoroutines: 174,
    SystemTime: cluster.clock.stamp(),
    LoggingDriver: 'json-file',
    CgroupDriver: 'systemd',
    CgroupVersion: '2',
    NEventsListener: 0,
    KernelVersion: kernel,
    OperatingSystem: 'Swarmdeck demo (simulated)',
    OSVersion: '1',
    OSType: 'linux',
    Architecture: 'x86_64',
    IndexServerAddress: 'https://index.docker.io/v1/',
    RegistryConfig: { InsecureRegistryCIDRs: ['127.0.0.0/8'], IndexConfigs: {}, Mirrors: [] },
    NCPU: (localNode?.Description.Resources.NanoCPUs ?? 0) / 1e9,
    MemTotal: localNode?.Description.Resources.MemoryBytes ?? 0,
    GenericResources: null,
    DockerRootDir: '/var/lib/docker',
    HttpProxy: '',
    HttpsProxy: '',
    NoProxy: '',
    Name: localNode?.Description.Hostname ?? 'demo-node1',
    Labels: ['swarmdeck.demo=true'],
    ExperimentalBuild: false,
    ServerVersion: engineVersion,
    Runtimes: { 'io.containerd.runc.v2': { path: 'runc' }, runc: { path: 'runc' } },
    DefaultRuntime: 'runc',
    Swarm: swarmInfoView(cluster, localNode),
    LiveRestoreEnabled: false,
    Isolation: '',
    InitBinary: 'docker-init',
    SecurityOptions: ['name=seccomp,profile=builtin', 'name=cgroupns'],
    Warnings: null,
  }
}

function swarmInfoView(cluster: Cluster, localNode: DemoNode | undefined): object {
  // Simulated nodes never fail. A node that is not ready must have left the swarm, so report it as inactive.
  if (cluster.swarm.left || localNode?.Status.State !== 'ready')
    return {
      NodeID: '',
      NodeAddr: '',
      LocalNodeState: 'inactive',
      ControlAvailable: false,
      Error: '',
      RemoteManagers: null,
    }
  const managers = [...cluster.nodes.values()].filter((node) => node.ManagerStatus)
  return {
    NodeID: localNode.ID,
    NodeAddr: localNode.Status.Addr,
    LocalNodeState: 'active',
    ControlAvailable: localNode.ManagerStatus !== undefined,
    Error: '',
    RemoteManagers: managers.map((node) => ({ NodeID: node.ID, Addr: node.ManagerStatus?.Addr ?? '' })),
    ...(localNode.ManagerStatus && {
      Nodes: cluster.nodes.size,
      Managers: managers.length,
      Cluster: swarmView(cluster),
    }),
  }
}
