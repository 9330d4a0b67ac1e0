import { expect, it } from 'vitest'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { stackSource, type StorageChoices } from '#shared/model/swarm/stack.ts'
import type { HostPathInfo } from '#shared/storage/classifyMount.ts'
import { nodeOf, serviceOf, taskOf } from '#testing/services/swarmFixtures.ts'
import { summarizeSpec } from '../../services/index.ts'
import { loadStackRequests } from '../revisions/compareRevisions.ts'
import { chooseStorageNodes } from './chooseStorageNodes.ts'

type Services = Record<string, object>
interface Scenario {
  readonly services?: Services
  /** These run on n2. */
  readonly running?: Services
  readonly removed?: Services
  readonly n2?: Partial<SwarmNode>
  /** The options of the volume `db`, by node. */
  readonly volume?: Record<string, Record<string, string>>
  /** Applies to every host path on a node. */
  readonly path?: Record<string, Partial<HostPathInfo>>
  readonly choices?: StorageChoices
  readonly isScript?: boolean
  /** A ready node that cannot be inspected. */
  readonly unchecked?: string
}

function load(services: Services = {}) {
  const entries = Object.entries(services).map(([key, each]) => [key, { image: 'app', ...each }])
  const text = JSON.stringify({ services: Object.fromEntries(entries), volumes: { db: {}, logs: {} } })
  return (
    loadStackRequests(stackSource.parse({ files: [{ path: 'c', text }], compose: ['c'] }), 's')?.services ??
    []
  )
}
const byId = <T extends { id: string }>(all: T[]) => new Map(all.map((each) => [each.id, each]))
const uses = (...volumes: string[]) => ({ volumes })
const where = (...constraints: string[]) => ({ deploy: { placement: { constraints } } })
const a = uses('db:/d')
const folder = uses('/srv/a:/d')
const port = { ports: [{ target: 80, published: 80, mode: 'host' }] }
const onN2 = where('node.hostname == n2')

/** n1 is the manager, n2 has the image `local`, and n3 has the most free disk space. */
function choose({ services = { a }, volume = {}, path = {}, choices = {}, ...scenario }: Scenario) {
  const nodes = [{ role: 'manager' } as const, scenario.n2, {}].map((each, index) =>
    nodeOf(`n${index + 1}`, { id: `n${index + 1}`, role: 'worker', ...each }),
  )
  const perNode = <T>(read: (id: string) => T) =>
    new Map(
      nodes
        .filter(({ id, state }) => state === 'ready' && id !== scenario.unchecked)
        .map(({ id }) => [id, read(id)]),
    )
  const [running, removed] = [load(scenario.running), load(scenario.removed)]
  const live = running.map(({ name, spec }) =>
    serviceOf(name, {
      id: name,
      mode: { kind: 'replicated', replicas: 1 },
      data: summarizeSpec(spec),
      constraints: [...summarizeSpec(spec).constraints],
      ports: [{ target: 80, published: 80, mode: 'host', protocol: 'tcp' }],
    }),
  )
  const tasks = live.map(({ id }) => taskOf(`${id}.1`, 'n2', { serviceId: id, nodeId: 'n2' }))
  const planned = load(services).map(({ name, spec }) => ({
    name,
    spec,
    before: running.find((each) => each.name === name)?.spec,
    removed: removed.find((each) => each.name === name)?.spec,
  }))
  expect(planned).not.toEqual([])
  return chooseStorageNodes(planned, choices, {
    state: { nodes: byId(nodes), services: byId(live), tasks: byId(tasks) },
    isScript: scenario.isScript,
    readFreeDisk: async () => new Map([['n3', 1e11]]),
    lookUpImages: async () =>
      new Map([
        ['arm:1', { image: 'arm:1', warning: null, platforms: [{ OS: 'linux', Architecture: 'arm64' }] }],
      ]),
    inspect: async ({ paths = [] }) => ({
      holders: new Map(),
      images: new Map([['n2', ['local:1']]]),
      volumes: perNode((id) =>
        volume[id] ? [{ name: 's_db', stack: 's', options: volume[id], passwordMark: '' }] : [],
      ),
      hostPaths: perNode(
        (id) =>
          new Map(
            paths.map((realPath) => [
              realPath,
              { kind: path[id] ? 'folder' : 'missing', realPath, fileSystem: 'ext4', ...path[id] },
            ]),
          ),
      ),
    }),
  })
}

it.each<[string, Scenario, string, RegExp?]>([
  ['the most free disk space', {}, 'a n3'],
  ['a missing folder', { services: { a: folder } }, 'a n3'],
  ['an existing volume', { volume: { n1: {} } }, 'a n1'],
  [
    'content before an empty folder',
    { services: { a: folder }, path: { n1: { hasContent: true }, n3: {} } },
    'a n1',
  ],
  ['data on a drained node', { volume: { n2: {} }, n2: { availability: 'drain' } }, 'a n2'],
  ['a removed service whose node is down', { removed: { a: onN2 }, n2: { state: 'down' } }, 'a n2'],
  ['a removed service whose volume is gone', { removed: { a: onN2 } }, 'a n3'],
  [
    'a pin whose node has lost the built image',
    { running: { a: { ...a, ...where('node.hostname==n2', 'node.labels.swarmdeck.app.s_build.1==1') } } },
    'a n2',
  ],
  ['several copies', { volume: { n1: {}, n2: {} } }, 'a n2', /^n2 and n1 each have data/],
  [
    'data on an excluded node, which the preflight reports',
    { services: { a: { ...a, ...where('node.role==manager') } }, volume: { n2: {} } },
    'a n1',
  ],
  ['a copy in use before a leftover', { running: { b: a }, volume: { n2: {}, n3: {} } }, 'a n2'],
  [
    'a shared folder away from the volume',
    {
      services: { a: uses('db:/v', '/srv/a:/d') },
      running: { b: folder },
      path: { n2: { hasContent: true } },
      volume: { n3: {} },
    },
    'a n2',
    /^n2 and n3 each/,
  ],
  ['the user’s choice', { choices: { s_a: 'n1' } }, 'a n1'],
  ['a chosen node that is gone', { choices: { s_a: 'n9' } }, 'a n3'],
  ['no pin', { choices: { s_a: null } }, ''],
  ['the platform', { services: { a: { ...a, image: 'arm:1' } }, n2: { architecture: 'aarch64' } }, 'a n2'],
  ['a local image', { services: { a: { ...a, image: 'local:1' } } }, 'a n2'],
  ['the Docker socket', { services: { a: uses('db:/d', '/var/run/docker.sock:/s') } }, 'a n1'],
  [
    'a read-only path',
    { services: { a: uses('db:/d', '/srv/c:/c:ro') }, path: { n1: { kind: 'file' } } },
    'a n1',
  ],
  [
    'one host port for two services',
    { services: { a: { ...a, ...port }, b: { ...folder, ...port } } },
    'a n3, b n2',
  ],
  [
    'a used host port next to the data',
    { services: { a: { ...a, ...port } }, running: { b: {} }, volume: { n2: {} } },
    'a n2',
    /already uses port 80/,
  ],
  [
    'start-first with a host port',
    { services: { a: { ...a, ...port, deploy: { update_config: { order: 'start-first' } } } } },
    'a n3',
    /will not finish/,
  ],
  [
    'a reader of a nested folder',
    { services: { a: folder, b: { ...uses('/srv/a/x:/d:ro'), ...where('node.role==manager') } } },
    'a n1, b n1',
  ],
  ['a service that the file pins', { services: { a, b: { ...a, ...onN2 } } }, 'a n2'],
  [
    'conflicting constraints',
    { services: { a: { ...a, ...where('node.role==worker') }, b: { ...a, ...where('node.role==manager') } } },
    '',
    /no node can run them all/,
  ],
  ['a global reader', { services: { a, b: { ...uses('db:/d:ro'), deploy: { mode: 'global' } } } }, 'a n3'],
  ['several replicas', { services: { a: { ...a, deploy: { replicas: 2 } } } }, ''],
  ['only read-only data', { services: { a: uses('db:/d:ro') } }, ''],
  ['a folder on NFS', { services: { a: folder }, path: { n1: { fileSystem: 'nfs4' } } }, ''],
  [
    'NFS with a local folder elsewhere',
    { services: { a: folder }, path: { n1: { fileSystem: 'nfs4' }, n3: {} } },
    'a n1',
  ],
  ['a volume that is a share', { volume: { n1: { type: 'nfs', o: 'addr=nas', device: ':/v' } } }, ''],
  ['an existing service', { running: { a } }, ''],
  ['an existing service with more data', { services: { a: uses('db:/d', 'logs:/w') }, running: { a } }, ''],
  ['an existing service with its first data', { running: { a: {} } }, 'a n3'],
  [
    'a pin that the file lacks',
    { running: { a: { ...a, ...onN2 } }, volume: { n2: {}, n3: {} } },
    'a node.hostname == n2',
  ],
])('%s', async (_, scenario, expected, warning) => {
  const { pins, findings } = await choose(scenario)
  expect(
    [...pins].map(([name, pin]) => `${name.slice(2)} ${pin.replace('node.hostname==', '')}`).join(', '),
  ).toBe(expected)
  expect(findings.map(({ message }) => message)).toEqual(warning ? [expect.stringMatching(warning)] : [])
})

it('names a node that could not be checked', async () => {
  const { storage } = await choose({ n2: { state: 'down' } })
  expect(storage[0]?.description).toBe('Stores s_db. Could not check n2 for existing data.')
})

it.each<[string, Scenario, string[]]>([
  ['a new service', {}, ['n3']],
  ['a node that has the data', { volume: { n1: {} }, unchecked: 'n2' }, ['n1']],
  ['no node while another may have the data', { unchecked: 'n2' }, []],
  ['no node for a missing host folder', { services: { a: folder } }, []],
  [
    'the node that has the host folder',
    { services: { a: folder }, path: { n2: { kind: 'folder' } } },
    ['n2'],
  ],
  ['no node for a running service', { running: { a: {} } }, []],
])('a script pins to %s', async (_, scenario, nodes) => {
  const { pins } = await choose({ ...scenario, isScript: true })
  expect([...pins.values()]).toEqual(nodes.map((node) => `node.hostname==${node}`))
})
