// Checks that the palette finds every route and action kind. `e2e/specs/palette.spec.ts` checks the tabs, panels
// and buttons, because only the pages know them.
import { expect, test } from 'vitest'
import { action, type ActionKind, offers } from '#shared/actions/index.ts'
import { databaseLabel } from '#shared/databases/databaseStateLabels.ts'
import { change, connection, node, service, task } from '#testing/renderer/apiFixtures.ts'
import { applyClusterChanges, emptySnapshot } from '#api/applyClusterChanges.ts'
import { clusterPages, matchClusterPage } from '#api/clusterPages.ts'
import { clusterRoutes } from '../../routes.tsx'
import type { PaletteClusterState } from './entryTypes.ts'
import { findPaletteEntries } from './paletteEntries.ts'
import { sampleNetwork } from '#testing/shared/samples.ts'
import { STOPPED_CONSTRAINT } from '#shared/model/swarm/stoppedService.ts'

const database = databaseLabel({
  engine: 'postgres',
  app: 'blog',
  prefix: 'DB',
  passwordAs: 'file',
  others: [],
})
const state: PaletteClusterState = {
  ...applyClusterChanges(emptySnapshot, [
    change({
      reset: true,
      services: [
        service({ id: 's1', name: 'shop_api', stack: 'shop', canRollBack: true }),
        service({ id: 's2', name: 'blog', labels: { 'swarmdeck.app': '{}' } }),
        service({
          id: 's3',
          name: 'blog-db',
          labels: database,
          data: { written: ['pgdata'], localVolumes: ['pgdata'], hostPaths: [] },
        }),
        service({
          id: 's4',
          name: 'ops_notifications-worker',
          stack: 'ops',
          mode: { kind: 'global' },
          constraints: [STOPPED_CONSTRAINT],
        }),
      ],
      nodes: [node({ id: 'n1', hostname: 'node1' }), node({ id: 'n2', hostname: 'node2', role: 'worker' })],
      tasks: [task({ id: 't1', serviceId: 's1', name: 'shop_api.1', nodeId: 'n1' })],
      networks: [sampleNetwork({ name: 'frontend' })],
    }),
  ]).shown,
  connection: connection({ id: 'lab', name: 'lab' }),
  problem: null,
}
const names = { secrets: ['stripe'], configs: ['nginx.conf'], volumes: ['pgdata'] }
const find = (query: string) => findPaletteEntries([state], [state.connection], query, 'lab', names)

test('the table of pages has every route', () => {
  const routes = clusterRoutes.flatMap(({ path }) => (path === undefined || path === '*' ? [] : path))
  expect(clusterPages.map(({ path }) => path).toSorted()).toEqual(routes.toSorted())
})

test.each(['users', 'api token'])('“%s” finds People and tokens only in the browser', (query) => {
  const [first] = findPaletteEntries([state], [state.connection], query, 'lab', names, false)
  expect(first?.label).toBe('People and tokens')
  expect(find(query).map(({ label }) => label)).not.toContain('People and tokens')
})

test('finds every page', () => {
  const objects = [
    'node1',
    'shop_api',
    'shop_api.1',
    'shop',
    'blog',
    'pgdata',
    'stripe',
    'nginx.conf',
    'frontend',
  ]
  const found = [...clusterPages.map(({ title }) => title), ...objects, 'edit shop']
    .flatMap(find)
    .map(({ effect }) => effect.kind === 'open' && matchClusterPage(effect.to)?.page.path)
  expect(clusterPages.map(({ path }) => path).filter((path) => !found.includes(path))).toEqual([
    // Needs a revision, which the user picks in the stack's history.
    'stacks/:stack/history/:revision',
    // Needs a selection of services.
    'logs',
  ])
})

/** For each action kind without `offers`: a query, and the entry that leads to the action. */
const entriesByKind: Partial<Record<ActionKind, readonly [query: string, label: string]>> = {
  'alwaysOn.authorize': ['overview', 'Overview'],
  'alwaysOn.move': ['move rules', 'Always-on host'],
  'alwaysOn.unmark': ['automation', 'Automation'],
  'app.addCertificate': ['wildcard', 'Your own certificates'],
  'app.beside': ['canary', 'Versions of blog'],
  'app.deploy': ['deploy blog', 'Deploy a commit of blog…'],
  'app.preview': ['preview blog', 'Preview a branch of blog…'],
  'app.previews': ['previews blog', 'Previews of blog'],
  'app.proxy': ['traefik', 'App infrastructure'],
  'app.registry': ['registry', 'Set up a registry…'],
  'app.remove': ['remove blog', 'Remove the app blog…'],
  'app.removeCertificate': ['remove certificate', 'Your own certificates'],
  'app.settings': ['blog variables', 'App settings of blog'],
  'app.settle': ['canary', 'Versions of blog'],
  'app.share': ['traffic', 'Versions of blog'],
  'app.switch': ['switch version', 'Versions of blog'],
  'backup.create': ['back up pgdata', 'Back up pgdata…'],
  'backup.remove': ['delete backup', 'Backups'],
  'backup.restore': ['restore', 'Backups'],
  'backup.test': ['test backup', 'Backups'],
  'backup.testDefinition': ['verify backup', 'Backups'],
  'cluster.allowAddress': ['join command', 'Join tokens…'],
  'cluster.installSshKey': ['ssh key', 'Exposure'],
  'cluster.rebalance': ['rebalance', 'Rebalance…'],
  'cluster.rebuild': ['rebuild', 'Restore a cluster…'],
  'cluster.restrictPorts': ['firewall', 'Restrict swarm ports…'],
  'cluster.revokeAddress': ['allowed addresses', 'Swarm ports'],
  'cluster.testOverlay': ['test overlay', 'Network test'],
  'cluster.unrestrictPorts': ['unrestrict', 'Swarm ports'],
  'config.create': ['create config', 'New config…'],
  'config.labels': ['nginx.conf labels', 'Labels of nginx.conf'],
  'config.remove': ['delete nginx.conf', 'Remove nginx.conf…'],
  'config.rotate': ['edit nginx.conf', 'Rotate nginx.conf…'],
  'database.add': ['add database', 'Add a database to blog…'],
  'database.attach': ['attach database', 'Databases of blog'],
  'database.detach': ['detach database', 'Databases of blog'],
  'database.prune': ['blog-db database', 'Database of blog-db'],
  'database.raise': ['upgrade database', 'Database of blog-db'],
  'database.remove': ['blog-db database', 'Database of blog-db'],
  'database.switch': ['blog-db database', 'Database of blog-db'],
  'image.prune': ['prune', 'Free space…'],
  'image.pull': ['pull', 'Pull an image…'],
  'image.remove': ['remove image', 'Images'],
  'network.create': ['create network', 'New network…'],
  'network.remove': ['remove frontend', 'Remove frontend…'],
  'node.labels': ['label node1', 'Labels of node1'],
  'node.openPort': ['open port', 'Network test'],
  'secret.create': ['create secret', 'New secret…'],
  'secret.labels': ['stripe labels', 'Labels of stripe'],
  'secret.remove': ['delete stripe', 'Remove stripe…'],
  'secret.rotate': ['rotate stripe', 'Rotate stripe…'],
  'service.create': ['create service', 'New service'],
  'service.edit': ['edit shop_api', 'Edit shop_api'],
  'stack.deploy': ['deploy stack', 'New stack'],
  'stack.deployNewest': ['redeploy shop', 'Redeploy shop'],
  'stack.duplicate': ['duplicate shop', 'Duplicate shop…'],
  'stack.remove': ['remove shop', 'Remove shop…'],
  'stack.restore': ['rollback shop', 'History of shop'],
  'swarm.addMachines': ['add server', 'Add a node…'],
  'swarm.shareHistory': ['shared stack history', 'Shared stack history'],
  'swarm.autolock': ['autolock', 'Autolock'],
  'swarm.backup': ['raft backup', 'Back up Raft state…'],
  'stack.build': ['build shop', 'Redeploy shop'],
  'swarm.forceNew': ['force new cluster', 'Recovery'],
  'swarm.init': ['swarm init', 'Set up a new swarm'],
  'swarm.restore': ['raft restore', 'Restore Raft state…'],
  'swarm.settings': ['swarm settings', 'Change swarm settings…'],
  'swarm.startEngine': ['start docker', 'Recovery'],
  'task.replace': ['replace shop_api.1', 'Replace shop_api.1…'],
  'volume.create': ['create volume', 'New volume'],
  'volume.migrate': ['migrate pgdata', 'Migrate pgdata…'],
  'volume.mount': ['mount pgdata', 'Mount pgdata…'],
  'volume.relocate': ['relocate pgdata', 'Location of pgdata'],
  'volume.remove': ['delete pgdata', 'Remove pgdata…'],
  'volume.unmount': ['unmount pgdata', 'Mounts of pgdata'],
}

const kindsOutsidePalette: readonly ActionKind[] = [
  // These need a host without a working swarm. Every URL of such a host shows the page that offers them.
  'compose.up',
  'compose.down',
  'compose.restore',
  'swarm.join',
  'swarm.unlock',
  // A notice on the Cluster page offers this while a restored manager has an old address.
  'swarm.renewAddress',
  // Only the REST API offers this.
  'image.build',
  // A suggestion or a problem offers a pin, and its undo removes it.
  'service.pin',
  'service.unpin',
  // Swarmdeck runs this when a domain's DNS record becomes correct.
  'service.requestCertificate',
  // Only the undo of `swarm.addMachines`.
  'swarm.removeMachines',
]

test('finds every action kind', () => {
  const offered = offers
    .flatMap(({ label }) => find(label))
    .flatMap(({ effect }) => (effect.kind === 'act' ? effect.action.kind : []))
  const covered = new Set([...offered, ...Object.keys(entriesByKind), ...kindsOutsidePalette])
  expect(action.options.map(({ shape }) => shape.kind.value).filter((kind) => !covered.has(kind))).toEqual([])
})

test.each(Object.entries(entriesByKind))('leads to %s', (_, [query, label]) => {
  expect(find(query).map((entry) => entry.label)).toContain(label)
})

test.each([
  ['exposure', 'Exposure'],
  ['security', 'Exposure'],
  ['notification', 'Notification channels'],
  ['Slack', 'Notification channels'],
  ['discord', 'Notification channels'],
  ['quiet hours', 'Notification channels'],
  ['rename', 'Edit this connection…'],
  ['rename cluster', 'Edit this connection…'],
  ['read-only', 'Edit this connection…'],
  ['backup', 'Backups'],
  ['backups', 'Backups'],
  ['nightly backup', 'Set up backups…'],
  ['back up all', 'Back up all…'],
  ['nfs', 'Shares'],
  ['volumes', 'Storage'],
  ['servers', 'Nodes'],
  ['containers', 'Services'],
  ['dashboard', 'Overview'],
  ['audit', 'Activity'],
  ['cron', 'Automation'],
  ['autoscale', 'Automation'],
  ['templates', 'Deploy'],
  ['compose', 'New stack'],
  ['docker-compose', 'New stack'],
  ['disk full', 'Free space…'],
  ['uptime', 'Sites'],
  ['domain', 'Sites'],
  ['docker hub', 'Registries'],
  ['autostart', 'Start at login'],
  ['dark mode', 'Color scheme: dark'],
  ['shortcuts', 'Keyboard shortcuts'],
  ['help', 'Manual'],
  ['settings', 'Settings'],
  ['mute', 'Mute all problems…'],
  ['reboot', 'Update nodes…'],
  ['update nodes', 'Update nodes…'],
  ['lost quorum', 'Recovery'],
  ['shop_api logs', 'Logs of shop_api'],
  ['shop logs', 'Logs of shop'],
  ['shop_api environment', 'Environment of shop_api'],
  ['shop_api env', 'Environment of shop_api'],
  ['shop_api health check', 'Health check of shop_api'],
  ['inspect shop_api', 'Spec of shop_api'],
  ['shop_api.1 files', 'Files of shop_api.1'],
  ['ssh node1', 'Terminal on node1'],
  ['shell shop_api', 'Terminal in shop_api.1'],
  ['debug shop_api', 'Debug shell in shop_api.1'],
  ['blog domain', 'Address of blog'],
  ['exposrue', 'Exposure'],
])('ranks first for "%s": %s', (query, label) => {
  expect(find(query)[0]?.label).toBe(label)
})

test('offers everyday backups before the Raft backup, which stops Docker', () => {
  const labels = find('backup').map(({ label }) => label)
  expect(labels.filter((label) => /^(Set up backups|Back up (all|Raft))/.test(label))).toEqual([
    'Set up backups…',
    'Back up all…',
    'Back up Raft state…',
  ])
})

test('guesses at typos only if nothing else matches', () => {
  expect(find('slack').map(({ label }) => label)).toEqual(['Notification channels'])
})

test('scrolls to a setting, and presses a menu item through its menu', () => {
  expect(find('shop_api environment')[0]?.effect).toEqual({
    kind: 'open',
    to: '/c/lab/services/shop_api/settings',
    heading: 'Environment',
  })
  expect(find('back up shop')[0]?.effect).toMatchObject({ buttons: ['More actions for shop', 'Back up…'] })
})
