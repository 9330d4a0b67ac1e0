// Runs whole restores on a `MemorySwarm`. Loading a backup and inspecting a container are stubs.
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { rebuildCluster } from '#shared/actions/clusterRebuild.ts'
import { readAppRecord, toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { ClusterDefinition } from '#shared/state/clusterDefinition.ts'
import { constraintsOf } from '#shared/services/dockerSpec.ts'
import type { AllTools } from '#testing/actions/actionDepsFixture.ts'
import { keychain } from '#testing/appFixture.ts'
import { backupAt } from '#testing/backups/backupFixture.ts'
import { definitionWith, savedData } from '#testing/backups/definitionFixture.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { folder, MemorySwarm, specOf, volume, type ServiceOptions } from '#testing/engine/memorySwarm.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import { Secrets } from '#core/store/secrets.ts'
import * as apps from '../apps/index.ts'
import * as backupsFeature from '../backups/index.ts'
import * as stacksFeature from '../stacks/index.ts'
import { rebuildActions } from './actions.ts'
import * as missingDigests from './missingDigests.ts'
import { createRebuildJournal, type RebuildJournal } from './rebuildJournal.ts'
import * as stackFiles from './restoreStacksAndRules.ts'

const database = openMemoryDatabase()
const secrets = new Secrets(database, keychain, () => {})
const data = [volume('data')]
const files = [folder('/srv/app')]
const nfs = { type: 'nfs', o: 'addr=nas.invalid', device: ':/data' }
const fail = (): never => {
  throw new AppError('host.commandFailed', 'The step failed.')
}
const backupOf = (name: string, node: string, changes: Partial<backupsFeature.StoredBackup> = {}) =>
  backupAt('2026-01-01T03:00:00.000Z', {
    name,
    node,
    dataId: `volume:${name}@${node}`,
    path: `${name}@${node}`,
    sha256: 'sum',
    ...changes,
  })

let swarm: MemorySwarm
let backups: backupsFeature.StoredBackup[]
let definition: ClusterDefinition
let journal: RebuildJournal
let overrides: Partial<AllTools>
let connections = 0

beforeEach(() => {
  swarm = new MemorySwarm()
  overrides = {}
  journal = createRebuildJournal({ database, secrets }, `connection${(connections += 1)}`)
  vi.spyOn(backupsFeature, 'restoreIntoNewVolume').mockImplementation(async function* (
    target,
    { onRestored },
  ) {
    const { node, volume: name, backup, share, hostPath } = target
    yield { detail: '' }
    const memoryNode = swarm.nodes.find(({ id }) => id === node.id)
    if (hostPath !== undefined) memoryNode?.paths.set(hostPath, {})
    else if (share === null) memoryNode?.addVolume(name, {}, backup.volume?.labels)
    swarm.record(`${share === null ? 'restore' : 'fill'} ${name} on ${node.hostname}`)
    onRestored()
    return { state: 'done', detail: '' }
  })
  vi.spyOn(backupsFeature, 'verifyServicesStep').mockImplementation(({ volume: name }) => ({
    title: '',
    async *run() {
      yield { detail: '' }
      swarm.record(`verify ${name}`)
      return { state: 'done', detail: '' }
    },
  }))
})

function prepare(request: object) {
  const { storedBackups, definitions, stacks } = swarm.context().tools
  const context = swarm.context({
    connection: { id: `connection${connections}`, name: 'lab' },
    rebuildJournal: () => journal,
    destinationNames: () => ['nas'],
    storedBackups: {
      ...storedBackups,
      list: async () => backups,
      isOwn: ({ swarmId }) => swarmId === 'swarm1',
    },
    definitions: { ...definitions, read: async () => definition },
    stacks: { ...stacks, revisions: { ...stacks.revisions, list: () => [] } },
    adoptCredentials: async () => {},
    ...overrides,
  })
  const action = rebuildCluster.schema.parse({ kind: 'cluster.rebuild', ...request })
  return [action, context] as const
}

const restore = (request: object) => swarm.run(rebuildActions['cluster.rebuild'].run(...prepare(request)))

function expectRefused(result: string, message: string): void {
  expect([result, swarm.events]).toEqual([expect.stringMatching(`^refused: .*${message}`), []])
}

describe('the restore of a cluster', () => {
  const scope = { kind: 'cluster', destination: 'nas', copy: 'prod/definition.json' }
  const run = (more: object = {}) => restore({ scope, nodes: { a: 'node2', b: 'node3' }, ...more })
  const saved = (name: string, options: ServiceOptions = {}, node = 'a') => ({
    id: `old-${name}`,
    name,
    stack: null,
    nodeIds: [node],
    spec: specOf(name, options),
  })
  const savedObject = (name: string, spec: object = {}) => ({
    id: `old-${name}`,
    name,
    stack: null,
    spec: { Name: name, ...spec },
  })
  function define(options: ServiceOptions, name = 'data', changes: Partial<ClusterDefinition> = {}): void {
    backups = [backupOf(name, 'a')]
    definition = definitionWith({
      services: [saved('web', options)],
      data: backups.map((each) => savedData(each)),
      ...changes,
    })
  }
  const defineShare = (): void => {
    define({ mounts: data }, 'data', {
      volumes: [{ name: 'data', nodeId: 'a', driver: 'local', options: nfs, labels: {} }],
    })
  }
  beforeEach(() => define({ mounts: data }))

  it('starts a service on the node with its restored data, and verifies it', async () => {
    expect(await run()).toMatch(/^converged/)
    expect(swarm.events).toEqual(['restore data on node2', 'start web on node2', 'verify data'])
    expect(vi.mocked(backupsFeature.verifyServicesStep).mock.calls[0]?.[0].uses).toMatchObject([
      { folder: '/data' },
    ])
    expect(journal.read()).toEqual({ scopes: [], nodes: {}, volumes: {} })
  })

  it('needs consent to publish the SSH port of the new nodes', async () => {
    define({ mounts: data, spec: { EndpointSpec: { Ports: [{ PublishedPort: 22, TargetPort: 22 }] } } })
    const { tools } = swarm.context()
    const host = fakeHost({ run: () => ({ stdout: 'session 192.0.2.9 50122 10.0.0.1 22' }) })
    overrides = {
      nodeHost: async (id, signal) => ({
        ...(await tools.nodeHost(id, signal)),
        shell: () => host.shell(signal),
      }),
    }
    expectRefused(await run({ acceptDataLoss: true }), 'Port 22 is the SSH port')
    expect(await run({ acceptOutage: true })).toMatch(/^converged/)
  })

  it.each<[string, () => unknown, string]>([
    ['the backup is missing', () => (backups = []), 'no usable backup'],
    [
      'a volume has no backup',
      () => define({ mounts: [...data, volume('more', { Target: '/more' })] }),
      'missing data',
    ],
    ['the node has a volume with that name', () => swarm.node2.addVolume('data'), 'already has a volume'],
    [
      'the volume was replaced after an earlier attempt',
      () => {
        journal.record({ volumes: { 'id-node2/data': { id: 'first', backup: 'sum', isComplete: true } } })
        swarm.node2.addVolume('data')
      },
      'already has a volume',
    ],
    [
      'an earlier attempt restored another backup',
      () => {
        journal.record({ volumes: { 'id-node2/data': { id: 'first', backup: 'other', isComplete: true } } })
        swarm.node2.addVolume('data', {}, { 'swarmdeck.rebuild': 'first' })
      },
      'already has a volume',
    ],
    [
      'an existing service has its own copy of a shared volume',
      () => {
        swarm.add('worker', { mounts: data })
        definition = { ...definition, data: backups.map((each) => savedData(each, ['web', 'worker'])) }
      },
      'will keep its own copy',
    ],
    ['the original service may write to the same share', defineShare, 'same network share'],
    ...Object.entries({
      'a service': () => swarm.add('other', { mounts: files }, swarm.node2),
      'a stopped service': () =>
        swarm.add('other', { mounts: [folder('/mnt'), folder('/srv/app', true)], replicas: 0 }),
      'a stopped container': () => swarm.node2.addContainer('other', files, 'exited'),
      'an orphaned task': () =>
        swarm.node2.addContainer('other', files, 'running', { 'com.docker.swarm.task.id': 't' }),
    }).map(([user, add]): [string, () => unknown, string] => [
      `${user} uses the folder`,
      () => [define({ mounts: files }, '/srv/app'), swarm.node2.paths.set('/srv/app', {}), add()],
      'in use by other',
    ]),
  ])('needs consent if %s, and overwrites nothing', async (_, arrange, message) => {
    arrange()
    expectRefused(await run(), message)
    await run({ acceptDataLoss: true })
    if (/already|in use/.test(message)) expect(swarm.events.join()).not.toContain('restore')
  })

  it('starts each service with its own data, and not with an old copy on another node', async () => {
    backups = [backupOf('data', 'a'), backupOf('data', 'b'), backupOf('more', 'b')]
    definition = definitionWith({
      services: [saved('web', { mounts: data }), saved('other', { mounts: [volume('more')] }, 'b')],
      data: backups.map((each) => savedData(each, [each.name === 'data' ? 'web' : 'other'])),
    })
    await run()
    expect([swarm.locate('web'), swarm.locate('other'), [...swarm.node2.volumes.keys()]]).toEqual([
      'node2',
      'node3',
      ['data'],
    ])
  })

  it('does not trust the cached list of backups', async () => {
    const cached = backups.splice(0)
    overrides = { cachedBackups: () => cached }
    expectRefused(await run(), 'no usable backup')
  })

  it('saves the new constraint to the stack file, so that the next deploy keeps the data', async () => {
    const prepareChange = vi
      .spyOn(stacksFeature, 'prepareStackFileChange')
      .mockResolvedValue(new AppError('input.invalid', 'No file.'))
    definition = { ...definition, services: [{ ...saved('web', { mounts: data }), stack: 'shop' }] }
    await run()
    expect(prepareChange.mock.calls[0]?.[1].map(constraintsOf)).toEqual([[], ['node.hostname==node2']])
  })

  it.each([
    ['another backup', 'other', false],
    ['this backup', 'sum', true],
  ])('with %s restored to a folder, only fills that folder if it matches', async (_, backup, isFill) => {
    const path = '/srv/app'
    define({ mounts: files }, path)
    swarm.node2.paths.set(path, {})
    const entry = { id: '', backup, isComplete: true }
    journal.record({
      scopes: ['other'],
      volumes: { [`id-node2/${path}`]: entry, [`id-node2/${path}/media`]: entry },
    })
    await run()
    expect([swarm.events[0], `id-node2/${path}/media` in journal.read().volumes]).toEqual([
      `${isFill ? 'fill' : 'restore'} ${path} on node2`,
      isFill,
    ])
  })

  it('needs consent if two volumes with one name meet on a node', async () => {
    backups.push(backupOf('data', 'b'))
    definition = {
      ...definition,
      data: backups.map((each) => savedData(each)),
      services: [{ ...saved('web', { mounts: data }), nodeIds: ['a', 'b'] }],
    }
    expectRefused(await run({ nodes: { a: 'node2', b: 'node2' } }), 'will not be restored')
  })

  it.each<[string, () => unknown, string, object?]>([
    ['a chosen backup matches nothing', () => {}, 'no choice of backups', { backups: { typo: 'x' } }],
    ['an old node is unknown', () => {}, 'not one of the nodes', { nodes: { typo: 'node2' } }],
    ['a replacement is drained', () => (swarm.node2.raw.Spec.Availability = 'drain'), 'cannot replace a'],
    [
      'two nodes have the replacement’s hostname',
      () => (swarm.node1.raw.Description.Hostname = 'node2'),
      'cannot replace a',
    ],
    [
      'the stack is not in the backup',
      () => {},
      'no stack named',
      { scope: { ...scope, kind: 'stack', stack: 'typo' } },
    ],
    [
      'everything still exists',
      () => (definition = definitionWith({ services: [{ ...saved('web'), id: swarm.add('web').ID }] })),
      'still exists',
    ],
  ])('is refused if %s', async (_, arrange, message, more) => {
    arrange()
    expectRefused(await run(more), message)
  })

  it('shows the risks in its preview', async () => {
    backups = []
    expect((await rebuildActions['cluster.rebuild'].preview(...prepare({ scope }))).dataRisks).toHaveLength(1)
  })

  it('dates a gap and the older data that it leaves', async () => {
    const message = 'node2 is down, so its volumes cannot be read.'
    definition.gaps = [
      { kind: 'data', name: `volumes of ${backups[0]?.node}`, severity: 'missing', message, hint: '' },
    ]
    const { consequences } = await rebuildActions['cluster.rebuild'].preview(...prepare({ scope }))
    expect(consequences.filter(({ tone }) => tone === 'warn').map(({ text }) => text)).toEqual([
      `During this backup: ${message}`,
      'data will be restored from an earlier backup, of 2026-01-01 03:00 UTC.',
    ])
  })

  it('records the current image in the revisions if it replaces a lost digest', async () => {
    const restoreRevisions = vi.spyOn(stackFiles, 'restoreRevisions').mockResolvedValue()
    const apply = (spec: RawSpec) => apps.withContainer(spec, { Image: 'web:1@sha256:new' })
    vi.spyOn(missingDigests, 'checkDigests').mockResolvedValue({ services: [], notes: [], apply })
    Object.assign(definition, { stacks: [{ name: 'lost', revisions: [{ revision: {} }] }] })
    await run()
    expect([...(restoreRevisions.mock.lastCall?.[1].images.values() ?? [])]).toEqual(['web:1@sha256:new'])
  })

  it('reads the shared history, then restores and publishes only the files of stacks that do not run', async () => {
    const { history } = swarm.context().tools.stacks
    const [sync, publish] = [vi.spyOn(history, 'sync'), vi.spyOn(history, 'publish')]
    const restoreRevisions = vi.spyOn(stackFiles, 'restoreRevisions').mockResolvedValue()
    swarm.add('other', { spec: { Labels: { 'com.docker.stack.namespace': 'running' } } })
    Object.assign(definition, {
      stacks: ['running', 'lost'].map((name) => ({ name, revisions: [{ revision: {} }] })),
    })
    await run()
    expect(restoreRevisions.mock.calls.map(([{ name }]) => name)).toEqual(['lost'])
    expect(sync.mock.calls.map(([, stack]) => stack)).toEqual(['running', 'lost'])
    expect(publish.mock.calls.map(([, stack]) => stack)).toEqual(['lost'])
    expect(publish).toHaveBeenCalledAfter(restoreRevisions)
  })

  it('is refused while another restore runs', async () => {
    const second = Promise.withResolvers<string>()
    swarm.on('start web on node2', () => second.resolve(run()))
    await run()
    expect(await second.promise).toMatch(/^refused: Another restore is running/)
  })

  it('does not start a service on a partly restored volume, even after another restore has succeeded', async () => {
    swarm.on('restore data on node2', fail)
    expect([await run(), swarm.locate('web')]).toEqual([
      expect.stringMatching(/^failed: .*incomplete for web/),
      null,
    ])
    journal.finish('cluster')
    expect(await run({ acceptDataLoss: true })).toMatch(/^refused: An interrupted restore left data/)
  })

  it('resumes on the same node without restoring a volume again', async () => {
    swarm.onRequest = ({ path }) => void (path === '/services/create' && fail())
    await run({ nodes: { a: 'node3' } })
    swarm.onRequest = () => {}
    expect(await run({ nodes: {} })).toMatch(/^converged/)
    expect(swarm.events).toEqual(['restore data on node3', 'start web on node3', 'verify data'])
  })

  it('no longer takes a volume for the backup’s data once a service has used it', async () => {
    swarm.on('verify data', fail)
    expect(await run()).toMatch(/^failed/)
    swarm.services.clear()
    expect(await run()).toMatch(/^refused: .*already has a volume/)
  })

  it('fails until the service runs, also if an earlier attempt created it', async () => {
    swarm.canStart = () => false
    for (const result of [await run(), await run()]) expect(result).toMatch(/^failed: web is not running/)
  })

  it('does not replace a folder that came into use after the plan', async () => {
    define({ mounts: files }, '/srv/app')
    swarm.node2.paths.set('/srv/app', {})
    overrides.adoptCredentials = async () => void swarm.node2.addContainer('late', files)
    expect([await run(), swarm.events]).toEqual([expect.stringMatching(/^failed: .*in use by late/), []])
  })

  it.each<[string, (addVolume: () => void) => unknown, string]>([
    [
      'appears after the plan',
      (add) => (overrides.adoptCredentials = async () => add()),
      'different options',
    ],
    ['replaces the created volume', (add) => swarm.on('create volume data on node2', add), 'another volume'],
  ])('does not restore a bound folder if another volume %s', async (_, arrange, message) => {
    const options = { type: 'none', o: 'bind', device: '/srv/app' }
    define({ mounts: data }, 'data', {
      volumes: [{ name: 'data', nodeId: 'a', driver: 'local', options, labels: {} }],
    })
    arrange(() => swarm.node2.addVolume('data'))
    expect(await run()).toMatch(new RegExp(`^failed: .*${message}`))
    expect(swarm.events.join()).not.toMatch(/restore|start/)
  })

  it('attaches a service to the swarm network with the saved name, not to a local network', async () => {
    define({ mounts: data, networks: ['old-backend'] }, 'data', { networks: [savedObject('backend')] })
    Object.assign(swarm.addObject('networks', { Name: 'backend' }), { Id: 'local', Scope: 'local' })
    swarm.addObject('networks', { Name: 'backend' })
    await run()
    expect(swarm.spec('web').TaskTemplate['Networks']).toEqual([{ Target: 'id-backend' }])
  })

  it('needs every build secret of an app, and overwrites none that is stored', async () => {
    const source = { url: 'https://git.example/web', ref: '', path: '' }
    const Labels = toAppRecordLabel({
      source,
      type: 'dockerfile',
      port: 80,
      versions: [],
      buildSecrets: ['A', 'B', 'C'],
    })
    define({ mounts: data, spec: { Labels } }, 'data', {
      buildSecrets: [{ app: 'web', values: { A: 'backup', B: 'backup' } }],
    })
    vi.spyOn(apps, 'restoreAppImage').mockImplementation(async function* ({ spec }) {
      yield { detail: '' }
      return spec
    })
    const save = vi.fn(async () => {})
    overrides = { buildSecrets: { get: () => ({ A: 'stored' }), save } }
    expectRefused(await run(), 'needs a value for web/C')
    await run({ secrets: { 'web/A': 'entered', 'web/C': 'entered' } })
    expect(save.mock.calls).toEqual([['web', { A: 'stored', B: 'backup', C: 'entered' }]])
  })

  it('only fills a folder that an earlier attempt has restored', async () => {
    define({ mounts: files }, '/srv/app')
    swarm.onRequest = ({ path }) => void (path === '/services/create' && fail())
    await run()
    await run()
    expect(swarm.events).toEqual(['restore /srv/app on node2', 'fill /srv/app on node2'])
  })

  it('only fills a share, and keeps its service on the node that has its volume', async () => {
    defineShare()
    await run({ acceptDataLoss: true })
    expect(swarm.events).toEqual(['create volume data on node2', 'fill data on node2', 'start web on node2'])
  })

  it('only fills a shared folder', async () => {
    define({ mounts: files, spec: { Labels: { 'swarmdeck.data.shared': '/srv/app' } } }, '/srv/app')
    await run({ acceptDataLoss: true })
    expect(swarm.events[0]).toBe('fill /srv/app on node2')
  })

  it('does not restore a share that an existing service uses', async () => {
    defineShare()
    swarm.add('worker')
    definition = { ...definition, data: backups.map((each) => savedData(each, ['web', 'worker'])) }
    await run({ acceptDataLoss: true })
    expect(swarm.events.join()).not.toContain('fill')
  })

  it('restores only the chosen stack', async () => {
    const services = [
      { ...saved('web', { mounts: data }), stack: 'shop' },
      saved('other', { mounts: [volume('more')] }),
    ]
    backups.push(backupOf('more', 'a'))
    definition = {
      ...definition,
      services,
      data: [...definition.data, savedData(backupOf('more', 'a'), ['other'])],
      configs: [savedObject('unrelated')],
    }
    await run({ scope: { ...scope, kind: 'stack', stack: 'shop' } })
    expect(swarm.events).toEqual(['restore data on node2', 'start web on node2', 'verify data'])
  })

  it('keeps existing objects, and adds no label that would move an existing service', async () => {
    swarm.add('other', { constraints: ['node.labels.db!=1'] })
    swarm.addObject('configs', { Name: 'settings' })
    const nodes = definition.nodes.map((node) => ({ ...node, labels: { kept: 'no', db: '1', zone: 'a' } }))
    definition = { ...definition, nodes, configs: [savedObject('settings')] }
    expect(await run()).toMatch(/^converged/)
    expect(swarm.node2.raw.Spec.Labels).toEqual({ kept: 'yes', zone: 'a' })
  })

  it('turns off rules and automatic deploys', async () => {
    const source = { url: 'https://git.example/web', ref: '', path: '' }
    const Labels = toAppRecordLabel({ source, type: 'dockerfile', port: 80, versions: [], autoDeploy: true })
    const when = { kind: 'schedule', words: 'daily', cron: '0 3 * * *', timeZone: 'UTC' }
    const actions = [{ kind: 'node.drain', node: 'a' }]
    const rule = {
      id: 'rule',
      name: 'Nightly',
      on: true,
      when,
      actions,
      by: 'admin',
      tokenId: 'old',
      createdAt: definition.createdAt,
    }
    define({ mounts: data, spec: { Labels } }, 'data', { rules: [rule] })
    vi.spyOn(apps, 'restoreAppImage').mockImplementation(async function* ({ spec }) {
      yield { detail: '' }
      return spec
    })
    const importRule = vi.fn()
    overrides = { rules: { find: () => null, import: importRule } }
    await run()
    expect(readAppRecord(apps.labelsOf(swarm.spec('web')))).not.toMatchObject({ autoDeploy: true })
    expect(importRule.mock.calls).toMatchObject([
      [
        {
          rule: {
            id: expect.not.stringMatching('rule'),
            on: false,
            by: 'tester',
            tokenId: null,
            actions: [{ node: 'id-node2' }],
          },
        },
      ],
    ])
  })

  describe('with a database whose password is not in the backup', () => {
    const request = rebuildCluster.schema.parse({
      kind: 'cluster.rebuild',
      scope,
      secrets: { password: 'new' },
    })
    const masked = rebuildCluster.withoutSecrets(request).secrets
    const container = {
      Env: ['POSTGRES_PASSWORD_FILE=/run/secrets/password'],
      Secrets: [{ SecretName: 'password', SecretID: 'old-password', File: { Name: 'password' } }],
    }
    beforeEach(() => {
      backups = [backupOf('db', 'a', { kind: 'postgres' })]
      const mounts = [volume('data', { Target: '/var/lib/postgresql/data' })]
      definition = definitionWith({
        services: [saved('web'), saved('db', { image: 'postgres:17', mounts, container })],
        data: backups.map((each) => ({ ...savedData(each, ['db']), volume: 'data' })),
        secrets: [{ ...savedObject('password'), value: null }],
      })
    })

    it.each([{}, { password: ' ' }, masked])('is refused with the secrets %j', async (entered) =>
      expectRefused(await run({ secrets: entered }), 'needs a value for password'),
    )

    it.each([
      [true, /^converged/],
      [false, /^failed: db does not accept the password/],
    ])('sets the new password and tests it (accepted: %s)', async (isAccepted, result) => {
      vi.spyOn(backupsFeature, 'acceptsPassword').mockResolvedValue(isAccepted)
      expect(await run({ secrets: { password: 'new' } })).toMatch(result)
      expect(vi.mocked(backupsFeature.restoreIntoNewVolume).mock.calls[0]?.[0].server).toMatchObject({
        passwords: [{ user: 'postgres', password: 'new' }],
      })
      expect(swarm.events.join()).toContain('verify data,start web')
      expect(Object.keys(journal.readLogins())).toEqual(isAccepted ? [] : ['id-password'])
    })
  })
})

describe('the restore of the lost node1', () => {
  const run = (more: object = {}) =>
    restore({ scope: { kind: 'node', node: 'node1' }, nodes: { node1: 'node2' }, ...more })
  const pinned = { constraints: ['node.hostname==node1'] }
  function lose(options: ServiceOptions, name = 'data'): void {
    swarm.add('web', options)
    backups = [backupOf(name, 'node1')]
    swarm.node1.raw.Status.State = 'down'
    swarm.tasks = []
  }
  const mounts = () => swarm.spec('web').TaskTemplate.ContainerSpec?.['Mounts']

  it('moves a service after its data is restored, and its backups follow', async () => {
    lose({ mounts: data, ...pinned })
    const [followMove, moveHistory] = [vi.fn(() => []), vi.fn()]
    overrides = { followMove, moveHistory }
    expect(await run()).toMatch(/^converged/)
    expect(swarm.events).toEqual(['restore data on node2', 'start web on node2', 'verify data'])
    expect(followMove).toHaveBeenCalledWith(
      expect.objectContaining({ nodes: [expect.objectContaining({ id: 'id-node2' })] }),
    )
    expect(moveHistory).toHaveBeenCalledExactlyOnceWith(expect.objectContaining({ restoredOn: 'id-node2' }))
  })

  it.each<[string, ServiceOptions, () => unknown]>([
    ['the node has a volume with that name', pinned, () => swarm.node2.addVolume('data')],
    ['the service could start during the restore', {}, () => {}],
  ])('restores into a new volume if %s', async (_, options, arrange) => {
    lose({ mounts: data, ...options })
    arrange()
    await run({ acceptDataLoss: true })
    expect([swarm.events[0], mounts(), swarm.locate('web')]).toMatchObject([
      'restore data-restored on node2',
      [{ Source: 'data-restored' }],
      'node2',
    ])
  })

  it.each<[string, ServiceOptions, () => unknown, string]>([
    ['there is no backup', pinned, () => (backups = []), 'without the data'],
    [
      'the backup is from another swarm',
      pinned,
      () => (backups = [backupOf('data', 'node1', { swarmId: 'other' })]),
      'without the data',
    ],
    [
      'the only backup may belong to a service on another node',
      pinned,
      () => [
        swarm.add('other', { mounts: data, constraints: ['node.hostname==node3'] }, swarm.node3),
        (backups = [backupOf('data', 'node3')]),
      ],
      'without the data',
    ],
    ['the service may have run elsewhere', {}, () => {}, 'may have written data'],
  ])('needs consent if %s', async (_, options, arrange, message) => {
    lose({ mounts: data, ...options })
    arrange()
    expectRefused(await run(), message)
  })

  it.each<[string, ServiceOptions]>([
    ['has replicas on other nodes', { replicas: 2 }],
    ['is pinned to another node', { constraints: ['node.hostname==node3'] }],
  ])('leaves a service alone that %s', async (_, options) => {
    lose({ mounts: data, ...options })
    expectRefused(await run({ acceptDataLoss: true }), 'nothing to restore')
  })

  it.each<[string, () => void, string]>([
    ['its restore fails', fail, 'The step failed'],
    ['someone changes it', () => swarm.scale('web', 2), 'was changed during the restore'],
  ])('does not move a service if %s', async (_, duringRestore, message) => {
    lose({ mounts: data, ...pinned })
    swarm.on('restore data on node2', duringRestore)
    expect(await run()).toMatch(new RegExp(`^failed: .*${message}`))
    expect(constraintsOf(swarm.spec('web'))).toEqual(pinned.constraints)
  })

  it('keeps the backup history on the lost node until every user of the volume has moved', async () => {
    lose({ mounts: data, ...pinned })
    swarm.add('worker', { mounts: data, ...pinned, replicas: 0 })
    overrides.moveHistory = () => swarm.record('move history')
    swarm.on('restore data on node2', () => swarm.scale('worker', 1))
    await run()
    expect([swarm.locate('web'), swarm.events.includes('move history')]).toEqual(['node2', false])
  })

  it('replaces a folder that one service reads and another writes, and restarts a stopped service after a failure', async () => {
    lose({ mounts: files }, '/srv/app')
    swarm.add('reader', { mounts: [folder('/srv/app', true)], ...pinned, replicas: 0 })
    swarm.node2.paths.set('/srv/app', {})
    swarm.on('restore /srv/app on node2', fail)
    expect(await run({ acceptDataLoss: true })).toMatch(/^failed: The step failed/)
    expect(swarm.spec('web').Mode).toEqual({ Replicated: { Replicas: 1 } })
  })

  it('updates the stack file, and keeps backing up a volume that another service uses', async () => {
    lose({ mounts: data, ...pinned })
    swarm.add('other', { mounts: data, constraints: ['node.hostname==node3'] }, swarm.node3)
    const [followMove, prepareWrite] = [vi.fn(() => []), vi.fn(async () => async () => ({ warnings: [] }))]
    overrides = { followMove, stackFile: { ...swarm.context().tools.stackFile, prepareWrite } }
    await run()
    expect(followMove.mock.calls).toMatchObject([[{ isOldInUse: true }]])
    expect(prepareWrite.mock.calls).toMatchObject([[{}, { stackFile: true }, expect.anything()]])
  })

  it('only fills a read-only folder that the replacement already has', async () => {
    lose({ mounts: [folder('/srv/app', true)], ...pinned }, '/srv/app')
    swarm.node2.paths.set('/srv/app', {})
    await run()
    expect(swarm.events[0]).toBe('fill /srv/app on node2')
  })

  it('does not restore into a folder that is a share on the replacement', async () => {
    lose({ mounts: files, ...pinned }, '/srv/app')
    swarm.node2.paths.set('/srv/app', { fileSystem: 'nfs4' })
    expectRefused(await run(), 'without the data')
  })

  it('does not restore into a mount point whose disk is missing', async () => {
    lose({ mounts: files, ...pinned }, '/srv/app')
    swarm.node2.paths.set('/srv/app', { unmounted: { point: '/srv', type: 'ext4' } })
    expectRefused(await run(), 'cannot be restored on node2')
  })

  it('does not use a volume of the replacement that binds another folder', async () => {
    const Options = { type: 'none', o: 'bind', device: '/srv/app' }
    lose({
      mounts: [volume('data', { VolumeOptions: { DriverConfig: { Name: 'local', Options } } })],
      ...pinned,
    })
    swarm.node2.addVolume('data', { ...Options, device: '/srv/other' })
    expectRefused(await run(), 'cannot be restored on node2')
  })
})
