// The list of all actions: how each is looked at and done. A kind that is missing here does not compile.
import { commandLine, type Action, type ActionKind, type ActionOf } from '../../../shared/actions/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { ActionPreview } from '../../../shared/model/operation.ts'
import * as alwaysOn from '../alwaysOn/actions.ts'
import * as apps from '../apps/actions.ts'
import * as backups from '../backups/actions.ts'
import type { Engine } from '../../core/docker/engine.ts'
import * as cluster from '../cluster/actions.ts'
import * as databases from '../databases/actions.ts'
import * as images from '../images/actions.ts'
import * as networks from '../networks/actions.ts'
import * as nodes from '../nodes/actions.ts'
import * as secrets from '../secrets/actions.ts'
import * as services from '../services/actions.ts'
import * as setup from '../setup/actions.ts'
import * as stacks from '../stacks/actions.ts'
import * as projects from '../standalone/actions.ts'
import * as storage from '../storage/actions.ts'
import * as tasks from '../tasks/actions.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import type { ActionDefinition, Asked } from '../../core/actions/define.ts'

const definitions: { readonly [Kind in ActionKind]: ActionDefinition<ActionOf<Kind>> } = {
  'app.deploy': apps.deploy,
  'app.switch': apps.switchVersion,
  'app.beside': apps.startBeside,
  'app.share': apps.shareRequests,
  'app.settle': apps.settle,
  'app.remove': apps.remove,
  'app.settings': apps.settings,
  'app.proxy': apps.proxy,
  'app.registry': apps.setUpRegistry,
  'app.preview': apps.preview,
  'app.previews': apps.previews,
  'database.add': databases.add,
  'database.attach': databases.attach,
  'database.detach': databases.detach,
  'database.remove': databases.remove,
  'database.raise': databases.raise,
  'database.switch': databases.switchVersion,
  'database.prune': databases.prune,
  'service.scale': services.scale,
  'service.image': services.image,
  'service.edit': services.edit,
  'service.restart': services.restart,
  'service.rollback': services.rollBack,
  'service.remove': services.remove,
  'service.create': services.create,
  'service.exec': services.exec,
  'task.replace': tasks.replace,
  'node.availability': nodes.availability,
  'node.labels': nodes.labels,
  'node.role': nodes.role,
  'node.drain': nodes.drain,
  'node.remove': nodes.remove,
  'cluster.rebalance': nodes.spread,
  'node.openPort': nodes.openPort,
  'cluster.testOverlay': nodes.testOverlay,
  'stack.deploy': stacks.deploy,
  'stack.deployNewest': stacks.newest,
  'stack.restore': stacks.restore,
  'stack.remove': stacks.remove,
  'compose.up': projects.up,
  'compose.down': projects.down,
  'image.build': images.build,
  'image.prune': images.prune,
  'image.remove': images.remove,
  'image.pull': images.pull,
  'secret.create': secrets.create,
  'secret.rotate': secrets.rotate,
  'secret.labels': secrets.label,
  'secret.remove': secrets.remove,
  'config.create': secrets.create,
  'config.rotate': secrets.rotate,
  'config.labels': secrets.label,
  'config.remove': secrets.remove,
  'network.create': networks.create,
  'network.remove': networks.remove,
  'volume.create': storage.create,
  'volume.remove': storage.remove,
  'volume.migrate': storage.migrate,
  'volume.mount': storage.mount,
  'volume.unmount': storage.unmount,
  'backup.create': backups.create,
  'backup.test': backups.test,
  'backup.restore': backups.restore,
  'backup.remove': backups.remove,
  'swarm.init': cluster.init,
  'swarm.forceNew': cluster.forceNewCluster,
  'swarm.join': cluster.join,
  'swarm.addMachines': setup.addMachines,
  'swarm.removeMachines': setup.removeMachines,
  'swarm.leave': cluster.leave,
  'swarm.unlock': cluster.unlock,
  'swarm.settings': cluster.settings,
  'swarm.autolock': cluster.autolock,
  'swarm.rotateToken': cluster.token,
  'swarm.rotateUnlockKey': cluster.unlockKey,
  'swarm.rotateCa': cluster.ca,
  'swarm.backup': cluster.backup,
  'swarm.startEngine': cluster.engineStart,
  'swarm.renewAddress': cluster.address,
  'swarm.restore': cluster.restoreBackup,
  'alwaysOn.move': alwaysOn.move,
}

/** The wish and its definition belong together by the kind they share. */
const definitionOf = ({ kind }: Action): ActionDefinition<Action> => definitions[kind]

/** The connected engine, where the action uses it. */
export const engineFor = async (wish: Action, connect: () => Promise<Engine>): Promise<Engine> =>
  definitionOf(wish).needsEngine === false ? unused : connect()

const unused: Engine = {
  get docker(): never {
    throw new AppError('internal', 'This action opens its own links.')
  },
  apiVersion: '',
  engineVersion: '',
}

/** What an action would do, from the engine's present objects and the live picture; changes nothing. */
export async function previewAction(wish: Action, asked: Asked): Promise<ActionPreview> {
  const asOf = new Date().toISOString()
  const body = await definitionOf(wish).preview(wish, asked)
  return { ...body, commands: body.commands ?? commandLine(wish), asOf }
}

/** Sends an action to the engine. */
export const runAction = (wish: Action, asked: Asked): Promise<Accepted> =>
  definitionOf(wish).run(wish, asked)
