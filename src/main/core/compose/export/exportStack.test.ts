// What people get to read, and what they are told the file cannot say.
import { describe, expect, it } from 'vitest'
import { exportStack } from './exportStack.ts'
import { liveFileObject, liveNetwork, liveService, type LiveStack } from './liveRecords.ts'
import { isFromPool } from './serviceOut.ts'
import { writtenBytes, writtenCpus } from './written.ts'

const namespace = { 'com.docker.stack.namespace': 'shop' }
const digest = `sha256:${'a'.repeat(64)}`
const pools = { ranges: ['10.0.0.0/8'], size: 24 }

/** As an engine answers. */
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

describe('a live stack', () => {
  it('leaves out all that goes without saying', () => {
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
      'The subnet 10.0.1.0/24 of shop_default may have been chosen by the swarm itself; it is left out, so that the next one is chosen too.',
    ])
  })

  it('keeps what is said although the engine would do the same: tasks start again when it falls away', () => {
    const said = service(
      'shop_web',
      { StopGracePeriod: 10_000_000_000 },
      { RestartPolicy: { Condition: 'any', Delay: 5_000_000_000, MaxAttempts: 0 } },
      { UpdateConfig: update },
    )
    expect(textOf(live({ services: [said] }))).toContain(`    stop_grace_period: 10s
    deploy:
      restart_policy:
        condition: any
        delay: 5s
      update_config:
        parallelism: 1
        monitor: 5s
`)
  })

  it('is written as people write it, with short names', () => {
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
      'The value of the secret shop_key cannot be read back, so the file expects it to be there: create it first where it is not.',
    ])
  })

  it('declares volumes under keys that no reader takes for a path', () => {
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

  it('keeps a config that is no text as it is', () => {
    const { source } = exportStack(
      live({
        configs: [
          liveFileObject.parse({ ID: 'c1', Spec: { Name: 'shop_bin', Labels: namespace, Data: '/wA=' } }),
        ],
      }),
    )
    expect(source.files[1]).toEqual({ path: 'configs/bin', text: '/wA=', encoding: 'base64' })
  })

  it('names the image that runs where somebody changed it by hand, and says that the digest is open', () => {
    const { source, notes } = exportStack(
      live({ services: [service('shop_web', { Image: `nginx:1.27@${digest}` })] }),
    )
    expect(source.files[0]?.text).toContain('image: nginx:1.27\n')
    expect(notes).toContain(
      `shop_web runs nginx:1.27@${digest}; the file names nginx:1.27 and leaves the digest open.`,
    )
  })

  it('asks for a later version only for what needs it', () => {
    const check = { Test: ['CMD', 'true'], StartInterval: 1_000_000_000 }
    expect(textOf(live({ services: [service('shop_web', { Healthcheck: check })] }))).toMatch(
      /^version: "3.12"\n/,
    )
    const limits = { Resources: { Limits: { Pids: 5 } } }
    expect(textOf(live({ services: [service('shop_web', {}, limits)] }))).toMatch(/^version: "3.9"\n/)
  })

  it('leaves the password of each volume to a variable of its own, whatever its driver, and says so', () => {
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
      'The password in the options of shop_ssh is not written: give it as the variable SHARE_PASSWORD_SSH.',
    )
  })

  it('says what a stack file has no words for', () => {
    const odd = service('shop_web', {
      Privileges: { NoNewPrivileges: true, Seccomp: { Mode: 'unconfined' } },
      OomScoreAdj: 5,
      Mounts: [{ Type: 'bind', Source: '/a', Target: '/b', BindOptions: { NonRecursive: true } }],
    })
    const job = service(
      'shop_job',
      {},
      {},
      { Mode: { ReplicatedJob: { MaxConcurrent: 2, TotalCompletions: 9 } } },
    )
    expect(exportStack(live({ services: [odd, job], pools: { ranges: [], size: 24 } })).notes).toEqual([
      'The job shop_job runs 2 of its 9 tasks at a time; from a file all of them run at once.',
      'shop_web has a seccomp profile, no-new-privileges, an OOM score, which a stack file cannot say.',
      'The mount on /b of shop_web has NonRecursive, which a stack file cannot say.',
    ])
  })
})

describe('a service of no stack', () => {
  const lone = liveService.parse({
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

  it('names what it uses as made by others', () => {
    const { source, notes } = exportStack(live({ stack: null, services: [lone] }))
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
    expect(notes).toEqual([`lone runs redis:7@${digest}; the file names redis:7 and leaves the digest open.`])
  })
})

describe('amounts', () => {
  it('are written so that they read back to the same number', () => {
    expect([1024 ** 3, 1536 * 1024 ** 2, 1000, 2048].map(writtenBytes)).toEqual([
      '1G',
      '1536M',
      '1000b',
      '2K',
    ])
    expect([500_000_000, 2e9, 1, 1_250_000_000].map(writtenCpus)).toEqual(['0.5', '2', '0.000000001', '1.25'])
  })
})

describe('a subnet', () => {
  it('may come from a pool of the swarm where it lies in one and is of its size', () => {
    expect(isFromPool('10.0.3.0/24', pools)).toBe(true)
    expect(isFromPool('10.0.0.0/16', pools)).toBe(false)
    expect(isFromPool('192.168.1.0/24', pools)).toBe(false)
    expect(isFromPool('2001:db8::/24', pools)).toBe(false)
  })
})
