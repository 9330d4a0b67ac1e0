// What stands in the way of a stack, found before anything is sent.
import { describe, expect, it } from 'vitest'
import { sampleNode } from '../../../testing/shared/samples.ts'
import type { StackRequests } from '../../core/compose/stackRequests.ts'
import { findExternals } from './makePlan.ts'
import { sampleState } from '../../../testing/state/samples.ts'
import { findImages, findLateChecks, findMesh, findModes, findNames, findSharedNames } from './findOthers.ts'
import { findOlderObjects } from './makePlan.ts'
import { findHeldPorts } from './findHeldPorts.ts'
import { chosenPorts, findPorts, publishedPorts, type PublishedPort } from '../services/findPorts.ts'
import { liveObject, type LiveNetwork, type LiveSwarm } from './liveStack.ts'
import type { PortHolder } from './lookAtNodes.ts'
import { planNetworks } from './networkItems.ts'
import { planObjects } from './objectItems.ts'
import { withPresentReplicas } from './presentReplicas.ts'

const port = (service: string, at: number, host = false): PublishedPort => ({
  service,
  port: `${at}/tcp`,
  host,
})
const network = (name: string, more: Partial<LiveNetwork> = {}): LiveNetwork => ({
  id: `id-${name}`,
  name,
  stack: null,
  scope: 'swarm',
  driver: 'overlay',
  internal: false,
  attachable: false,
  options: {},
  labels: {},
  subnets: [],
  ...more,
})
const requests: StackRequests = {
  networks: [],
  externalNetworks: [],
  secrets: [],
  externalSecrets: [],
  configs: [],
  externalConfigs: [],
  services: [],
}
const swarm: LiveSwarm = { services: [], networks: [], secrets: [], configs: [] }

it('a port of the routing mesh is warned of where a node is known to lack ip_vs, one in host mode is not', () => {
  const nodes = [sampleNode({ id: 'a', hostname: 'node1' }), sampleNode({ id: 'b', hostname: 'node2' })]
  const strains = [{ kind: 'noMesh', id: 'b', amount: 0, left: 0 }] as const
  const ports = [port('web', 80), port('log', 514, true)]
  expect(findMesh(ports, { ...sampleState({ nodes }), strains })).toMatchObject([
    {
      severity: 'warning',
      item: 'web',
      message: expect.stringContaining('Port 80/tcp of web will not answer on node2'),
      hint: expect.stringMatching(/host mode.*modprobe ip_vs/),
    },
  ])
  expect(findMesh(ports, sampleState({ nodes }))).toEqual([])
})

describe('a rotated secret', () => {
  const plan = (now: string, after: string, secrets: LiveSwarm['secrets'] = []) => {
    const field = (name: string, there: boolean) => {
      const use = 'pw, 0:0, 0444'
      return { name: `secrets.${name}`, now: there ? use : null, after: there ? null : use, drift: true }
    }
    const fields = [field(after, false), field(now, true)]
    const change = { kind: 'service', verb: 'update', restarts: true, tasks: 1, fieldCount: 9 } as const
    const items = [{ ...change, name: 'shop_web', id: 'w', note: '', fields }]
    return findOlderObjects(items, { secrets, configs: [] }, 'shop')
  }

  it('is named where the files lead a service back to what it was before', () => {
    expect(plan('shop_pw_v2', 'shop_pw')).toMatchObject([
      {
        severity: 'warning',
        message: 'shop_web goes back from secret shop_pw_v2 to shop_pw, with what that holds.',
        hint: expect.stringContaining('set external: true and name: shop_pw_v2'),
      },
    ])
  })

  it('is not to be called external where the stack made it: it goes when the stack is removed', () => {
    const Labels = { 'com.docker.stack.namespace': 'shop' }
    const own = liveObject({ ID: 'v2', Version: { Index: 1 }, Spec: { Name: 'shop_pw_v2', Labels } })
    expect(plan('shop_pw_v2', 'shop_pw', [own])[0]?.hint).toContain('set name: shop_pw_v2 at this secret')
  })

  it('is not where they lead it on, or to another secret', () => {
    expect([...plan('shop_pw', 'shop_pw_v2'), ...plan('shop_key_v2', 'shop_pw')]).toEqual([])
  })
})

describe('ports', () => {
  it('are taken by other services, and twice within the file', () => {
    expect(findPorts([port('a', 80)], [port('other', 80)])).toMatchObject([
      {
        severity: 'error',
        code: 'plan.portTaken',
        item: 'a',
        message: 'Port 80/tcp of a is taken already by other.',
      },
    ])
    expect(findPorts([port('a', 80), port('b', 80)], [])[0]?.message).toContain('a, in the same file')
  })

  it('of the routing mesh are in the way of those on the nodes, and those on the nodes of each other are not', () => {
    expect(findPorts([port('a', 80, true)], [port('other', 80)])).toHaveLength(1)
    expect(findPorts([port('a', 80)], [port('other', 80, true)])[0]?.message).toContain('on its nodes')
    expect(findPorts([port('a', 80, true)], [port('other', 80, true)])).toEqual([])
    expect(findPorts([port('a', 80)], [{ service: 'other', port: '80/udp', host: false }])).toEqual([])
  })

  it('are the same in whatever letters the protocol is written', () => {
    const spec = { EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 80, Protocol: 'TCP' }] } }
    expect(publishedPorts('a', spec)).toEqual([port('a', 80)])
  })

  it('that the engine chose are taken once it has chosen', () => {
    const spec = { EndpointSpec: { Ports: [{ TargetPort: 80 }, { TargetPort: 443, PublishedPort: 443 }] } }
    expect(publishedPorts('a', spec)).toEqual([port('a', 443)])
    expect(chosenPorts('a', spec)).toEqual([])
    const given = [
      { TargetPort: 443, PublishedPort: 443 },
      { TargetPort: 80, PublishedPort: 30000, Protocol: 'tcp' },
    ]
    expect(chosenPorts('a', spec, given)).toEqual([port('a', 30000)])
  })

  it('that a service names itself are not taken from it by one that the engine chose for the same port inside', () => {
    const spec = { EndpointSpec: { Ports: [{ TargetPort: 80 }, { TargetPort: 80, PublishedPort: 8080 }] } }
    const given = [
      { TargetPort: 80, PublishedPort: 8080 },
      { TargetPort: 80, PublishedPort: 30000 },
    ]
    expect(chosenPorts('a', spec, given)).toEqual([port('a', 30000)])
    expect(findPorts(publishedPorts('a', spec), chosenPorts('a', spec, given))).toEqual([])
  })

  it('that a service had are free again where the engine chooses anew: for another number of ports, or one of the nodes', () => {
    const had = { TargetPort: 80, PublishedPort: 8080 }
    const wanting = (...more: object[]) => ({ EndpointSpec: { Ports: [{ TargetPort: 80 }, ...more] } })
    expect(chosenPorts('a', wanting(), [had])).toEqual([port('a', 8080)])
    expect(chosenPorts('a', wanting({ TargetPort: 443, PublishedPort: 443 }), [had])).toEqual([])
    expect(chosenPorts('a', wanting(), [{ ...had, PublishMode: 'host' }])).toEqual([])
  })
})

describe('ports that a container on a node has', () => {
  const nodes = ['node1', 'node2', 'node3'].map((hostname, index) =>
    sampleNode({ id: hostname, hostname, role: index === 0 ? 'manager' : 'worker' }),
  )
  const publishing = (mode: string) => ({
    EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 80, PublishMode: mode }] },
    TaskTemplate: { Placement: { Constraints: ['node.role == worker'] } },
  })
  const found = (mode: string, holder: Partial<PortHolder> = {}, on = ['node1', 'node2', 'node3']) =>
    findHeldPorts({
      wanted: [{ name: 'shop_web', spec: publishing(mode) }],
      own: new Set(['shop_web', 'shop_old']),
      nodes,
      holders: new Map(
        on.map((id) => [id, [{ container: 'nginx', service: null, port: '80/tcp', ...holder }]]),
      ),
    }).map(({ message }) => message)

  it('make tasks fail that want them of the node, on nodes that may run them', () => {
    expect(found('host')).toEqual([
      'Port 80/tcp on node2 and node3 is taken by the container nginx: tasks of shop_web fail there.',
    ])
    expect(found('host', {}, ['node1'])).toEqual([])
  })

  it('are taken over by the routing mesh, on every node', () => {
    expect(found('ingress', {}, ['node1'])).toEqual([
      'Port 80/tcp on node1 is taken by the container nginx: the routing mesh takes it over, and nginx is no longer reached by it.',
    ])
  })

  it('keep tasks away where it is one of another service, and matter not where it is one of this stack', () => {
    expect(found('host', { service: 'blog_web' }, ['node2'])).toEqual([
      'Port 80/tcp on node2 is taken by the service blog_web: no task of shop_web is placed there meanwhile.',
    ])
    expect(found('ingress', { service: 'blog_web' })).toEqual([])
    expect(found('host', { service: 'shop_old' })).toEqual([])
    expect(found('host', { port: '80/udp' })).toEqual([])
  })
})

describe('what others must have made', () => {
  it('is named where a service uses it and it is not there, or is of one machine only', () => {
    const needs = {
      ...requests,
      externalNetworks: ['edge', 'local', 'gone', 'host'],
      externalSecrets: ['key'],
      externalConfigs: ['motd', 'unused'],
      services: [
        {
          key: 'a',
          name: 'a',
          spec: {
            TaskTemplate: {
              ContainerSpec: { Secrets: [{ SecretName: 'key' }], Configs: [{ ConfigName: 'motd' }] },
            },
          },
        },
      ],
    }
    const live = {
      ...swarm,
      networks: [network('edge'), network('local', { scope: 'local', driver: 'bridge' })],
    }
    expect(findExternals(needs, live).map(({ code, item }) => [code, item])).toEqual([
      ['plan.networkScope', 'local'],
      ['plan.networkMissing', 'gone'],
      ['plan.secretMissing', 'key'],
      ['plan.configMissing', 'motd'],
    ])
  })
})

describe('networks', () => {
  const around = { manager: 'node1', nodes: [{ hostname: 'node1', address: '192.168.7.11' }] }
  const wish = [
    { name: 'shop_net', body: { Driver: 'overlay', Attachable: true, Options: { encrypted: '' } } },
  ]

  it('that are there stay as they are, and that is said where the file says otherwise', () => {
    const same = network('shop_net', {
      stack: 'shop',
      attachable: true,
      options: { encrypted: '', vxlan: '4097' },
    })
    expect(planNetworks(wish, [same], 'shop', around)).toMatchObject({
      findings: [],
      wanted: [],
      items: [{ verb: 'leave' }],
    })
    const other = planNetworks(wish, [network('shop_net', { stack: 'shop' })], 'shop', around)
    expect(other.findings).toMatchObject([{ severity: 'warning', code: 'plan.networkDiffers' }])
    expect(other.findings[0]?.message).toContain('another attachable, options')
  })

  it('of somebody else under the name are an error', () => {
    const { findings } = planNetworks(wish, [network('shop_net', { stack: 'blog' })], 'shop', around)
    expect(findings).toMatchObject([{ severity: 'error', code: 'plan.nameTaken' }])
  })

  it.each([
    ['10.0.9.0/24', 'error', 'It overlaps with 10.0.0.0/16 of the network blog_net.'],
    ['10.9.0.1/24', 'error', 'begins at its first address'],
    ['192.168.0.0/16', 'warning', 'node1 has the address 192.168.7.11'],
    ['10.9.0.0/24', null, ''],
  ])('with the subnet %s: %s', (Subnet, severity, message) => {
    const body = { Driver: 'overlay', IPAM: { Config: [{ Subnet }] } }
    const live = [network('blog_net', { subnets: ['10.0.0.0/16'] })]
    const { findings } = planNetworks([{ name: 'shop_net', body }], live, 'shop', around)
    expect(findings.map((each) => each.severity)).toEqual(severity === null ? [] : [severity])
    expect(findings[0]?.message ?? '').toContain(message)
  })

  it('of one machine under the name, as docker compose leaves them, are an error where the engine minds', () => {
    const left = [network('shop_net', { scope: 'local', driver: 'bridge' })]
    const { findings } = planNetworks(wish, left, 'shop', around)
    expect(findings).toMatchObject([{ severity: 'error', code: 'plan.nameTaken', kind: 'network' }])
    expect(findings[0]?.message).toContain('on node1 already that belongs to that one machine')
    expect(findings[0]?.hint).toContain('docker network rm shop_net')
    const older = wish.map(({ name, body }) => ({ name, body: { ...body, CheckDuplicate: false } }))
    expect(planNetworks(older, left, 'shop', around).findings).toEqual([])
  })
})

describe('secrets and configs', () => {
  const body = { Name: 'shop_x', Labels: { 'com.docker.stack.namespace': 'shop' }, Data: 'aGk=' }
  const wish = [{ name: 'shop_x', body }]
  const there = (data: string | null) => ({
    id: 'x1',
    version: 3,
    name: 'shop_x',
    stack: 'shop',
    labels: { 'com.docker.stack.namespace': 'shop' },
    data,
    spec: { ...body, Data: data },
  })

  const facts = { given: () => true, isSame: () => null, keyOf: () => 'x' }

  it('of another content under the same name are an error that a new name settles, where it can be read', () => {
    const same = planObjects('config', wish, { ...swarm, configs: [there('aGk=')] }, facts)
    expect(same).toMatchObject({ findings: [], wanted: [{ verb: 'leave' }] })
    const other = planObjects('config', wish, { ...swarm, configs: [there('b3RoZXI=')] }, facts)
    expect(other.findings).toMatchObject([
      {
        severity: 'error',
        code: 'plan.dataChanged',
        newName: { kind: 'config', key: 'x', name: 'shop_x_v2' },
      },
    ])
  })

  describe('of a size that no engine takes', () => {
    const holding = (bytes: number) => [
      { name: 'shop_x', body: { ...body, Data: Buffer.alloc(bytes, 'x').toString('base64') } },
    ]
    const name = 'shop_x'
    const empty = { Name: name, Labels: body.Labels }

    it('are an error before anything is made', () => {
      expect(planObjects('secret', holding(500 * 1024), swarm, facts).findings).toMatchObject([
        {
          severity: 'error',
          code: 'plan.objectSize',
          message: 'The secret shop_x holds 500 KiB, and Swarm takes less than 500 KiB.',
        },
      ])
      expect(planObjects('config', holding(1000 * 1024), swarm, facts).findings).toHaveLength(1)
      expect(planObjects('config', [{ name, body: empty }], swarm, facts).findings[0]?.message).toBe(
        'The config shop_x is empty, and Swarm takes none that is.',
      )
      expect(planObjects('secret', holding(500 * 1024 - 1), swarm, facts).findings).toEqual([])
      expect(planObjects('config', holding(1000 * 1024 - 1), swarm, facts).findings).toEqual([])
    })

    it('are not sent off to a new name where they are there with another content', () => {
      const live = { ...swarm, secrets: [there(null)], configs: [there('aGk=')] }
      for (const [kind, wish] of [
        ['secret', holding(600 * 1024)],
        ['config', [{ name, body: empty }]],
      ] as const) {
        const { findings } = planObjects(kind, wish, live, facts)
        expect(findings.map(({ code, newName }) => [code, newName])).toEqual([['plan.objectSize', undefined]])
      }
    })

    it('are none where a driver has the value, nor where the live one stays', () => {
      const driven = [{ name, body: { ...empty, Driver: { Name: 'vault' } } }]
      expect(planObjects('secret', driven, swarm, facts).findings).toEqual([])
      const live = { ...swarm, secrets: [there(null)] }
      expect(planObjects('secret', [{ name, body: empty }], live, facts).findings).toEqual([])
    })
  })

  it('that cannot be read are checked by the engine on deploying, which is said', () => {
    const plan = planObjects('secret', wish, { ...swarm, secrets: [there(null)] }, facts)
    expect(plan).toMatchObject({
      findings: [{ severity: 'note', code: 'plan.secretUnread' }],
      items: [{ verb: 'leave' }],
      wanted: [{ verb: 'check' }],
    })
  })

  it('whose value was not kept stay as they are live, and are missed where they are gone', () => {
    const live = { ...swarm, secrets: [there(null)] }
    const gone = { ...facts, given: () => false }
    expect(planObjects('secret', wish, live, gone)).toMatchObject({
      findings: [],
      wanted: [{ verb: 'leave' }],
    })
    expect(planObjects('secret', wish, swarm, gone).findings).toMatchObject([{ code: 'plan.secretGone' }])
  })
})

describe('names and modes', () => {
  it('longer than the engine takes are an error', () => {
    const name = `shop_${'x'.repeat(59)}`
    const found = findNames({ ...requests, services: [{ key: 'x', name, spec: {} }] })
    expect(found).toMatchObject([{ severity: 'error', code: 'plan.nameTooLong', item: name }])
    expect(findNames({ ...requests, configs: [{ name, body: {} }] })).toEqual([])
  })

  it('a mode that cannot change is an error', () => {
    const live = {
      id: 's',
      version: 1,
      name: 'a',
      stack: 'shop',
      labels: {},
      spec: { Mode: { Global: {} } },
      standing: { runs: null, running: 1, desired: 1, paused: false },
    }
    const wanted = {
      key: 'a',
      name: 'a',
      spec: { Mode: { Replicated: { Replicas: 1 } } },
      live,
      changes: true,
      image: 'x',
    }
    expect(findModes([wanted])).toMatchObject([{ code: 'plan.modeChanged' }])
    expect(findModes([{ ...wanted, live: { ...live, spec: wanted.spec } }])).toEqual([])
  })
})

describe('a service of the files', () => {
  const wanted = (name: string, template: object) => ({
    key: name,
    name: `green_${name}`,
    spec: { TaskTemplate: template },
    live: null,
    changes: true,
    image: 'web:9',
  })

  it('whose name in a network another stack has, too, is told its own', () => {
    const template = (target: string) => ({ Networks: [{ Target: target, Aliases: ['db'] }] })
    const blue = {
      id: 'b',
      version: 1,
      name: 'blue_db',
      stack: 'blue',
      labels: {},
      spec: { TaskTemplate: template('id-common') },
      standing: { runs: null, running: 1, desired: 1, paused: false },
    }
    const live = { services: [blue], networks: [network('common')] }
    expect(findSharedNames([wanted('db', template('common'))], 'green', live)).toMatchObject([
      {
        item: 'green_db',
        message: 'In the network common, db also stands for blue_db: requests reach either.',
        hint: expect.stringContaining('Use green_db'),
      },
    ])
    expect(findSharedNames([wanted('db', template('other'))], 'green', live)).toEqual([])
  })

  it('with an image that does not exist cannot start', () => {
    const missing = { image: 'web:9', platforms: null, warning: '', missing: 'docker.io has no image web:9' }
    expect(findImages([wanted('web', {})], new Map([['web:9', missing]]))).toMatchObject([
      {
        code: 'plan.imageMissing',
        message: 'The tasks of green_web cannot start: docker.io has no image web:9.',
      },
    ])
  })

  it('is told of a first health check that an old engine makes late', () => {
    const check = { Test: ['CMD', 'true'], Interval: 300e9, StartInterval: 5e9, StartPeriod: 60e9 }
    const service = wanted('web', { ContainerSpec: { Healthcheck: check } })
    const [old, current] = ['20.10.24', '28.5.1'].map((engineVersion) => sampleNode({ engineVersion }))
    expect(findLateChecks([service], [old ?? expect.fail()])[0]?.message).toMatch(
      /runs Docker 20\.10\.24, .* for the first time after 5m/,
    )
    expect(findLateChecks([service], [current ?? expect.fail()])).toEqual([])
  })
})

it('a service that a rule scales by load keeps its replicas', () => {
  const spec = (Replicas: number) => ({ Name: 'shop_web', Mode: { Replicated: { Replicas } } })
  const asked = { ...requests, services: [{ key: 'web', name: 'shop_web', spec: spec(2) }] }
  const live = [{ id: 'w', name: 'shop_web', spec: spec(5) }]
  const planned = (scaled: string) => withPresentReplicas(asked, live, new Set([scaled]))
  expect(planned('shop_web').requests.services).toMatchObject([{ spec: spec(5) }])
  expect(planned('shop_web').findings).toMatchObject([{ message: expect.stringContaining('keeps its 5') }])
  expect(planned('other')).toEqual({ requests: asked, findings: [] })
})
