import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { cluster, failedLink } from '#testing/alerts/alertsFixture.ts'
import { sampleNetwork } from '#testing/shared/samples.ts'
import { sampleManager, sampleNode, sampleService, sampleTask } from '#testing/state/samples.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { MetricsSnapshot } from '../metrics/index.ts'
import { buildMessage, splitTitle } from './alertMessage.ts'
import type { AlertDetails } from './alertStore.ts'
import { findOldPasswords } from '../secrets/oldPasswords.ts'
import { defaultAlertRules } from './defaultRules.ts'
import { evaluateRules } from './evaluateRules.ts'
import { stub } from '#testing/stub.ts'

function format(details: AlertDetails) {
  const since = new Date().toISOString()
  const alert = {
    ...details,
    id: 1,
    connectionId: 'a',
    ruleId: '',
    key: '',
    since,
    endedAt: null,
    mutedUntil: null,
  }
  return buildMessage('firing', [{ alert }], { cluster: { id: 'a', name: 'Production' }, page: '' })
}

it.each([
  ['nas is not responding (ECONNREFUSED)', 'nas is not responding.'],
  ['Docker failed: rpc error: code = Unknown desc = no leader', 'Docker failed: no leader.'],
  [
    'It is paused: the image a:1 cannot be pulled: no such tag',
    'It is paused. The image a:1 cannot be pulled: no such tag.',
  ],
  ['its disk is full. Last good backup: 2 days ago.', 'Its disk is full. Last good backup: 2 days ago.'],
])('turns the cause “%s” into sentences, but not for scripts', (because, body) => {
  const message = format({
    ruleName: '',
    severity: 'critical',
    text: 'Backup failed',
    because,
    remedy: null,
    link: null,
  })
  expect(splitTitle(message)).toEqual({ title: 'Production: backup failed', body })
  expect(message.alerts).toMatchObject([{ text: 'Backup failed', because }])
  expect(Object.keys(message)).toEqual(['cluster', 'state', 'text', 'url', 'alerts', 'total'])
})

/** A cluster with one problem for each rule. */
function createBrokenCluster() {
  const service = (name: string, plain: string, changes: Partial<Service>) =>
    sampleService({ name, desired: 3, running: 3, reason: { plain, engine: null }, ...changes })
  const share = { nodeId: 'node1', volumes: ['photos'], readOnly: false, problem: null, totalBytes: 2 ** 40 }
  const site = {
    url: 'https://shop.test',
    serviceId: 'web',
    service: 'web',
    proxyId: null,
    hint: '',
    record: null,
  }
  const pressures = [
    ['memoryFull', 'node1', 97],
    ['memoryNearLimit', 'web', 96],
    ['outOfMemory', 'web', 2],
    ['throttled', 'web', 40],
    ['certificateEnds', 'node2', 9],
    ['clockApart', 'node2', 40],
    ['noMesh', 'node2', 0],
  ] as const
  const objects = {
    nodes: [
      { ...sampleManager('node1'), engineVersion: '28.2.2' },
      sampleNode({ id: 'node2', engineVersion: '28.5.2' }),
      sampleNode({ id: 'node3', state: 'down', message: 'heartbeat failure' }),
    ],
    networks: [sampleNetwork({ id: 'net', driver: 'overlay', encrypted: true })],
    tasks: ['node1', 'node2'].map((id) => sampleTask({ id, nodeId: id })),
    services: [
      sampleService({
        name: 'web',
        cpuLimit: 1e9,
        data: { written: [], hostPaths: [], localVolumes: [], readOnlyPaths: ['/mnt/nas'] },
        networks: ['net'],
        ports: [stub({ mode: 'ingress', target: 80 })],
      }),
      service('api', 'The image cannot be pulled: api:2', { running: 0 }),
      service('queue', 'Crash looping: 12 restarts in 4 min, exit 1', { health: 'crashLooping' }),
      service('search', 'Port 9200 is already in use on node2', { running: 2 }),
      service('blog', 'The update is paused: exits with code 1 right after start', { health: 'paused' }),
      sampleService({
        name: 'notes',
        mode: { kind: 'replicated', replicas: 1 },
        withoutData: [{ task: 't', node: 'node3', runsOn: 'node1', empty: true, sources: ['notes'] }],
      }),
    ],
  }
  const checks: Partial<ClusterState> = {
    pressures: pressures.map(([kind, id, amount]) => ({ kind, id, amount, left: 30 * 2 ** 20 })),
    shares: [
      { ...share, server: 'nas', address: 'nas:/a', freeBytes: null, problem: 'port 2049 is not responding' },
      { ...share, server: 'nas2', address: 'nas2:/photos', freeBytes: 2 ** 30 },
    ],
    dataFacts: {
      moves: [],
      hostPaths: new Map([
        [
          'node2',
          new Map([
            [
              '/mnt/nas',
              {
                kind: 'folder',
                realPath: '/mnt/nas',
                fileSystem: 'ext4',
                unmounted: { point: '/mnt/nas', type: 'nfs' },
              },
            ],
          ]),
        ],
      ]),
    },
    oldPasswords: findOldPasswords([
      stub({
        id: 'old',
        name: 'db_password',
        labels: {},
        users: [stub({ serviceId: 'web', service: 'web' })],
      }),
      stub({
        id: 'new',
        labels: { 'swarmdeck.password': '{"current":"db_password_v2","old":["old"]}' },
        users: [],
      }),
    ]),
    splitShares: [
      {
        volume: 'photos',
        serviceId: 'web',
        expected: 'nas2:/photos',
        copies: [{ nodeId: share.nodeId, location: 'nas:/a' }],
      },
    ],
    sites: [
      stub({ ...site, state: 'down', cause: 'service', text: 'Responds with 502' }),
      stub({
        ...site,
        state: 'up',
        text: 'Certificate expires on 2026-02-07',
        certificate: stub({ expiresSoon: true }),
      }),
    ],
    brokenRoutes: [
      stub({
        from: 'node1',
        to: 'node2',
        label: '4789/udp',
        reason: 'ufw on node2 blocks it.',
        rule: '',
        remedies: [],
      }),
    ],
  }
  const at = new Date().toISOString()
  const usage = { at, nodeId: 'node1', cpuPercent: 96 }
  return {
    ...cluster('a', 'Production', objects, checks),
    metrics: stub<MetricsSnapshot>({
      at,
      nodes: [stub({ ...usage, diskUsed: 35 * 2 ** 30, diskTotal: 40 * 2 ** 30 })],
      tasks: [stub({ ...usage, serviceId: 'web', memoryUsed: 96, memoryLimit: 100, throttledPercent: 40 })],
    }),
  }
}

it('has a readable message for each default rule about a cluster’s state', async () => {
  const rules = defaultAlertRules
    .filter(({ when }) => when.kind !== 'failed' && when.kind !== 'self')
    .map((rule) => ({ ...rule, on: true }))
  const outages = [
    { link: failedLink('ssh.unreachable', 'There is no route to 192.0.2.1:22.') },
    {
      problem: new AppError(
        'swarm.locked',
        'The swarm on node1 is locked because Docker restarted.',
      ).toData(),
    },
    { problem: new AppError('swarm.noQuorum', '').toData() },
  ].map((changes) => cluster('a', 'Production', {}, changes))
  const failing = [...outages, createBrokenCluster()].flatMap(
    (each) => evaluateRules(rules, each, Date.now()).failing,
  )
  expect(new Set(failing.map(({ rule }) => rule.id))).toEqual(new Set(rules.map(({ id }) => id)))
  const messages = failing.map(({ rule, details }) => `# ${rule.name}\n${format(details).text}\n`)
  await expect(messages.join('\n')).toMatchFileSnapshot('__snapshots__/defaultMessages.txt')
})
