// Tests the warnings and errors that a deploy plan reports before anything is deployed.
import { beforeAll, describe, expect, it } from 'vitest'
import { sampleNode } from '#testing/shared/samples.ts'
import type { StackRequests } from '#core/compose/buildDeployRequests.ts'
import { sampleState } from '#testing/state/samples.ts'
import { startFastClock } from '#testing/fastClock.ts'
import {
  findModeChanges,
  findLongNames,
  findSharedNames,
  findMissingExternals,
  findOlderObjects,
} from './planChecks.ts'
import {
  getAssignedPorts,
  findPortConflicts,
  publishedPorts,
  type PublishedPort,
} from '../../services/portConflicts.ts'
import { parseLiveObject, type LiveNetwork, type LiveSwarm } from '../model/readLiveSwarm.ts'
import { planNetworks } from './planNetworks.ts'
import { findNetworkConflicts, type NetworkContext } from './findNetworkConflicts.ts'
import { planObjects } from './planSecretsAndConfigs.ts'
import { withCurrentReplicas } from '../model/autoscaledReplicas.ts'
import { findVirtualIpProblems } from './findVirtualIpProblems.ts'

beforeAll(startFastClock)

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

const attached = (key: string, Target: string, EndpointSpec = {}) => ({
  name: `shop_${key}`,
  spec: { TaskTemplate: { Networks: [{ Target }] }, EndpointSpec },
})

it('warns that service names do not work on a node without ip_vs', () => {
  const state = sampleState({ nodes: [sampleNode({ id: 'a', hostname: 'node1' })] })
  const pressures = [{ kind: 'noMesh', id: 'a' }] as const
  const services = [
    attached('web', 'back', { Ports: [{ PublishedPort: 80 }] }),
    attached('db', 'back'),
    attached('cache', 'back', { Mode: 'dnsrr' }),
    attached('alone', 'other'),
  ]
  expect(findVirtualIpProblems(services, 'shop', { ...state, pressures })).toMatchObject([
    { message: expect.stringContaining('node1 cannot reach web and db by name'), dnsrrServices: ['db'] },
  ])
  expect(findVirtualIpProblems(services, 'shop', state)).toEqual([])
})

describe('a rotated secret', () => {
  const plan = (now: string, after: string, secrets: LiveSwarm['secrets'] = []) => {
    const field = (name: string, existing: boolean) => {
      const use = 'pw, 0:0, 0444'
      return {
        name: `secrets.${name}`,
        now: existing ? use : null,
        after: existing ? null : use,
        drift: true,
      }
    }
    const fields = [field(after, false), field(now, true)]
    const change = { kind: 'service', verb: 'update', restarts: true, tasks: 1, fieldCount: 9 } as const
    const items = [{ ...change, name: 'shop_web', id: 'w', note: '', fields }]
    return findOlderObjects(items, { secrets, configs: [] }, 'shop')
  }

  it('causes a warning if the files revert a service to an older version', () => {
    expect(plan('shop_pw_v2', 'shop_pw')).toMatchObject([
      {
        severity: 'warning',
        message: 'shop_web will switch back to an older secret: shop_pw instead of shop_pw_v2.',
        hint: expect.stringContaining('set “external: true” and “name: shop_pw_v2”'),
      },
    ])
  })

  it('is not suggested as external if it would be removed with the stack', () => {
    const Labels = { 'com.docker.stack.namespace': 'shop' }
    const own = parseLiveObject({ ID: 'v2', Version: { Index: 1 }, Spec: { Name: 'shop_pw_v2', Labels } })
    expect(plan('shop_pw_v2', 'shop_pw', [own])[0]?.hint).toContain('set “name: shop_pw_v2” for this secret')
  })

  it('causes no warning if the files use a newer version or another secret', () => {
    expect([...plan('shop_pw', 'shop_pw_v2'), ...plan('shop_key_v2', 'shop_pw')]).toEqual([])
  })
})

describe('ports', () => {
  it('conflict with other services and within the file', () => {
    expect(findPortConflicts([port('a', 80)], [port('other', 80)])).toMatchObject([
      {
        severity: 'error',
        code: 'plan.portTaken',
        item: 'a',
        message: 'a’s port 80/tcp is already used by other.',
      },
    ])
    expect(findPortConflicts([port('a', 80), port('b', 80)], [])[0]?.message).toContain('a, in the same file')
  })

  it('conflict between ingress and host mode, but not if both use host mode', () => {
    expect(findPortConflicts([port('a', 80, true)], [port('other', 80)])).toHaveLength(1)
    expect(findPortConflicts([port('a', 80)], [port('other', 80, true)])[0]?.message).toContain(
      'on the nodes where that service runs',
    )
    expect(findPortConflicts([port('a', 80, true)], [port('other', 80, true)])).toEqual([])
    expect(findPortConflicts([port('a', 80)], [{ service: 'other', port: '80/udp', host: false }])).toEqual(
      [],
    )
  })

  it('ignore the case of the protocol', () => {
    const spec = { EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 80, Protocol: 'TCP' }] } }
    expect(publishedPorts('a', spec)).toEqual([port('a', 80)])
  })

  it('count as taken once Docker has assigned them', () => {
    const spec = { EndpointSpec: { Ports: [{ TargetPort: 80 }, { TargetPort: 443, PublishedPort: 443 }] } }
    expect(publishedPorts('a', spec)).toEqual([port('a', 443)])
    expect(getAssignedPorts('a', spec)).toEqual([])
    const assigned = [
      { TargetPort: 443, PublishedPort: 443 },
      { TargetPort: 80, PublishedPort: 30000, Protocol: 'tcp' },
    ]
    expect(getAssignedPorts('a', spec, assigned)).toEqual([port('a', 30000)])
  })

  it('do not conflict with an auto-assigned port for the same target', () => {
    const spec = { EndpointSpec: { Ports: [{ TargetPort: 80 }, { TargetPort: 80, PublishedPort: 8080 }] } }
    const assigned = [
      { TargetPort: 80, PublishedPort: 8080 },
      { TargetPort: 80, PublishedPort: 30000 },
    ]
    expect(getAssignedPorts('a', spec, assigned)).toEqual([port('a', 30000)])
    expect(findPortConflicts(publishedPorts('a', spec), getAssignedPorts('a', spec, assigned))).toEqual([])
  })

  it('are reassigned if the number of ports or the publish mode changes', () => {
    const previous = { TargetPort: 80, PublishedPort: 8080 }
    const specWith = (...more: object[]) => ({ EndpointSpec: { Ports: [{ TargetPort: 80 }, ...more] } })
    expect(getAssignedPorts('a', specWith(), [previous])).toEqual([port('a', 8080)])
    expect(getAssignedPorts('a', specWith({ TargetPort: 443, PublishedPort: 443 }), [previous])).toEqual([])
    expect(getAssignedPorts('a', specWith(), [{ ...previous, PublishMode: 'host' }])).toEqual([])
  })
})

describe('external objects', () => {
  it('are reported if they are used but missing', () => {
    const needs = {
      ...requests,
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
    expect(findMissingExternals(needs, swarm).map(({ code, item }) => [code, item])).toEqual([
      ['plan.secretMissing', 'key'],
      ['plan.configMissing', 'motd'],
    ])
  })
})

describe('networks', () => {
  const cluster = { nodes: [{ hostname: 'node1', address: '192.168.7.11' }] }
  const requested = [
    { name: 'shop_net', body: { Driver: 'overlay', Attachable: true, Options: { encrypted: '' } } },
  ]

  it('are never updated, and cause a warning if the file differs', () => {
    const same = network('shop_net', {
      stack: 'shop',
      attachable: true,
      options: { encrypted: '', vxlan: '4097' },
    })
    expect(planNetworks(requested, [same], 'shop', cluster)).toMatchObject({
      findings: [],
      desired: [],
      items: [{ verb: 'leave' }],
    })
    const other = planNetworks(requested, [network('shop_net', { stack: 'shop' })], 'shop', cluster)
    expect(other.findings).toMatchObject([{ severity: 'warning', code: 'plan.networkDiffers' }])
    expect(other.findings[0]?.message).toContain('different settings (attachable, options)')
  })

  it('are an error if another stack has the name', () => {
    const { findings } = planNetworks(requested, [network('shop_net', { stack: 'blog' })], 'shop', cluster)
    expect(findings).toMatchObject([{ severity: 'error', code: 'plan.nameTaken' }])
  })

  it.each([
    ['10.0.9.0/24', 'error', 'This subnet overlaps with 10.0.0.0/16 in the network blog_net.'],
    ['10.9.0.1/24', 'error', 'Use the first address of the subnet'],
    ['192.168.0.0/16', 'warning', 'node1 has the address 192.168.7.11'],
    ['10.9.0.0/24', null, ''],
  ])('with the subnet %s: %s', (Subnet, severity, message) => {
    const body = { Driver: 'overlay', IPAM: { Config: [{ Subnet }] } }
    const live = [network('blog_net', { subnets: ['10.0.0.0/16'] })]
    const { findings } = planNetworks([{ name: 'shop_net', body }], live, 'shop', cluster)
    expect(findings.map((each) => each.severity)).toEqual(severity === null ? [] : [severity])
    expect(findings[0]?.message ?? '').toContain(message)
  })
})

describe('a local network with the same name', () => {
  const nodes = ['node1', 'node2', 'node3'].map((id) => sampleNode({ id, hostname: id }))
  const labels = { 'com.docker.compose.project': 'shop' }
  const bridge = network('net', { id: 'bridge', scope: 'local', driver: 'bridge', labels })
  const onManager = { live: [bridge] }
  const onWorker = { localNetworks: new Map([['node2', [bridge]]]) }
  const replacing = (nodeId: string, name = 'shop') => ({ replacedProject: { nodeId, name } })
  const check = (context: Partial<NetworkContext>, pin = '', more: Partial<StackRequests> = {}) => {
    const Placement = { Constraints: pin === '' ? [] : [`node.hostname==${pin}`] }
    const spec = { TaskTemplate: { Networks: [{ Target: 'net' }], Placement } }
    return findNetworkConflicts(
      {
        ...requests,
        networks: [{ name: 'net', body: {} }],
        services: [{ key: 'a', name: 'a', spec }],
        ...more,
      },
      { stack: 'shop', live: [], managerId: 'node1', nodes, ...context },
    )
  }

  it.each<[string, Partial<NetworkContext>, string, string?]>([
    ['on the manager', onManager, 'node3', 'error'],
    ['on the only eligible node', onWorker, 'node2', 'error'],
    ['on one of several eligible nodes', onWorker, '', 'warning'],
    ['as an existing overlay', { ...onWorker, live: [network('net')] }, 'node2', 'warning'],
    ['on an excluded node', onWorker, 'node3'],
    ['that the stack created', { live: [{ ...bridge, stack: 'shop' }] }, ''],
    ['in the replaced project on the manager', { ...onManager, ...replacing('node1') }, ''],
    ['in the replaced project on a worker', { ...onWorker, ...replacing('node2') }, ''],
    ['if another node’s project is replaced', { ...onManager, ...replacing('node2') }, '', 'error'],
    ['if another project is replaced', { ...onManager, ...replacing('node1', 'blog') }, '', 'error'],
  ])('%s', (_, context, pin, severity) => {
    const hint = expect.stringContaining('convert the project')
    expect(check(context, pin)).toMatchObject(severity ? [{ code: 'plan.nameTaken', severity, hint }] : [])
  })

  it('is allowed if Docker does not check for duplicates', () => {
    expect(check(onManager, '', { networks: [{ name: 'net', body: { CheckDuplicate: false } }] })).toEqual([])
  })

  it('must be removed before an external overlay can take its name', () => {
    const external = { networks: [], externalNetworks: ['net', 'host'] }
    const hint = expect.stringContaining('docker network rm net')
    const live = [network('net')]
    for (const context of [onManager, onWorker])
      expect(check(context, '', external)).toMatchObject([{ code: 'plan.networkScope', hint }])
    expect(check({ ...onWorker, live }, '', external)).toMatchObject([{ code: 'plan.nameTaken', hint }])
    expect(check({}, '', external)).toMatchObject([{ code: 'plan.networkMissing' }])
    expect(check({ live }, '', external)).toEqual([])
  })
})

describe('secrets and configs', () => {
  const body = { Name: 'shop_x', Labels: { 'com.docker.stack.namespace': 'shop' }, Data: 'aGk=' }
  const requested = [{ name: 'shop_x', body }]
  const existing = (data: string | null) => ({
    id: 'x1',
    version: 3,
    name: 'shop_x',
    stack: 'shop',
    labels: { 'com.docker.stack.namespace': 'shop' },
    data,
    spec: { ...body, Data: data },
  })

  const facts = { hasValue: () => true, isSame: () => null, keyOf: () => 'x' }

  it('need a new name if their content is known to have changed', () => {
    const same = planObjects('config', requested, { ...swarm, configs: [existing('aGk=')] }, facts)
    expect(same).toMatchObject({ findings: [], desired: [{ verb: 'leave' }] })
    const other = planObjects('config', requested, { ...swarm, configs: [existing('b3RoZXI=')] }, facts)
    expect(other.findings).toMatchObject([
      {
        severity: 'error',
        code: 'plan.dataChanged',
        newName: { kind: 'config', key: 'x', name: 'shop_x_v2' },
      },
    ])
  })

  describe('with an invalid size', () => {
    const ofSize = (bytes: number) => [
      { name: 'shop_x', body: { ...body, Data: Buffer.alloc(bytes, 'x').toString('base64') } },
    ]
    const name = 'shop_x'
    const empty = { Name: name, Labels: body.Labels }

    it('are an error before anything is created', () => {
      expect(planObjects('secret', ofSize(500 * 1024), swarm, facts).findings).toMatchObject([
        {
          severity: 'error',
          code: 'plan.objectSize',
          message: 'The secret shop_x is 500 KiB. It must be smaller than 500 KiB.',
        },
      ])
      expect(planObjects('config', ofSize(1000 * 1024), swarm, facts).findings).toHaveLength(1)
      expect(planObjects('config', [{ name, body: empty }], swarm, facts).findings[0]?.message).toBe(
        'The config shop_x is empty, which Swarm does not allow.',
      )
      expect(planObjects('secret', ofSize(500 * 1024 - 1), swarm, facts).findings).toEqual([])
      expect(planObjects('config', ofSize(1000 * 1024 - 1), swarm, facts).findings).toEqual([])
    })

    it('are not offered a new name if they exist with other content', () => {
      const live = { ...swarm, secrets: [existing(null)], configs: [existing('aGk=')] }
      for (const [kind, requested] of [
        ['secret', ofSize(600 * 1024)],
        ['config', [{ name, body: empty }]],
      ] as const) {
        const { findings } = planObjects(kind, requested, live, facts)
        expect(findings.map(({ code, newName }) => [code, newName])).toEqual([['plan.objectSize', undefined]])
      }
    })

    it('are accepted if a driver provides the value or the live value is kept', () => {
      const withDriver = [{ name, body: { ...empty, Driver: { Name: 'vault' } } }]
      expect(planObjects('secret', withDriver, swarm, facts).findings).toEqual([])
      const live = { ...swarm, secrets: [existing(null)] }
      expect(planObjects('secret', [{ name, body: empty }], live, facts).findings).toEqual([])
    })
  })

  it('get a note if only Docker can compare their value', () => {
    const plan = planObjects('secret', requested, { ...swarm, secrets: [existing(null)] }, facts)
    expect(plan).toMatchObject({
      findings: [{ severity: 'note', code: 'plan.secretUnread' }],
      items: [{ verb: 'leave' }],
      desired: [{ verb: 'check' }],
    })
  })

  it('keep the live value if none was stored, and are an error if they no longer exist', () => {
    const live = { ...swarm, secrets: [existing(null)] }
    const gone = { ...facts, hasValue: () => false }
    expect(planObjects('secret', requested, live, gone)).toMatchObject({
      findings: [],
      desired: [{ verb: 'leave' }],
    })
    expect(planObjects('secret', requested, swarm, gone).findings).toMatchObject([
      { code: 'plan.secretGone' },
    ])
  })
})

describe('names and modes', () => {
  it('a name over Docker’s length limit is an error', () => {
    const name = `shop_${'x'.repeat(59)}`
    const found = findLongNames({ ...requests, services: [{ key: 'x', name, spec: {} }] })
    expect(found).toMatchObject([{ severity: 'error', code: 'plan.nameTooLong', item: name }])
    expect(findLongNames({ ...requests, configs: [{ name, body: {} }] })).toEqual([])
  })

  it('changing the mode is an error', () => {
    const live = {
      id: 's',
      version: 1,
      name: 'a',
      stack: 'shop',
      labels: {},
      spec: { Mode: { Global: {} } },
      status: { runs: null, running: 1, desired: 1, paused: false },
    }
    const wanted = {
      key: 'a',
      name: 'a',
      spec: { Mode: { Replicated: { Replicas: 1 } } },
      live,
      changes: true,
      image: 'x',
    }
    expect(findModeChanges([wanted])).toMatchObject([{ code: 'plan.modeChanged' }])
    expect(findModeChanges([{ ...wanted, live: { ...live, spec: wanted.spec } }])).toEqual([])
  })
})

describe('a planned service', () => {
  const wanted = (name: string, template: object) => ({
    key: name,
    name: `green_${name}`,
    spec: { TaskTemplate: template },
    live: null,
    changes: true,
    image: 'web:9',
  })

  it('gets a warning about an alias that another stack shares, if a service can call it', () => {
    const template = (target: string) => ({ Networks: [{ Target: target, Aliases: ['db'] }] })
    const blue = {
      id: 'b',
      version: 1,
      name: 'blue_db',
      stack: 'blue',
      labels: {},
      spec: { TaskTemplate: template('id-common') },
      status: { runs: null, running: 1, desired: 1, paused: false },
    }
    const live = { services: [blue], networks: [network('common')] }
    expect(findSharedNames([wanted('db', template('common'))], 'green', live)).toMatchObject([
      {
        item: 'green_db',
        severity: 'note',
        message:
          'On the network common, the name “db” also resolves to blue_db, so requests may reach the wrong service.',
        hint: expect.stringContaining('Use green_db'),
      },
    ])
    expect(findSharedNames([wanted('db', template('other'))], 'green', live)).toEqual([])
    const caller = wanted('web', { Networks: [{ Target: 'common', Aliases: ['web'] }] })
    expect(findSharedNames([wanted('db', template('common')), caller], 'green', live)).toMatchObject([
      { severity: 'warning' },
    ])
  })
})

it('an autoscaled service keeps its replica count', () => {
  const spec = (Replicas: number) => ({ Name: 'shop_web', Mode: { Replicated: { Replicas } } })
  const asked = { ...requests, services: [{ key: 'web', name: 'shop_web', spec: spec(2) }] }
  const live = [{ id: 'w', name: 'shop_web', spec: spec(5) }]
  const planned = (scaled: string) => withCurrentReplicas(asked, live, new Set([scaled]))
  expect(planned('shop_web').requests.services).toMatchObject([{ spec: spec(5) }])
  expect(planned('shop_web').findings).toMatchObject([
    { message: expect.stringContaining('replica count will stay at 5') },
  ])
  expect(planned('other')).toEqual({ requests: asked, findings: [] })
})
