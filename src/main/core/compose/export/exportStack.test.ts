// Tests the exported text and the notes about settings that cannot be exported.
import { describe, expect, it } from 'vitest'
import { exportStack } from './exportStack.ts'
import { liveFileObject, liveNetwork, liveService, type LiveStack } from './deployedObjectSchemas.ts'
import { isFromPool } from './exportService.ts'
import { formatComposeBytes } from './formatStackFile.ts'
import { formatNanoCpus } from '#shared/services/flagValues.ts'

const namespace = { 'com.docker.stack.namespace': 'shop' }
const digest = `sha256:${'a'.repeat(64)}`
const pools = { ranges: ['10.0.0.0/8'], size: 24 }

/** A service as the Docker API returns it. */
const service = (name: string, container: object, template: object = {}, spec: object = {}) =>
  liveService.parse({
    ID: `id-${name}`,
    Spec: {
      Name: name,
      Labels: { ...namespace, 'com.docker.stack.image': 'nginx:1.25' },
      TaskTemplate: {
        ContainerSpec: {
          Image: `nginx:1.25@${digest}`,
          Labels: namespace,
          Privileges: { CredentialSpec: null, SELinuxContext: null, NoNewPrivileges: false },
          DNSConfig: {},
          Isolation: 'default',
          ...container,
        },
        Resources: {},
        Placement: { Platforms: [{ Architecture: 'amd64', OS: 'linux' }] },
        Networks: [{ Target: 'n-default', Aliases: [name.replace('shop_', '')] }],
        ForceUpdate: 2,
        Runtime: 'container',
        ...template,
      },
      Mode: { Replicated: { Replicas: 1 } },
      EndpointSpec: { Mode: 'vip' },
      ...spec,
    },
  })
const update = {
  Parallelism: 1,
  FailureAction: 'pause',
  Monitor: 5_000_000_000,
  MaxFailureRatio: 0,
  Order: 'stop-first',
}

const network = (name: string, labels: object, subnet: string) =>
  liveNetwork.parse({
    Id: `n-${name.replace('shop_', '')}`,
    Name: name,
    Scope: 'swarm',
    Driver: 'overlay',
    IPAM: { Driver: 'default', Options: null, Config: [{ Subnet: subnet, Gateway: '10.0.1.1' }] },
    Options: { 'com.docker.network.driver.overlay.vxlanid_list': '4097' },
    Labels: labels,
  })

const live = (change: Partial<LiveStack> = {}): LiveStack => ({
  stack: 'shop',
  services: [service('shop_web', {})],
  networks: [network('shop_default', namespace, '10.0.1.0/24'), network('proxy', {}, '10.0.2.0/24')],
  secrets: [],
  configs: [],
  pools,
  ...change,
})

const textOf = (stack: LiveStack): string => exportStack(stack).source.files[0]?.text ?? ''

describe('exporting a deployed stack', () => {
  it('omits default values', () => {
    const { source, notes } = exportStack(live())
    expect(source.files).toEqual([
      {
        path: 'docker-compose.yml',
        encoding: 'utf8',
        text: 'version: "3.8"\n\nservices:\n  web:\n    image: nginx:1.25\n',
      },
    ])
    expect(source.compose).toEqual(['docker-compose.yml'])
    expect(notes).toEqual([
      'The subnet 10.0.1.0/24 of the network shop_default is not exported, because it may have been assigned automatically. Swarm will choose a subnet when you deploy.',
    ])
  })

  it('keeps explicit default values, because removing them would restart the tasks', () => {
    const explicit = service(
      'shop_web',
      { StopGracePeriod: 10_000_000_000 },
      { RestartPolicy: { Condition: 'any', Delay: 5_000_000_000, MaxAttempts: 0 } },
      { UpdateConfig: update },
    )
    expect(textOf(live({ services: [explicit] }))).toContain(`    stop_grace_period: 10s
    deploy:
      restart_policy:
        condition: any
        delay: 5s
      update_config:
        parallelism: 1
        monitor: 5s
`)
  })

  it('uses conventional formatting and unprefixed names', () => {
    const web = service(
      'shop_web',
      {
        Args: ['nginx', '-g', 'daemon off;'],
        Env: ['PRICE=5 $', 'YES=yes'],
        Mounts: [
          { Type: 'volume', Source: 'shop_data', Target: '/data', VolumeOptions: { Labels: namespace } },
          { Type: 'bind', Source: '/etc/localtime', Target: '/etc/localtime', ReadOnly: true },
        ],
        Secrets: [
          { File: { Name: 'key', UID: '0', GID: '0', Mode: 256 }, SecretID: 's1', SecretName: 'shop_key' },
        ],
        Configs: [
          {
            File: { Name: '/etc/site', UID: '0', GID: '0', Mode: 292 },
            ConfigID: 'c1',
            ConfigName: 'shop_site',
          },
        ],
        Healthcheck: { Test: ['CMD', 'true'], Interval: 5_000_000_000 },
      },
      {
        Networks: [
          { Target: 'n-default', Aliases: ['web'] },
          { Target: 'n-proxy', Aliases: ['www', 'web'] },
        ],
        Resources: { Limits: { NanoCPUs: 500_000_000, MemoryBytes: 67_108_864 } },
      },
      {
        Mode: { Replicated: { Replicas: 3 } },
        EndpointSpec: {
          Mode: 'vip',
          Ports: [{ Protocol: 'tcp', TargetPort: 80, PublishedPort: 8080, PublishMode: 'ingress' }],
        },
      },
    )
    const { source, notes } = exportStack(
      live({
        services: [web],
        secrets: [liveFileObject.parse({ ID: 's1', Spec: { Name: 'shop_key', Labels: namespace } })],
        configs: [
          liveFileObject.parse({
            ID: 'c1',
            Spec: { Name: 'shop_site', Labels: namespace, Data: 'c2l0ZQ==' },
          }),
        ],
        pools: { ranges: [], size: 24 },
      }),
    )
    expect(source.files[0]?.text).toBe(`version: "3.8"

services:
  web:
    image: nginx:1.25
    command: ["nginx", "-g", "daemon off;"]
    environment:
      PRICE: 5 $$
      "YES": "yes"
    ports:
      - "8080:80"
    volumes:
      - data:/data
      - /etc/localtime:/etc/localtime:ro
    networks:
      default:
      proxy:
        aliases:
          - www
    secrets:
      - source: key
        mode: 0400
    configs:
      - source: site
        target: /etc/site
    healthcheck:
      test: ["CMD", "true"]
      interval: 5s
    deploy:
      replicas: 3
      resources:
        limits:
          cpus: "0.5"
          memory: 64M

networks:
  default:
    ipam:
      config:
        - subnet: 10.0.1.0/24
  proxy:
    external: true

volumes:
  data: {}

secrets:
  key:
    external: true
    name: shop_key

configs:
  site:
    file: ./configs/site
`)
    expect(source.files[1]).toEqual({ path: 'configs/site', text: 'site', encoding: 'utf8' })
    expect(notes).toEqual([
      'Docker does not reveal secret values, so the secret shop_key is declared as external. If the secret does not exist, create it before you deploy.',
    ])
  })

  it('uses volume keys that cannot be mistaken for paths', () => {
    const Mounts = ['{{.Service.Name}}-{{.Task.Slot}}', 'd'].map((Source, index) => ({
      Type: 'volume',
      Source,
      Target: `/data${index}`,
      VolumeOptions: { Labels: namespace },
    }))
    const text = textOf(live({ services: [service('shop_web', { Mounts })] }))
    expect(text).toContain(`    volumes:
      - Service.Name-Task.Slot:/data0
      - type: volume
        source: d
`)
    expect(text).toContain(`volumes:
  Service.Name-Task.Slot:
    name: "{{.Service.Name}}-{{.Task.Slot}}"`)
  })

  it('exports a binary config as base64', () => {
    const { source } = exportStack(
      live({
        configs: [
          liveFileObject.parse({ ID: 'c1', Spec: { Name: 'shop_bin', Labels: namespace, Data: '/wA=' } }),
        ],
      }),
    )
    expect(source.files[1]).toEqual({ path: 'configs/bin', text: '/wA=', encoding: 'base64' })
  })

  it('exports a manually changed image and notes that its digest is omitted', () => {
    const { source, notes } = exportStack(
      live({ services: [service('shop_web', { Image: `nginx:1.27@${digest}` })] }),
    )
    expect(source.files[0]?.text).toContain('image: nginx:1.27\n')
    expect(notes).toContain(
      `shop_web runs nginx:1.27@${digest}. The exported file uses nginx:1.27 without the digest.`,
    )
  })

  it('uses a later file version only if a key requires it', () => {
    const check = { Test: ['CMD', 'true'], StartInterval: 1_000_000_000 }
    expect(textOf(live({ services: [service('shop_web', { Healthcheck: check })] }))).toMatch(
      /^version: "3.12"\n/,
    )
    const limits = { Resources: { Limits: { Pids: 5 } } }
    expect(textOf(live({ services: [service('shop_web', {}, limits)] }))).toMatch(/^version: "3.9"\n/)
  })

  it('replaces each volume’s password with its own variable, for any driver', () => {
    const volume = (name: string, Name: string, Options: Readonly<Record<string, string>>) => ({
      Type: 'volume',
      Source: `shop_${name}`,
      Target: `/${name}`,
      VolumeOptions: { DriverConfig: { Name, Options } },
    })
    const Mounts = [
      volume('team', 'local', { type: 'cifs', o: 'username=clerk,password=hunter2,ro' }),
      volume('old-files', 'local', { type: 'cifs', o: 'username=boss,password=hunter3' }),
      volume('ssh', 'vieux/sshfs', { sshcmd: 'ann@files:/', password: 'hunter$4' }),
    ]
    const shop = live({ services: [service('shop_web', { Mounts })] })
    expect(textOf(shop)).toContain('o: username=clerk,password=${SHARE_PASSWORD_TEAM},ro\n')
    expect(textOf(shop)).toContain('o: username=boss,password=${SHARE_PASSWORD_OLD_FILES}\n')
    expect(textOf(shop)).toContain('password: ${SHARE_PASSWORD_SSH}\n')
    expect(JSON.stringify(exportStack(shop))).not.toContain('hunter')
    expect(exportStack(shop).notes).toContain(
      'The password for the volume shop_ssh is not exported. Set the variable SHARE_PASSWORD_SSH to the password.',
    )
  })

  it('lists settings that a stack file cannot express', () => {
    const unsupported = service(
      'shop_web',
      {
        Privileges: { NoNewPrivileges: true, Seccomp: { Mode: 'unconfined' } },
        OomScoreAdj: 5,
        Mounts: [{ Type: 'bind', Source: '/a', Target: '/b', BindOptions: { NonRecursive: true } }],
      },
      { Resources: { Limits: { MemoryBytes: 2 ** 30 }, SwapBytes: 0, MemorySwappiness: 0 } },
    )
    const job = service(
      'shop_job',
      {},
      {},
      { Mode: { ReplicatedJob: { MaxConcurrent: 2, TotalCompletions: 9 } } },
    )
    expect(
      exportStack(live({ services: [unsupported, job], pools: { ranges: [], size: 24 } })).notes,
    ).toEqual([
      'The job shop_job runs 2 of its 9 tasks at a time. When deployed from a file, the job will run all of its tasks at once.',
      'Stack files do not support these settings of shop_web: a seccomp profile, no-new-privileges, an OOM score, a swap limit, swappiness.',
      'shop_web mounts /b with options that stack files do not support: NonRecursive.',
    ])
  })
})

describe('a standalone service', () => {
  const standalone = liveService.parse({
    ID: 'id',
    Spec: {
      Name: 'lone',
      TaskTemplate: {
        ContainerSpec: {
          Image: `redis:7@${digest}`,
          Mounts: [{ Type: 'volume', Source: 'cache', Target: '/data' }],
        },
        Networks: [{ Target: 'n-proxy' }],
      },
    },
  })

  it('declares its networks and volumes as external', () => {
    const { source, notes } = exportStack(live({ stack: null, services: [standalone] }))
    expect(source.files[0]?.text).toBe(`version: "3.8"

services:
  lone:
    image: redis:7
    volumes:
      - cache:/data
    networks:
      - proxy

networks:
  proxy:
    external: true

volumes:
  cache:
    external: true
`)
    expect(notes).toEqual([`lone runs redis:7@${digest}. The exported file uses redis:7 without the digest.`])
  })
})

describe('sizes and CPU values', () => {
  it('are formatted without losing precision', () => {
    expect([1024 ** 3, 1536 * 1024 ** 2, 1000, 2048].map(formatComposeBytes)).toEqual([
      '1G',
      '1536M',
      '1000b',
      '2K',
    ])
    expect([500_000_000, 2e9, 1, 1_250_000_000].map(formatNanoCpus)).toEqual([
      '0.5',
      '2',
      '0.000000001',
      '1.25',
    ])
  })
})

describe('a subnet', () => {
  it('counts as auto-assigned if it is in a swarm address pool and has the pool’s subnet size', () => {
    expect(isFromPool('10.0.3.0/24', pools)).toBe(true)
    expect(isFromPool('10.0.0.0/16', pools)).toBe(false)
    expect(isFromPool('192.168.1.0/24', pools)).toBe(false)
    expect(isFromPool('2001:db8::/24', pools)).toBe(false)
  })
})
