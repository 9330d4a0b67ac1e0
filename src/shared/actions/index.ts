// An action is a request to change the cluster, expressed as data. The same object drives the preview, the
// equivalent docker command, execution, progress tracking, the audit log and undo.
// This file lists all kinds. Each feature in `main/features` defines how its actions are previewed and run.
import { z } from 'zod'
import { highestRole, type AccessRequirement, type Role } from '../access/access.ts'
import { mergeStackResources, type StackResources } from '../access/stackScope.ts'
import { authorizeHost, moveToHost, unmarkHost } from './alwaysOnHost.ts'
import * as apps from './apps.ts'
import * as backups from './backups.ts'
import * as cluster from './cluster.ts'
import * as databases from './databases.ts'
import type { ActionDescription, ActionLabels, Offer } from './describeAction.ts'
import { execInService } from './exec.ts'
import * as exposure from './exposure.ts'
import * as images from './images.ts'
import { createNetwork, removeNetwork } from './networks.ts'
import * as firewall from './firewall.ts'
import * as nodes from './nodes.ts'
import * as previews from './previews.ts'
import * as rebuild from './clusterRebuild.ts'
import * as secrets from './secrets.ts'
import * as services from './services.ts'
import * as stacks from './stacks.ts'
import * as storage from './storage.ts'
import { replaceTask } from './tasks.ts'

const descriptions = [
  apps.deployApp,
  apps.switchApp,
  apps.startCanary,
  apps.splitTraffic,
  apps.finishCanary,
  apps.changeApp,
  apps.removeApp,
  apps.setUpProxy,
  apps.setUpRegistry,
  previews.createPreview,
  previews.changePreviews,
  databases.addDatabase,
  databases.attachDatabase,
  databases.detachDatabase,
  databases.removeDatabase,
  databases.upgradeDatabase,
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
  exposure.installSshKey,
  nodes.setAvailability,
  nodes.labelNode,
  nodes.changeRole,
  nodes.drainNode,
  nodes.removeNode,
  nodes.updateNodes,
  nodes.rebalance,
  nodes.openPort,
  nodes.testOverlay,
  firewall.restrictPorts,
  firewall.unrestrictPorts,
  firewall.allowAddress,
  firewall.revokeAddress,
  stacks.deployStack,
  stacks.deployNewest,
  stacks.restoreStack,
  stacks.stopStack,
  stacks.startStack,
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
  storage.relocateVolumes,
  storage.moveService,
  storage.pinServices,
  storage.unpinServices,
  storage.mountVolume,
  storage.unmountVolume,
  backups.backUpData,
  backups.testBackup,
  backups.testDefinition,
  backups.restoreBackup,
  backups.removeBackups,
  rebuild.rebuildCluster,
  cluster.initSwarm,
  cluster.forceNewCluster,
  cluster.joinSwarm,
  cluster.addMachines,
  cluster.removeMachines,
  cluster.leaveSwarm,
  cluster.unlockSwarm,
  cluster.changeSettings,
  cluster.setAutolock,
  cluster.shareHistory,
  cluster.rotateToken,
  cluster.rotateUnlockKey,
  cluster.rotateCa,
  cluster.backUpSwarm,
  cluster.startEngine,
  cluster.renewAddress,
  cluster.restoreSwarm,
  moveToHost,
  authorizeHost,
  unmarkHost,
] as const

type SchemasOf<List extends readonly { readonly schema: unknown }[]> = {
  -readonly [Index in keyof List]: List[Index]['schema']
}
function schemasOf<const List extends readonly { readonly schema: unknown }[]>(list: List): SchemasOf<List>
function schemasOf(list: readonly { readonly schema: unknown }[]): unknown[] {
  return list.map(({ schema }) => schema)
}

export const action = z.discriminatedUnion('kind', schemasOf(descriptions))
export type Action = z.infer<typeof action>
export type ActionInput = z.input<typeof action>
export type ActionKind = Action['kind']
export type ActionOf<Kind extends ActionKind> = Extract<Action, { kind: Kind }>

type Description = ActionDescription<Action, ActionInput>
const byKind = new Map<string, Description>(descriptions.map((each) => [each.schema.shape.kind.value, each]))
function getDescription({ kind }: { readonly kind: ActionKind }): Description {
  const found = byKind.get(kind)
  if (!found) throw new Error(`Unknown action kind: ${kind}`)
  return found
}

/** The actions available in the command palette. */
export const offers: readonly Offer<ActionInput>[] = [...byKind.values()].flatMap((each) => each.offers ?? [])

/** Whether an automation rule may run the action repeatedly. */
export const mayRepeat = (input: ActionInput): boolean => getDescription(input).repeats === true

export const storesSecretsInRule = (input: ActionInput): boolean =>
  getDescription(input).storesSecretsInRule === true

export const isRollout = (input: ActionInput): boolean => getDescription(input).isRollout === true

/** The service whose sites are checked before and after the action, if any. */
export const getSiteCheckService = (input: Action): string | undefined =>
  getDescription(input).checksSitesOf?.(input)

export function getRequiredRole(input: Pick<ActionInput, 'kind'>): Role {
  const { role = 'operator', adminFields = [] } = getDescription(input)
  return adminFields.some((field) => Reflect.get(input, field) === true) ? 'admin' : role
}

export const getRequiredAccess = (actions: readonly ActionInput[]): AccessRequirement => ({
  role: highestRole(actions.map(getRequiredRole)),
  sources: actions.flatMap((input) => getDescription(input).sources?.(input) ?? []),
  ...(actions.some((input) => getDescription(input).isShared === true) && { clusters: 'all' }),
})

/** The resources that a stack-scoped token must own to run all of these actions. */
export const getAffectedResources = (actions: readonly ActionInput[]): StackResources =>
  mergeStackResources(actions.map((input) => getDescription(input).resources?.(input) ?? null))

/** The text before the target's name, such as `Scale`. */
export const verbOf = (input: ActionInput): string => getDescription(input).verb(input)

/** The caller must first replace the IDs in `input` with names, because the labels are shown to the user. */
export const getActionLabels = (input: Action): ActionLabels => getDescription(input).labels(input)

/** The equivalent docker commands, ready to paste into a POSIX shell. */
export const commandLine = (input: Action): string[] => getDescription(input).commands(input)

/** Masks secrets for display. Environment variables stay visible. */
export const withoutSecrets = (input: Action): Action => getDescription(input).withoutSecrets(input)

/** Masks secrets and the values of environment variables, because the audit log is stored. */
export const maskForAudit = (input: Action): Action => getDescription(input).forAudit(input)
