// The input with which `secretLeaks.integration.test.ts` previews each kind of action.
import type { ActionInput, ActionKind } from '../../shared/actions/index.ts'
import { first, IMAGE as image, type MarkedApp, type Target } from './markedApp.ts'

type ActionInputs = { readonly [Kind in ActionKind]: Omit<Extract<ActionInput, { kind: Kind }>, 'kind'> }

export async function getActionInputs(marked: MarkedApp, target: Target): Promise<ActionInputs> {
  const { admin, revision, profile } = marked
  const { stack, service, task, node, context, held } = target
  const app = 'forged'
  const database = 'db'
  const volume = 'shop_one'
  const secret = 'shop_key'
  const config = 'shop_page'
  const nodes = [node]
  const data = { from: 'version', name: secret } as const
  const onShare = {
    name: `${stack}_new`,
    profile,
    options: { type: 'cifs', device: '//nas/a', o: 'username=ada,password=…' },
  }
  const backup = { destination: 'disk', copy: '../folder/.env', name: 'a' }
  const plan = await admin.stacks.plan({ ...target, source: marked.plainSource })
  return {
    'app.deploy': {
      app,
      source: { url: marked.shopRepository },
      context,
      commit: 'a'.repeat(12),
      type: 'dockerfile',
      dockerfile: 'FROM scratch',
      port: 80,
    },
    'app.switch': { app, image },
    'app.beside': { app, image },
    'app.share': { app, percent: 10 },
    'app.settle': { app, keep: 'present' },
    'app.settings': { app, buildSecrets: { NPM: '' } },
    'app.remove': { app },
    'app.previews': { app },
    'app.proxy': { node: 'demo-node1', email: 'ada@shop.example' },
    'app.registry': { node: 'demo-node1' },
    'app.preview': { app, branch: 'fix/rounding' },
    'database.add': { app, engine: 'redis' },
    'database.attach': { service: database, app },
    'database.detach': { service: database },
    'database.remove': { service: database },
    'database.raise': { service: database, image: 'postgres:19' },
    'database.switch': { service: database, volume },
    'database.prune': { service: database, volume },
    'service.scale': { service, replicas: 2, stackFile: true },
    'service.image': { service, image: `${image}.1`, stackFile: true },
    'service.edit': {
      service,
      changes: [
        { field: 'mounts', to: null },
        { field: 'env', name: 'A', to: '${NAS}' },
      ],
      stackFile: true,
    },
    'service.restart': { service },
    'service.rollback': { service },
    'service.remove': { service },
    'service.create': {
      draft: {
        name: 'new',
        image,
        mode: { kind: 'global' },
        mounts: [{ type: 'volume', source: volume, target: '/a' }],
      },
    },
    'service.exec': { service, command: 'env' },
    'task.replace': { service, task },
    'cluster.installSshKey': { nodes, keyFile: '~/.ssh/key' },
    'node.availability': { node, availability: 'pause' },
    'node.labels': { node, labels: { a: 'b' } },
    'node.role': { node, role: 'manager' },
    'node.drain': { node },
    'node.remove': { node },
    'swarm.backup': { node },
    'swarm.renewAddress': { node },
    'node.update': { nodes },
    'cluster.testOverlay': {},
    'cluster.restrictPorts': {},
    'cluster.unrestrictPorts': {},
    'cluster.allowAddress': { address: '192.0.2.7' },
    'cluster.revokeAddress': { address: '192.0.2.7' },
    'swarm.forceNew': {},
    'swarm.leave': { force: true },
    'swarm.unlock': {},
    'swarm.rotateUnlockKey': {},
    'swarm.rotateCa': {},
    'alwaysOn.move': {},
    'alwaysOn.authorize': { node },
    'alwaysOn.unmark': {},
    'cluster.rebalance': { services: [service] },
    'node.openPort': { node, port: '7946/tcp' },
    'stack.deploy': { stack, plan: plan.id },
    'stack.deployNewest': { stack },
    'stack.remove': { stack },
    'stack.restore': { stack, revision },
    'stack.start': { stack },
    'stack.stop': { stack },
    'compose.up': { project: stack, held },
    'compose.down': { project: stack, held },
    'image.build': { context, image },
    'image.prune': { nodes },
    'image.remove': { images: [{ id: `sha256:${'a'.repeat(64)}`, name: image }] },
    'image.pull': { image, nodes },
    'secret.create': { name: 'copy', data },
    'config.create': { name: 'copy', data },
    'secret.rotate': { secret, data: { from: 'generated' } },
    'secret.labels': { secret, labels: { a: 'b' } },
    'secret.remove': { secrets: ['spare'] },
    'config.rotate': { config, data: { from: 'generated' } },
    'config.labels': { config, labels: { a: 'b' } },
    'config.remove': { configs: [config] },
    'network.create': { name: 'new' },
    'network.remove': { network: `${stack}_default` },
    'volume.create': { ...onShare, nodes },
    'volume.remove': { volumes: [{ node, name: volume }] },
    'volume.migrate': { ...onShare, volume, stackFile: true },
    'volume.relocate': { volumes: [{ name: volume, location: '//127.0.0.1/moved' }], stackFile: true },
    'service.pin': { pins: [{ service, node }] },
    'service.unpin': { pins: [{ service, node }] },
    'service.move': { service, node, stackFile: true },
    'volume.mount': { ...onShare, service, target: '/new', stackFile: true },
    'volume.unmount': { service, target: '/a', stackFile: true },
    'backup.create': { sources: [], destination: 'disk' },
    'backup.test': { ...backup },
    'backup.testDefinition': { ...backup, path: backup.copy },
    'backup.restore': { ...backup, into: { kind: 'inPlace' } },
    'backup.remove': { copies: [backup] },
    'cluster.rebuild': { scope: { kind: 'node', node } },
    'swarm.init': { advertiseAddr: '127.0.0.1' },
    'swarm.join': {
      remoteAddrs: [`127.0.0.1:${marked.port}`],
      joinToken: `SWMTKN-1-${'a'.repeat(50)}-${'a'.repeat(25)}`,
    },
    'swarm.addMachines': { setup: first(await admin.setup.list(undefined)).id },
    'swarm.removeMachines': { setup: first(await admin.setup.list(undefined)).id },
    'swarm.settings': { settings: (await admin.swarm.details(target)).settings },
    'swarm.shareHistory': { on: true },
    'swarm.autolock': { on: false },
    'swarm.rotateToken': { role: 'manager' },
    'swarm.startEngine': { node, name: 'demo-node1' },
    'swarm.restore': { backup: 'none' },
  }
}
