// An action is a request to change the cluster, expressed as data. The same object drives the preview, the
// equivalent docker command, execution, progress tracking, the audit log and undo.
// This file collects all kinds. Each feature in `main/features` defines how its actions are previewed and run.
import { z } from 'zod'
import { highestRole, type AccessRequirement, type Role } from '../access/access.ts'
import { mergeStackResources, type StackResources } from '../access/stackScope.ts'
import { alwaysOnHostDescriptions } from './alwaysOnHost.ts'
import { appDescriptions } from './apps.ts'
import { backupDescriptions } from './backups.ts'
import { clusterDescriptions } from './cluster.ts'
import { databaseDescriptions } from './databases.ts'
import type { ActionDescription, ActionLabels, Offer } from './describeAction.ts'
import { execDescriptions } from './exec.ts'
import { exposureDescriptions } from './exposure.ts'
import { imageDescriptions } from './images.ts'
import { networkDescriptions } from './networks.ts'
import { firewallDescriptions } from './firewall.ts'
import { nodeDescriptions } from './nodes.ts'
import { previewDescriptions } from './previews.ts'
import { clusterRebuildDescriptions } from './clusterRebuild.ts'
import { secretDescriptions } from './secrets.ts'
import { serviceDescriptions } from './services.ts'
import { stackDescriptions } from './stacks.ts'
import { storageDescriptions } from './storage.ts'
import { taskDescriptions } from './tasks.ts'

const descriptions = [
  ...appDescriptions,
  ...previewDescriptions,
  ...databaseDescriptions,
  ...serviceDescriptions,
  ...execDescriptions,
  ...taskDescriptions,
  ...exposureDescriptions,
  ...nodeDescriptions,
  ...firewallDescriptions,
  ...stackDescriptions,
  ...imageDescriptions,
  ...secretDescriptions,
  ...networkDescriptions,
  ...storageDescriptions,
  ...backupDescriptions,
  ...clusterRebuildDescriptions,
  ...clusterDescriptions,
  ...alwaysOnHostDescriptions,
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
export const mayRepeat = (input: ActionInput): boolean =>
  getDescription(input).repeats === true && (input.kind !== 'node.drain' || input.moveTo === undefined)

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
