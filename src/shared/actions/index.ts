// An action is a request to change the cluster, expressed as data. The same object drives the preview, the
// equivalent docker command, execution, progress tracking, the audit log and undo.
// This file lists all kinds. `main/features/operations/registry.ts` defines how each is previewed and run.
import { z } from 'zod'
import { highestRole, type Need, type Role } from '../access/access.ts'
import { allParts, type Parts } from '../access/stackParts.ts'
import { moveToHost } from './alwaysOn.ts'
import * as apps from './apps.ts'
import * as backups from './backups.ts'
import * as cluster from './cluster.ts'
import * as databases from './databases.ts'
import type { ActionDescription, ActionWords, Offer } from './describe.ts'
import { execInService } from './exec.ts'
import * as images from './images.ts'
import { createNetwork, removeNetwork } from './networks.ts'
import * as nodes from './nodes.ts'
import * as previews from './previews.ts'
import * as secrets from './secrets.ts'
import * as services from './services.ts'
import * as stacks from './stacks.ts'
import * as storage from './storage.ts'
import { replaceTask } from './tasks.ts'

const all = [
  apps.deployApp,
  apps.switchApp,
  apps.startBeside,
  apps.shareRequests,
  apps.settleApp,
  apps.changeApp,
  apps.removeApp,
  apps.setUpProxy,
  apps.setUpRegistry,
  previews.makePreview,
  previews.changePreviews,
  databases.addDatabase,
  databases.attachDatabase,
  databases.detachDatabase,
  databases.removeDatabase,
  databases.raiseDatabase,
  databases.switchDatabase,
  databases.pruneDatabase,
  services.scaleService,
  services.changeImage,
  services.editService,
  services.restartService,
  services.rollBackService,
  services.removeService,
  services.createService,
  execInService,
  replaceTask,
  nodes.setAvailability,
  nodes.labelNode,
  nodes.changeRole,
  nodes.drainNode,
  nodes.removeNode,
  nodes.rebalance,
  nodes.openPort,
  nodes.testOverlay,
  stacks.deployStack,
  stacks.deployNewest,
  stacks.restoreStack,
  stacks.removeStack,
  stacks.projectUp,
  stacks.projectDown,
  images.buildImage,
  images.freeSpace,
  images.removeImages,
  images.pullImage,
  secrets.createSecret,
  secrets.rotateSecret,
  secrets.labelSecret,
  secrets.removeSecrets,
  secrets.createConfig,
  secrets.rotateConfig,
  secrets.labelConfig,
  secrets.removeConfigs,
  createNetwork,
  removeNetwork,
  storage.createVolume,
  storage.removeVolumes,
  storage.migrateVolume,
  storage.mountVolume,
  storage.unmountVolume,
  backups.backUpData,
  backups.testBackup,
  backups.restoreBackup,
  backups.removeBackups,
  cluster.initSwarm,
  cluster.forceNewCluster,
  cluster.joinSwarm,
  cluster.addMachines,
  cluster.removeMachines,
  cluster.leaveSwarm,
  cluster.unlockSwarm,
  cluster.changeSettings,
  cluster.setAutolock,
  cluster.rotateToken,
  cluster.rotateUnlockKey,
  cluster.rotateCa,
  cluster.backUpSwarm,
  cluster.startEngine,
  cluster.renewAddress,
  cluster.restoreSwarm,
  moveToHost,
] as const

type SchemasOf<List extends readonly { readonly schema: unknown }[]> = {
  -readonly [Index in keyof List]: List[Index]['schema']
}
function schemasOf<const List extends readonly { readonly schema: unknown }[]>(list: List): SchemasOf<List>
function schemasOf(list: readonly { readonly schema: unknown }[]): unknown[] {
  return list.map(({ schema }) => schema)
}

export const action = z.discriminatedUnion('kind', schemasOf(all))
export type Action = z.infer<typeof action>
export type ActionInput = z.input<typeof action>
export type ActionKind = Action['kind']
export type ActionOf<Kind extends ActionKind> = Extract<Action, { kind: Kind }>

type Description = ActionDescription<Action, ActionInput>
const byKind = new Map<string, Description>(all.map((each) => [each.schema.shape.kind.value, each]))
function describing({ kind }: { readonly kind: ActionKind }): Description {
  const found = byKind.get(kind)
  if (!found) throw new Error(`Unknown action kind: ${kind}`)
  return found
}

/** The actions available in the command palette. */
export const offers: readonly Offer<ActionInput>[] = [...byKind.values()].flatMap((each) => each.offers ?? [])

/** Whether an automation rule may run the action repeatedly. */
export const mayRepeat = (wish: ActionInput): boolean => describing(wish).repeats === true

export const storesSecretsInRule = (input: ActionInput): boolean =>
  describing(input).storesSecretsInRule === true

export const roleOf = (wish: Pick<ActionInput, 'kind'>): Role => describing(wish).role ?? 'operator'

export const needOf = (wishes: readonly Pick<ActionInput, 'kind'>[]): Need => ({
  role: highestRole(wishes.map(roleOf)),
  ...(wishes.some((wish) => describing(wish).isShared === true) && { clusters: 'all' }),
})

/** The resources that a stack-scoped token must own to run all of these actions. */
export const partsOf = (wishes: readonly ActionInput[]): Parts =>
  allParts(wishes.map((wish) => describing(wish).parts?.(wish) ?? null))

/** The text before the target's name, such as `Scale`. */
export const verbOf = (wish: ActionInput): string => describing(wish).verb(wish)

/** Expects IDs to be resolved to names already. */
export const inWords = (wish: Action): ActionWords => describing(wish).words(wish)

/** The equivalent docker commands, ready to paste into a POSIX shell. */
export const commandLine = (wish: Action): string[] => describing(wish).commands(wish)

/** Masks secrets for display. Environment variables stay visible. */
export const withoutSecrets = (wish: Action): Action => describing(wish).withoutSecrets(wish)

/** Masks secrets and the values of environment variables, because the audit log is stored. */
export const withoutValues = (wish: Action): Action => describing(wish).forAudit(wish)
