import { describe, expect, test } from 'vitest'
import { applyClusterChanges, emptySnapshot } from '#api/applyClusterChanges.ts'
import { change, connection, node, service } from '#testing/renderer/apiFixtures.ts'
import type { PaletteClusterState } from './entryTypes.ts'
import { findPaletteEntries } from './paletteEntries.ts'

const createState = (id: string, readOnly = false): PaletteClusterState => ({
  ...applyClusterChanges(emptySnapshot, [
    change({
      reset: true,
      services: [
        service({ id: `${id}1`, name: 'shop_api', stack: 'shop' }),
        service({ id: `${id}2`, name: 'api', canRollBack: true }),
      ],
      nodes: [node({ id: `${id}n`, hostname: 'node7' })],
    }),
  ]).shown,
  connection: connection({ id, name: id, readOnly }),
  problem: null,
})
const find = (
  query: string,
  states = [createState('prod'), createState('lab')],
  currentId: string | null = 'lab',
) =>
  findPaletteEntries(
    states,
    states.map((each) => each.connection),
    query,
    currentId,
  )
const labels = (query: string) => find(query).map((entry) => `${entry.label} @${entry.note}`)

describe('the palette', () => {
  test('finds services in all clusters, ranking the current cluster and exact names first', () => {
    expect(labels('api').slice(0, 4)).toEqual(['api @lab', 'shop_api @lab', 'api @prod', 'shop_api @prod'])
  })

  test('offers to set up a swarm, and to add nodes unless the cluster is read-only', () => {
    const effects = (query: string, readOnly = false) =>
      find(query, [createState('lab', readOnly)]).map((entry) => entry.effect)
    expect(effects('new swarm')[0]).toEqual({ kind: 'setUp' })
    expect(effects('add machines')).toEqual([{ kind: 'open', to: '/c/lab/nodes?add=choose' }])
    expect(effects('add machines', true)).toEqual([])
  })

  test('hides the entries that a token limited to certain stacks cannot use', () => {
    const scoped = [{ ...createState('lab'), connection: connection({ id: 'lab', stacks: ['shop'] }) }]
    expect(find('restart shop', scoped).map(({ label }) => label)).toEqual(['Restart shop_api…'])
    for (const query of ['drain node7', 'terminal node7', 'node7', 'new volume', 'free space'])
      expect([query, find(query, scoped)]).toEqual([query, []])
  })

  test('finds nodes, stacks and pages', () => {
    expect(labels('node7')).toEqual(['node7 @lab', 'node7 @prod'])
    expect(labels('shop')).toContain('shop @lab')
    expect(labels('services')).toContain('Services @lab')
  })

  test('treats a query such as "scale web" as an action followed by a name', () => {
    const [first] = find('sca shop')
    expect(first).toMatchObject({
      label: 'Scale shop_api…',
      effect: { kind: 'act', connectionId: 'lab', action: { kind: 'service.scale', replicas: 2, from: 2 } },
    })
    expect(labels('drain node')[0]).toBe('Drain node7… @lab')
  })

  test('offers to run a command, but not on a read-only connection', () => {
    const effects = (readOnly: boolean) =>
      find('run command shop', [createState('lab', readOnly)]).map(({ effect }) => effect)
    expect(effects(false)).toMatchObject([{ action: { kind: 'service.exec', service: 'shop_api' } }])
    expect(effects(true)).toEqual([])
  })

  test('offers logs on a read-only connection, with the exact name first', () => {
    const lab = [createState('lab', true)]
    expect(find('logs shop', lab).map(({ label }) => label)).toEqual(['Logs of shop', 'Logs of shop_api'])
    expect(find('logs node7', lab)[0]?.effect).toMatchObject({ to: expect.stringContaining('logs') })
  })

  test('offers node terminals, but not on a read-only connection', () => {
    const effects = (readOnly: boolean) =>
      find('terminal node7', [createState('lab', readOnly)]).map(({ effect }) => effect)
    expect(effects(false)).toEqual([
      { kind: 'terminal', connectionId: 'lab', target: { kind: 'node', id: 'labn' } },
    ])
    expect(effects(true)).toEqual([])
  })

  test('offers a rollback only if there is a previous version', () => {
    expect(labels('roll').filter((label) => label.startsWith('Roll'))).toEqual([
      'Roll back api… @lab',
      'Roll back api… @prod',
    ])
  })

  test('offers swarm-wide actions', () => {
    expect(find('rotate token').map((entry) => entry.label)).toEqual([
      'Rotate the worker token…',
      'Rotate the manager token…',
      'Rotate the worker token…',
      'Rotate the manager token…',
    ])
    expect(find('leave')[0]).toMatchObject({
      label: 'Leave the swarm…',
      effect: { connectionId: 'lab', action: { kind: 'swarm.leave', force: true } },
    })
  })

  test.each([
    ['free space', 'Free space…'],
    ['join tok', 'Join tokens…'],
    ['join command', 'Join tokens…'],
    ['add node', 'Add a node…'],
    ['rollback', 'Roll back api…'],
    ['rollback api', 'Roll back api…'],
    ['restrat api', 'Restart api…'],
    ['api restart', 'Restart api…'],
    ['delete shop_api', 'Remove shop_api…'],
    ['shp api', 'shop_api'],
    ['cpu of shop_api', 'Metrics of shop_api'],
    ['topolgy', 'Topology'],
  ])('handles synonyms, typos and word order: %s', (query, label) => {
    expect(find(query)[0]?.label).toBe(label)
  })

  test('shows the keyboard shortcut of each entry that has one', () => {
    expect(find('restart api')[0]?.keys).toEqual(['R'])
    expect(find('settings').find(({ label }) => label === 'Settings')?.keys).toEqual(['Ctrl', ','])
  })

  test('accepts a replica count', () => {
    expect(find('scale api to 5')[0]).toMatchObject({
      label: 'Scale api…',
      effect: { action: { kind: 'service.scale', service: 'api', replicas: 5, from: 2 } },
    })
  })

  test('offers no action on a read-only connection', () => {
    expect(
      find('restart api', [createState('lab', true)]).filter((entry) => entry.effect.kind === 'act'),
    ).toEqual([])
  })
})

describe('finds', () => {
  const busy: PaletteClusterState = {
    ...applyClusterChanges(emptySnapshot, [
      change({
        reset: true,
        services: [
          service({
            id: 's1',
            name: 'alertmanager',
            image: 'prom/am:1@sha256:1',
            labels: { 'traefik.enable': 'true' },
            ports: [{ published: 9093, target: 9093, protocol: 'tcp', mode: 'ingress' }],
          }),
          service({ id: 's2', name: 'nodes-exporter', image: 'postgres:16' }),
        ],
        nodes: [node({ id: 'n1', hostname: 'node1', address: '10.9.8.7' })],
      }),
    ]).shown,
    connection: connection({ id: 'lab', name: 'lab' }),
    problem: null,
  }
  const others = {
    secrets: ['db-password'],
    configs: ['db.conf'],
    volumes: ['pgdata'],
    rules: [{ id: 'r1', name: 'Nightly report' }],
  }
  const first = (query: string) => {
    const [entry] = findPaletteEntries([busy], [busy.connection], query, 'lab', others)
    return `${entry?.group}: ${entry?.label} @${entry?.note}`
  }
  test.each([
    ['alerts', 'Pages: Alerts @Automation · lab'],
    ['nightly', 'Automation rules: Nightly report @lab'],
    ['alertm', 'Services: alertmanager @lab'],
    ['nodes', 'Pages: Nodes @lab'],
    ['postgres', 'Services: nodes-exporter @image postgres:16 · lab'],
    ['9093', 'Services: alertmanager @port 9093 · lab'],
    ['traefik.enable', 'Services: alertmanager @label traefik.enable=true · lab'],
    ['10.9.8.7', 'Nodes: node1 @address 10.9.8.7 · lab'],
    ['db-pass', 'Secrets: db-password @lab'],
    ['db.conf', 'Configs: db.conf @lab'],
    ['pgdata', 'Volumes: pgdata @lab'],
    ['storage', 'Pages: Storage @lab'],
  ])('%s', (query, found) => expect(first(query)).toBe(found))
})

test('an empty query lists only pages, clusters and commands', () => {
  const groups = new Set(find('').map((entry) => entry.group))
  expect([...groups]).toEqual(['Pages', 'Clusters', 'Swarmdeck'])
})

test.each(['Add a node', 'Join tokens', 'Swarm ports', 'Network test', 'Update nodes', 'Terminal'])(
  'offers %s on a server, but not on Docker Desktop',
  (query) => {
    const isOffered = (hostname: string) => {
      const local = connection({ id: 'lab', endpoint: { kind: 'local', socket: '/var/run/docker.sock' } })
      const state = { ...createState('lab'), connection: local, nodes: [node({ hostname })] }
      return find(query, [state]).some(({ label }) => label.startsWith(query))
    }
    expect([isOffered('server1'), isOffered('docker-desktop')]).toEqual([true, false])
  },
)
