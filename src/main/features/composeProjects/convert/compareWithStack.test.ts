import { pack } from 'tar-stream'
import { buffer } from 'node:stream/consumers'
import { expect, it, onTestFinished } from 'vitest'
import { bodiesByPath, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { sampleNode } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import { compareWithStack } from './compareWithStack.ts'
import { inspectProject } from './inspectProject.ts'

const node = sampleNode({ id: 'n1', hostname: 'node1' })
const nodes = [node, sampleNode({ id: 'n2', hostname: 'node2' })]
const unchanged = {
  /** These fields are added to Docker's responses. */
  mount: {},
  listed: {},
  inspected: {},
  hostConfig: {},
  attachment: {},
  network: {},
  /** These fields are added to the planned ContainerSpec. */
  planned: {},
  plannedSource: 'blog_data',
  plannedNetworks: ['front'],
  labels: {},
  lookup: {},
  fileWrittenAt: '2026-01-01',
  key: 'web',
  replicas: 1,
  constraints: ['node.hostname==node1'],
  taggedImage: 'sha256:running',
  otherProjectNetwork: 'other',
  /** The local addresses in /proc/net/tcp and tcp6. */
  listeners: ['00000000:0050'],
  publishes: false,
  trusted: '',
  fixedSubnets: new Array<string>(),
}
const anonymous = { Name: 'f'.repeat(64) }
const projectLabel = (name: string) => ({ 'com.docker.compose.project': name })

async function compare(changes: Partial<typeof unchanged>) {
  const given = { ...unchanged, ...changes }
  const Env = ['MODE=live', ...(given.trusted === '' ? [] : [`TRUSTED_PROXIES=${given.trusted}`])]
  const listed = (name: string, network: string) => ({
    Id: name,
    Names: [`/${name}-web-1`],
    State: 'running',
    Labels: {
      ...projectLabel(name),
      'com.docker.compose.service': 'web',
      'com.docker.compose.oneoff': 'False',
    },
    NetworkSettings: { Networks: { [network]: {} } },
  })
  const inspected = (name: string) => ({
    Image: 'sha256:running',
    State: { Pid: 7 },
    Config: { Image: 'web', Env: [...Env, 'PATH=/bin'], Entrypoint: ['init'], Cmd: ['serve'] },
    HostConfig: {
      NetworkMode: 'front',
      IpcMode: 'private',
      Privileged: false,
      Devices: [],
      GroupAdd: null,
      PidMode: '',
      ...(given.publishes && { PortBindings: { '80/tcp': [{ HostPort: '8080' }] } }),
      ...given.hostConfig,
    },
    NetworkSettings: {
      Networks: {
        front: {
          Aliases: [`${name}-web-1`, 'web'],
          IPAMConfig: {},
          IPAddress: '172.19.0.2',
          IPPrefixLen: 16,
          ...given.attachment,
        },
      },
    },
    Mounts: [{ Type: 'volume', Name: 'blog_data', Destination: '/data', RW: true, ...given.mount }],
    ...given.inspected,
  })
  const archive = pack()
  archive.entry({ name: 'data/file', mtime: new Date(given.fileWrittenAt) }, 'text')
  archive.finalize()
  const fake = await fakeEngine(
    bodiesByPath({
      '/networks': [
        { Name: 'front', Driver: 'bridge', Labels: projectLabel('blog'), ...given.network },
        { Name: 'other', Driver: 'bridge' },
      ],
      '/images/web/json': { Id: given.taggedImage },
      '/images/sha256:running/json': {
        Id: 'sha256:running',
        Created: '2026-02-01',
        Config: { Env: ['PATH=/bin'] },
      },
      '/containers/json': [
        { ...listed('blog', 'front'), ...given.listed },
        listed('proxy', given.otherProjectNetwork),
      ],
      '/containers/blog/archive': await buffer(archive),
      [`/volumes/${anonymous.Name}`]: { CreatedAt: '2026-04-01' },
      '/containers/blog/json': inspected('blog'),
      '/containers/proxy/json': inspected('proxy'),
    }),
  )
  onTestFinished(() => fake.close())
  const Mounts = [{ Type: 'volume', Source: given.plannedSource, Target: '/data' }]
  const TaskTemplate = {
    ContainerSpec: { Image: 'web', Env, Mounts, ...given.planned },
    Networks: given.plannedNetworks.map((Target) => ({ Target })),
    Placement: { Constraints: given.constraints },
  }
  const spec = {
    Name: 'blog_web',
    Labels: given.labels,
    Mode: { Replicated: { Replicas: given.replicas } },
    TaskTemplate,
    EndpointSpec: {
      Ports: given.publishes ? [{ TargetPort: 80, PublishedPort: 8080, PublishMode: 'host' }] : [],
    },
  }
  const stdout = given.listeners.map((address) => `0: ${address} 00000000:0000 0A 0`).join('\n')
  const host = fakeHost({ engine: fake.engine, run: () => ({ stdout }) })
  const context = {
    engine: fake.engine,
    host,
    pool: '10.0.0.0/8',
    fixedSubnets: given.fixedSubnets,
    node,
    nodes,
    signal: new AbortController().signal,
  }
  const project = await inspectProject(fake.engine, 'blog', context.signal)
  return compareWithStack(
    project,
    [stub({ key: given.key, name: 'blog_web', spec, lookup: stub(given.lookup) })],
    context,
  )
}

const folder = { Type: 'bind', Name: '', Source: '/srv/blog' }
const unhealthy = { Status: 'Up 2 days (unhealthy)' }
const crashing = { listed: { State: 'restarting' }, inspected: { State: { ExitCode: 3 } } }
const routedThrough = (network: string) => ({ Labels: { 'traefik.docker.network': network } })
const RELAY = { 'swarmdeck.relay': 'outer' }
const notFound = { failure: 'notFound' }
const OWN_ADDRESS = '020013AC:0050'
const PROXY = ['warning plan.projectProxy']
const UNSUPPORTED = ['error plan.projectUnsupported']

it.each<[string, Partial<typeof unchanged>, string[]]>([
  ['nothing differs', {}, []],
  ['the service is missing', { key: 'other' }, ['warning plan.projectDiffers']],
  ['the project is stopped', { listed: { State: 'exited' } }, ['note plan.projectDiffers']],
  ['the volume differs', { plannedSource: 'other_data' }, ['error plan.projectData']],
  ['a folder is left behind', { mount: folder }, ['error plan.projectData']],
  ['a read-only folder is left behind', { mount: { ...folder, RW: false } }, []],
  [
    'an anonymous volume is a cache',
    { mount: { ...anonymous, Destination: '/cache' }, fileWrittenAt: '2026-03-01' },
    [],
  ],
  ['an anonymous volume has only the image’s files', { mount: anonymous }, []],
  [
    'an anonymous volume has data',
    { mount: anonymous, fileWrittenAt: '2026-03-01' },
    ['error plan.projectData'],
  ],
  ['the folder is disposable', { mount: folder, labels: { 'swarmdeck.data.disposable': '/data' } }, []],
  ['a system path is left behind', { mount: { ...folder, Source: '/var/run/docker.sock' } }, []],
  ['a tmpfs is left behind', { mount: { Type: 'tmpfs', Name: '' } }, []],
  ['the running digest can be pulled', { planned: { Image: 'web@sha256:running' } }, []],
  ['another digest can be pulled', { planned: { Image: 'web@sha256:other' } }, ['error plan.projectImage']],
  [
    'the running digest is gone',
    { planned: { Image: 'web@sha256:running' }, lookup: notFound },
    ['error plan.projectImage'],
  ],
  ['the relay’s image is on the node', { labels: RELAY, lookup: notFound }, []],
  ['the relay’s image can be pulled', { labels: RELAY, planned: { Image: 'web@sha256:running' } }, []],
  [
    'the relay’s image is missing',
    { labels: RELAY, planned: { Image: 'nginx' }, lookup: notFound },
    ['error plan.relayImage', 'error plan.projectImage'],
  ],
  ['the container runs again after a crash', { inspected: crashing.inspected }, []],
  ['the service is not pinned', { constraints: [] }, ['error plan.projectData']],
  ['the tag has moved', { taggedImage: 'sha256:newer' }, ['error plan.projectImage']],
  [
    'a port is lost',
    { hostConfig: { PortBindings: { '80/tcp': [{ HostPort: '80' }] } } },
    ['error plan.projectPorts'],
  ],
  ['a variable is added', { planned: { Env: ['MODE=live', 'NEW='] } }, ['error plan.projectDiffers']],
  ['a variable is missing', { planned: { Env: [] } }, ['error plan.projectDiffers']],
  ['the command differs', { planned: { Args: ['serve', ''] } }, ['error plan.projectDiffers']],
  ['the entrypoint differs', { planned: { Command: ['sh'] } }, ['error plan.projectDiffers']],
  ['the entrypoint is cleared', { planned: { Command: [''] } }, ['error plan.projectDiffers']],
  [
    'braces are escaped, and the entrypoint stays empty',
    {
      inspected: { Config: { Image: 'web', Env: ['MODE={{ title }}'], Entrypoint: [] } },
      planned: { Env: ['MODE={{"{{"}} title }}'], Command: [''] },
    },
    [],
  ],
  ['both are as they run', { planned: { Command: ['init'], Args: ['serve'] } }, []],
  ['the container is healthy', { listed: { Status: 'Up 2 days (healthy)' } }, []],
  ['the container is unhealthy', { listed: unhealthy }, ['error plan.projectHealth']],
  [
    'its health is unknown',
    { listed: { Status: 'Up 1 second (health: starting)' } },
    ['error plan.projectHealth'],
  ],
  ['the failing check is disabled', { listed: unhealthy, planned: { Healthcheck: { Test: ['NONE'] } } }, []],
  ['the container keeps crashing', crashing, ['error plan.projectHealth']],
  ['the crashing service will not run', { ...crashing, replicas: 0 }, []],
  ['the container restarts after it succeeds', { listed: crashing.listed }, []],
  ['it has a device', { hostConfig: { Devices: [{ PathOnHost: '/dev/dri' }] } }, UNSUPPORTED],
  ['it has a GPU', { hostConfig: { DeviceRequests: [{ Count: -1 }] } }, UNSUPPORTED],
  ['it is privileged', { hostConfig: { Privileged: true } }, UNSUPPORTED],
  ['it has another group', { hostConfig: { GroupAdd: ['999'] } }, UNSUPPORTED],
  ['it sees the host’s processes', { hostConfig: { PidMode: 'host' } }, UNSUPPORTED],
  ['it listens on all addresses', { publishes: true }, []],
  [
    'it listens on its hostname',
    { publishes: true, listeners: [OWN_ADDRESS] },
    ['error plan.projectListener'],
  ],
  [
    'Java listens on its hostname',
    { publishes: true, listeners: [`0000000000000000FFFF0000${OWN_ADDRESS}`] },
    ['error plan.projectListener'],
  ],
  ['it listens on each interface', { publishes: true, listeners: [OWN_ADDRESS, '0100007F:0050'] }, []],
  ['an unpublished port is on its hostname', { publishes: true, listeners: ['020013AC:0051'] }, []],
  [
    'the check of its ports is off',
    { publishes: true, listeners: [OWN_ADDRESS], labels: { 'swarmdeck.check': 'false' } },
    [],
  ],
  ['it trusts Docker’s bridges', { trusted: '127.0.0.1, 172.16.0.0/12' }, PROXY],
  ['it also trusts the swarm’s pool', { trusted: '172.16.0.0/12 10.0.0.0/8' }, []],
  ['it trusts another network', { trusted: '192.168.1.0/24,172.17.0.1' }, []],
  ['its network keeps its subnet', { trusted: '172.19.0.0/16', fixedSubnets: ['172.19.0.0/16'] }, []],
  ['its proxy still comes through a bridge', { trusted: '172.16.0.0/12', publishes: true }, []],
  ['it trusts only its old gateway', { trusted: '172.19.0.1', publishes: true }, PROXY],
  ['it uses a VPN container', { hostConfig: { NetworkMode: 'container:f00' } }, UNSUPPORTED],
  ['it has a fixed address', { attachment: { IPAMConfig: { IPv6Address: 'fd00::2' } } }, UNSUPPORTED],
  [
    'an overlay assigned its address',
    { attachment: { IPAMConfig: { IPv4Address: '10.0.1.5' } }, network: { Name: 'unused' } },
    [],
  ],
  ['it has an address on the LAN', { network: { Driver: 'macvlan' } }, UNSUPPORTED],
  ['another project shares the bridge', { otherProjectNetwork: 'front' }, ['error plan.projectNetwork']],
  ['the bridge is external', { network: { Labels: {} } }, ['error plan.projectNetwork']],
  ['Traefik’s label names its network', { planned: routedThrough('front') }, []],
  ['Traefik falls back to the only network', { planned: routedThrough('old') }, ['note plan.routeNetwork']],
  [
    'Traefik may pick either network',
    { planned: routedThrough('old'), plannedNetworks: ['front', 'back'] },
    ['warning plan.routeNetwork'],
  ],
])('compares a project with its stack if %s', async (_, changes, expected) => {
  expect((await compare(changes)).map(({ severity, code }) => `${severity} ${code}`)).toEqual(expected)
})

it('advises commands that keep a shared network’s name, isolation, aliases and stopped containers', async () => {
  const [finding] = await compare({
    otherProjectNetwork: 'front',
    network: { Internal: true },
    listed: { State: 'exited' },
  })
  expect(finding?.hint.match(/(?<=“).*?(?=”)/g)?.flatMap((each) => each.split(' && '))).toEqual([
    'docker stop proxy-web-1',
    'docker network disconnect front blog-web-1',
    'docker network disconnect front proxy-web-1',
    'docker network rm front',
    'docker network create -d overlay --attachable --internal front',
    'docker network connect --alias=web front blog-web-1',
    'docker network connect --alias=web front proxy-web-1',
    'docker start proxy-web-1',
    '{ external: true, name: front }',
  ])
})

it('names the variables that trust a shared network, but not their values', async () => {
  const findings = await compare({ otherProjectNetwork: 'front', trusted: '172.19.0.9' })
  expect(findings[0]?.hint).toContain('TRUSTED_PROXIES of blog-web-1 and TRUSTED_PROXIES of proxy-web-1')
  expect(findings[1]?.message).toContain('TRUSTED_PROXIES')
  expect(JSON.stringify(findings)).not.toContain('172.19')
})

it('suggests a separate volume for each mount that is left behind', async () => {
  const Mounts = ['/data', '/srv/data'].map((Destination, index) => ({
    Type: 'volume',
    Name: `old${index}`,
    Destination,
    RW: true,
  }))
  const findings = await compare({ inspected: { Mounts } })
  expect(findings.map(({ hint }) => hint.match(/(?<=“).*?(?=”)/g))).toEqual([
    ['web-data:/data', 'web-data: { external: true, name: old0 }'],
    ['web-srv-data:/srv/data', 'web-srv-data: { external: true, name: old1 }'],
  ])
})
