// Lists where each kind of action is followed by `expectSettled`. A new kind does not compile until it is listed.
import type { ActionKind } from '#shared/actions/index.ts'

/** `servers` is in actions.lab.ts, and the others are in actions.slow.test.ts. */
const SCENARIOS = {
  services: [
    'service.scale',
    'service.image',
    'service.edit',
    'service.rollback',
    'service.restart',
    'service.requestCertificate',
    'service.pin',
    'service.unpin',
    'service.create',
    'service.remove',
    'task.replace',
    'secret.rotate',
  ],
  stacks: [
    'stack.deploy',
    'stack.deployNewest',
    'stack.restore',
    'stack.stop',
    'stack.start',
    'stack.remove',
    'config.rotate',
  ],
  volumes: [
    'volume.create',
    'volume.remove',
    'volume.mount',
    'volume.unmount',
    'volume.migrate',
    'volume.relocate',
    'service.move',
  ],
  backups: ['backup.create', 'backup.test', 'backup.restore'],
  'lost nodes': ['cluster.rebuild'],
  nodes: ['node.labels', 'node.drain', 'node.availability', 'node.role', 'node.remove', 'cluster.rebalance'],
  apps: [
    'app.proxy',
    'app.addCertificate',
    'app.removeCertificate',
    'app.deploy',
    'app.switch',
    'app.settings',
    'app.beside',
    'app.share',
    'app.settle',
    'app.previews',
    'app.preview',
    'app.remove',
    'app.registry',
  ],
  databases: [
    'database.add',
    'database.raise',
    'database.switch',
    'database.prune',
    'database.detach',
    'database.attach',
    'database.remove',
  ],
  servers: [
    'cluster.testOverlay',
    'cluster.restrictPorts',
    'cluster.allowAddress',
    'cluster.revokeAddress',
    'cluster.unrestrictPorts',
    'swarm.backup',
    'swarm.restore',
    'swarm.startEngine',
    'swarm.rotateCa',
    'swarm.autolock',
    'swarm.unlock',
  ],
} as const satisfies Record<string, readonly ActionKind[]>

interface Exceptions {
  changesNoServiceVolumeOrNode:
    | `${'secret' | 'config'}.${'create' | 'labels' | 'remove'}`
    | `network.${'create' | 'remove'}`
    | `image.${'build' | 'prune' | 'remove' | 'pull'}`
    | `backup.${'remove' | 'testDefinition'}`
    | `swarm.${'settings' | 'shareHistory' | 'rotateToken' | 'rotateUnlockKey'}`
    | `alwaysOn.${'move' | 'unmark'}`
    | 'service.exec'
    | `stack.${'adopt' | 'build'}`
  addsOnlyAKeyOrFirewallRule: 'cluster.installSshKey' | 'alwaysOn.authorize' | 'node.openPort'
  hasNoSwarmBeforeOrAfter:
    | `compose.${'up' | 'down'}`
    | `swarm.${'init' | 'join' | 'leave' | 'removeMachines'}`
  needsAComposeProjectOnANode: 'compose.restore'
  leavesLostManagersToRecover: 'swarm.forceNew'
  checkedInChoresSpec: 'stack.duplicate'
  checkedInGettingStartedSpec: 'swarm.addMachines'
  needsPackageUpdatesOrANewAddress: 'node.update' | 'swarm.renewAddress'
}

export type Scenario = keyof typeof SCENARIOS
type Unlisted = Exclude<ActionKind, (typeof SCENARIOS)[Scenario][number] | Exceptions[keyof Exceptions]>

export const listKindsOf = (scenario: Scenario): readonly ActionKind[] =>
  (SCENARIOS satisfies [Unlisted] extends [never] ? object : Unlisted)[scenario]
