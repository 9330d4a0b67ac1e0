// One row for each kind of action, which says how it is tested. A new kind does not compile until it is listed.
import type { ActionInput, ActionKind } from '#shared/actions/index.ts'
import { IMAGE as image } from '../access/markedApp.ts'
import type { ActionSamples } from '../access/actionSamples.ts'

/** `servers` is in actions.lab.ts, and the others are in actions.slow.test.ts. */
export type Scenario =
  | 'services'
  | 'stacks'
  | 'volumes'
  | 'backups'
  | 'lost nodes'
  | 'nodes'
  | 'apps'
  | 'databases'
  | 'servers'

type Exception =
  | 'changesNoServiceVolumeOrNode'
  | 'addsOnlyAKeyOrFirewallRule'
  | 'hasNoSwarmBeforeOrAfter'
  | 'needsAComposeProjectOnANode'
  | 'leavesLostManagersToRecover'
  | 'checkedInChoresSpec'
  | 'checkedInGettingStartedSpec'
  | 'needsPackageUpdatesOrANewAddress'

interface ActionTest<Kind> {
  /** The scenario that runs the action and then calls `expectSettled`, or why none does. */
  readonly settled: Scenario | Exception
  /**
   * True if the action can delete or replace files, rows, backups or the images of revisions. It then needs a spec on
   * the lived-in swarm, or its own test and a reason. A restart does not count, because the preflight protects the data.
   */
  readonly deletesData: boolean | { readonly reason: string; readonly test: string }
  /** The input with which `secretLeaks.integration.test.ts` previews the action. */
  readonly input: (samples: ActionSamples) => Omit<Extract<ActionInput, { kind: Kind }>, 'kind'>
}

const app = 'forged'
const database = 'db'
const volume = 'shop_one'
const secret = 'shop_key'
const config = 'shop_page'
const data = { from: 'version', name: secret } as const
const backup = { destination: 'disk', copy: '../folder/.env', name: 'a' }

export const ACTION_TESTS: { readonly [Kind in ActionKind]: ActionTest<Kind> } = {
  'alwaysOn.authorize': {
    settled: 'addsOnlyAKeyOrFirewallRule',
    deletesData: false,
    input: ({ node }) => ({ node }),
  },
  'alwaysOn.move': { settled: 'changesNoServiceVolumeOrNode', deletesData: false, input: () => ({}) },
  'alwaysOn.unmark': { settled: 'changesNoServiceVolumeOrNode', deletesData: false, input: () => ({}) },
  'app.addCertificate': { settled: 'apps', deletesData: false, input: () => ({ certificate: 'a' }) },
  'app.beside': { settled: 'apps', deletesData: false, input: () => ({ app, image }) },
  'app.deploy': {
    settled: 'apps',
    deletesData: false,
    input: ({ context, repository }) => ({
      app,
      source: { url: repository },
      context,
      commit: 'a'.repeat(12),
      type: 'dockerfile',
      dockerfile: 'FROM scratch',
      port: 80,
    }),
  },
  'app.preview': { settled: 'apps', deletesData: false, input: () => ({ app, branch: 'fix/rounding' }) },
  'app.previews': { settled: 'apps', deletesData: false, input: () => ({ app }) },
  'app.proxy': {
    settled: 'apps',
    deletesData: false,
    input: () => ({ node: 'demo-node1', email: 'ada@shop.example' }),
  },
  'app.registry': { settled: 'apps', deletesData: false, input: () => ({ node: 'demo-node1' }) },
  'app.remove': { settled: 'apps', deletesData: true, input: () => ({ app }) },
  'app.removeCertificate': { settled: 'apps', deletesData: false, input: () => ({ secret }) },
  'app.settings': { settled: 'apps', deletesData: true, input: () => ({ app, buildSecrets: { NPM: '' } }) },
  'app.settle': { settled: 'apps', deletesData: false, input: () => ({ app, keep: 'present' }) },
  'app.share': { settled: 'apps', deletesData: false, input: () => ({ app, percent: 10 }) },
  'app.switch': { settled: 'apps', deletesData: false, input: () => ({ app, image }) },
  'backup.create': {
    settled: 'backups',
    deletesData: true,
    input: () => ({ sources: [], destination: 'disk' }),
  },
  'backup.remove': {
    settled: 'changesNoServiceVolumeOrNode',
    deletesData: true,
    input: () => ({ copies: [backup] }),
  },
  'backup.restore': {
    settled: 'backups',
    deletesData: true,
    input: () => ({ ...backup, into: { kind: 'inPlace' } }),
  },
  'backup.test': { settled: 'backups', deletesData: false, input: () => ({ ...backup }) },
  'backup.testDefinition': {
    settled: 'changesNoServiceVolumeOrNode',
    deletesData: false,
    input: () => ({ ...backup, path: backup.copy }),
  },
  'cluster.allowAddress': { settled: 'servers', deletesData: false, input: () => ({ address: '192.0.2.7' }) },
  'cluster.installSshKey': {
    settled: 'addsOnlyAKeyOrFirewallRule',
    deletesData: false,
    input: ({ node }) => ({ nodes: [node], keyFile: '~/.ssh/key' }),
  },
  'cluster.rebalance': {
    settled: 'nodes',
    deletesData: false,
    input: ({ service }) => ({ services: [service] }),
  },
  'cluster.rebuild': {
    settled: 'lost nodes',
    deletesData: true,
    input: ({ node }) => ({ scope: { kind: 'node', node } }),
  },
  'cluster.restrictPorts': { settled: 'servers', deletesData: false, input: () => ({}) },
  'cluster.revokeAddress': {
    settled: 'servers',
    deletesData: false,
    input: () => ({ address: '192.0.2.7' }),
  },
  'cluster.testOverlay': { settled: 'servers', deletesData: false, input: () => ({}) },
  'cluster.unrestrictPorts': { settled: 'servers', deletesData: false, input: () => ({}) },
  'compose.down': {
    settled: 'hasNoSwarmBeforeOrAfter',
    deletesData: { reason: 'needs Docker Compose', test: 'e2e/lab/composeProjects/listProjects.lab.ts' },
    input: ({ stack, held }) => ({ project: stack, held }),
  },
  'compose.restore': {
    settled: 'needsAComposeProjectOnANode',
    deletesData: false,
    input: ({ stack, node }) => ({
      project: stack,
      stack,
      node,
      folder: '/opt',
      files: [],
      envFiles: [],
      services: [],
      paths: [],
      variables: [],
    }),
  },
  'compose.up': {
    settled: 'hasNoSwarmBeforeOrAfter',
    deletesData: false,
    input: ({ stack, held }) => ({ project: stack, held }),
  },
  'config.create': {
    settled: 'changesNoServiceVolumeOrNode',
    deletesData: false,
    input: () => ({ name: 'copy', data }),
  },
  'config.labels': {
    settled: 'changesNoServiceVolumeOrNode',
    deletesData: false,
    input: () => ({ config, labels: { a: 'b' } }),
  },
  'config.remove': {
    settled: 'changesNoServiceVolumeOrNode',
    deletesData: true,
    input: () => ({ configs: [config] }),
  },
  'config.rotate': {
    settled: 'stacks',
    deletesData: false,
    input: () => ({ config, data: { from: 'generated' } }),
  },
  'database.add': { settled: 'databases', deletesData: false, input: () => ({ app, engine: 'redis' }) },
  'database.attach': { settled: 'databases', deletesData: false, input: () => ({ service: database, app }) },
  'database.detach': { settled: 'databases', deletesData: false, input: () => ({ service: database }) },
  'database.prune': { settled: 'databases', deletesData: true, input: () => ({ service: database, volume }) },
  'database.raise': {
    settled: 'databases',
    deletesData: true,
    input: () => ({ service: database, image: 'postgres:19' }),
  },
  'database.remove': { settled: 'databases', deletesData: true, input: () => ({ service: database }) },
  'database.switch': {
    settled: 'databases',
    deletesData: true,
    input: () => ({ service: database, volume }),
  },
  'image.build': {
    settled: 'changesNoServiceVolumeOrNode',
    deletesData: false,
    input: ({ context }) => ({ context, image }),
  },
  'image.prune': {
    settled: 'changesNoServiceVolumeOrNode',
    deletesData: true,
    input: ({ node }) => ({ nodes: [node] }),
  },
  'image.pull': {
    settled: 'changesNoServiceVolumeOrNode',
    deletesData: false,
    input: ({ node }) => ({ image, nodes: [node] }),
  },
  'image.remove': {
    settled: 'changesNoServiceVolumeOrNode',
    deletesData: true,
    input: () => ({ images: [{ id: `sha256:${'a'.repeat(64)}`, name: image }] }),
  },
  'network.create': {
    settled: 'changesNoServiceVolumeOrNode',
    deletesData: false,
    input: () => ({ name: 'new' }),
  },
  'network.remove': {
    settled: 'changesNoServiceVolumeOrNode',
    deletesData: false,
    input: ({ stack }) => ({ network: `${stack}_default` }),
  },
  'node.availability': {
    settled: 'nodes',
    deletesData: false,
    input: ({ node }) => ({ node, availability: 'pause' }),
  },
  'node.drain': { settled: 'nodes', deletesData: true, input: ({ node }) => ({ node }) },
  'node.labels': {
    settled: 'nodes',
    deletesData: false,
    input: ({ node }) => ({ node, labels: { a: 'b' } }),
  },
  'node.openPort': {
    settled: 'addsOnlyAKeyOrFirewallRule',
    deletesData: false,
    input: ({ node }) => ({ node, port: '7946/tcp' }),
  },
  'node.remove': { settled: 'nodes', deletesData: true, input: ({ node }) => ({ node }) },
  'node.role': { settled: 'nodes', deletesData: false, input: ({ node }) => ({ node, role: 'manager' }) },
  'node.update': {
    settled: 'needsPackageUpdatesOrANewAddress',
    deletesData: false,
    input: ({ node }) => ({ nodes: [node] }),
  },
  'secret.create': {
    settled: 'changesNoServiceVolumeOrNode',
    deletesData: false,
    input: () => ({ name: 'copy', data }),
  },
  'secret.labels': {
    settled: 'changesNoServiceVolumeOrNode',
    deletesData: false,
    input: () => ({ secret, labels: { a: 'b' } }),
  },
  'secret.remove': {
    settled: 'changesNoServiceVolumeOrNode',
    deletesData: true,
    input: () => ({ secrets: ['spare'] }),
  },
  'secret.rotate': {
    settled: 'services',
    deletesData: false,
    input: () => ({ secret, data: { from: 'generated' } }),
  },
  'service.create': {
    settled: 'services',
    deletesData: false,
    input: () => ({
      draft: {
        name: 'new',
        image,
        mode: { kind: 'global' },
        mounts: [{ type: 'volume', source: volume, target: '/a' }],
      },
    }),
  },
  'service.edit': {
    settled: 'services',
    deletesData: false,
    input: ({ service }) => ({
      service,
      changes: [
        { field: 'mounts', to: null },
        { field: 'env', name: 'A', to: '${NAS}' },
      ],
      stackFile: true,
    }),
  },
  'service.exec': {
    settled: 'changesNoServiceVolumeOrNode',
    deletesData: false,
    input: ({ service }) => ({ service, command: 'env' }),
  },
  'service.image': {
    settled: 'services',
    deletesData: false,
    input: ({ service }) => ({ service, image: `${image}.1`, stackFile: true }),
  },
  'service.move': {
    settled: 'volumes',
    deletesData: true,
    input: ({ service, node }) => ({ service, node, stackFile: true }),
  },
  'service.pin': {
    settled: 'services',
    deletesData: false,
    input: ({ service, node }) => ({ pins: [{ service, node }] }),
  },
  'service.remove': { settled: 'services', deletesData: true, input: ({ service }) => ({ service }) },
  'service.requestCertificate': {
    settled: 'services',
    deletesData: false,
    input: ({ service }) => ({ service }),
  },
  'service.restart': { settled: 'services', deletesData: false, input: ({ service }) => ({ service }) },
  'service.rollback': { settled: 'services', deletesData: true, input: ({ service }) => ({ service }) },
  'service.scale': {
    settled: 'services',
    deletesData: false,
    input: ({ service }) => ({ service, replicas: 2, stackFile: true }),
  },
  'service.unpin': {
    settled: 'services',
    deletesData: false,
    input: ({ service, node }) => ({ pins: [{ service, node }] }),
  },
  'stack.adopt': {
    settled: 'changesNoServiceVolumeOrNode',
    deletesData: false,
    input: ({ stack }) => ({ stack }),
  },
  'stack.build': {
    settled: 'changesNoServiceVolumeOrNode',
    deletesData: false,
    input: ({ stack, plan }) => ({ stack, plan }),
  },
  'stack.deploy': { settled: 'stacks', deletesData: false, input: ({ stack, plan }) => ({ stack, plan }) },
  'stack.deployNewest': { settled: 'stacks', deletesData: false, input: ({ stack }) => ({ stack }) },
  'stack.duplicate': {
    settled: 'checkedInChoresSpec',
    deletesData: false,
    input: ({ stack }) => ({ stack, name: 'copy' }),
  },
  'stack.remove': { settled: 'stacks', deletesData: true, input: ({ stack }) => ({ stack }) },
  'stack.restore': {
    settled: 'stacks',
    deletesData: false,
    input: ({ stack, revision }) => ({ stack, revision }),
  },
  'stack.start': { settled: 'stacks', deletesData: false, input: ({ stack }) => ({ stack }) },
  'stack.stop': { settled: 'stacks', deletesData: false, input: ({ stack }) => ({ stack }) },
  'swarm.addMachines': {
    settled: 'checkedInGettingStartedSpec',
    deletesData: false,
    input: ({ setup }) => ({ setup }),
  },
  'swarm.autolock': { settled: 'servers', deletesData: false, input: () => ({ on: false }) },
  'swarm.backup': { settled: 'servers', deletesData: false, input: ({ node }) => ({ node }) },
  'swarm.forceNew': {
    settled: 'leavesLostManagersToRecover',
    deletesData: { reason: 'ends the swarm', test: 'e2e/lab/cluster/recovery.lab.ts' },
    input: () => ({}),
  },
  'swarm.init': {
    settled: 'hasNoSwarmBeforeOrAfter',
    deletesData: false,
    input: () => ({ advertiseAddr: '127.0.0.1' }),
  },
  'swarm.join': {
    settled: 'hasNoSwarmBeforeOrAfter',
    deletesData: false,
    input: ({ port }) => ({
      remoteAddrs: [`127.0.0.1:${port}`],
      joinToken: `SWMTKN-1-${'a'.repeat(50)}-${'a'.repeat(25)}`,
    }),
  },
  'swarm.leave': {
    settled: 'hasNoSwarmBeforeOrAfter',
    deletesData: { reason: 'ends the swarm', test: 'e2e/lab/operations/swarmActions.lab.ts' },
    input: () => ({ force: true }),
  },
  'swarm.removeMachines': {
    settled: 'hasNoSwarmBeforeOrAfter',
    deletesData: true,
    input: ({ setup }) => ({ setup }),
  },
  'swarm.renewAddress': {
    settled: 'needsPackageUpdatesOrANewAddress',
    deletesData: false,
    input: ({ node }) => ({ node }),
  },
  'swarm.restore': {
    settled: 'servers',
    deletesData: { reason: 'ends the swarm', test: 'e2e/lab/cluster/raftRestore.lab.ts' },
    input: () => ({ backup: 'none' }),
  },
  'swarm.rotateCa': { settled: 'servers', deletesData: false, input: () => ({}) },
  'swarm.rotateToken': {
    settled: 'changesNoServiceVolumeOrNode',
    deletesData: false,
    input: () => ({ role: 'manager' }),
  },
  'swarm.rotateUnlockKey': { settled: 'changesNoServiceVolumeOrNode', deletesData: false, input: () => ({}) },
  'swarm.settings': {
    settled: 'changesNoServiceVolumeOrNode',
    deletesData: false,
    input: ({ settings }) => ({ settings }),
  },
  'swarm.shareHistory': {
    settled: 'changesNoServiceVolumeOrNode',
    deletesData: false,
    input: () => ({ on: true }),
  },
  'swarm.startEngine': {
    settled: 'servers',
    deletesData: false,
    input: ({ node }) => ({ node, name: 'demo-node1' }),
  },
  'swarm.unlock': { settled: 'servers', deletesData: false, input: () => ({}) },
  'task.replace': {
    settled: 'services',
    deletesData: false,
    input: ({ service, task }) => ({ service, task }),
  },
  'volume.create': {
    settled: 'volumes',
    deletesData: false,
    input: ({ node, onShare }) => ({ ...onShare, nodes: [node] }),
  },
  'volume.migrate': {
    settled: 'volumes',
    deletesData: true,
    input: ({ onShare }) => ({ ...onShare, volume, stackFile: true }),
  },
  'volume.mount': {
    settled: 'volumes',
    deletesData: false,
    input: ({ service, onShare }) => ({ ...onShare, service, target: '/new', stackFile: true }),
  },
  'volume.relocate': {
    settled: 'volumes',
    deletesData: { reason: 'needs NFS', test: 'e2e/lab/shareLocations/relocateVolumes.vm.ts' },
    input: () => ({ volumes: [{ name: volume, location: '//127.0.0.1/moved' }], stackFile: true }),
  },
  'volume.remove': {
    settled: 'volumes',
    deletesData: true,
    input: ({ node }) => ({ volumes: [{ node, name: volume }] }),
  },
  'volume.unmount': {
    settled: 'volumes',
    deletesData: true,
    input: ({ service }) => ({ service, target: '/a', stackFile: true }),
  },
}

export const listKindsOf = (scenario: Scenario): string[] =>
  Object.entries(ACTION_TESTS).flatMap(([kind, { settled }]) => (settled === scenario ? kind : []))
