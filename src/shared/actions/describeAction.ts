// The static definition of an action kind: its schema, its labels and the equivalent docker commands.
import { z } from 'zod'
import type { Role, SourceReference } from '../access/access.ts'
import type { SwarmNode } from '../model/swarm/node.ts'
import type { Service } from '../model/swarm/service.ts'
import type { StackResources } from '../access/stackScope.ts'

/** The kind of object that an action targets. It determines which page to link to. */
export const targetKind = z.enum([
  'service',
  'node',
  'cluster',
  'stack',
  'secret',
  'config',
  'network',
  'volume',
  'image',
  'project',
])
export type TargetKind = z.infer<typeof targetKind>

export interface ActionLabels {
  /** For example, `Scaling web to 5`. */
  readonly title: string
  /** Describes the action in the audit log, such as `scale to 5 replicas`. See `auditSentence.ts`. */
  readonly clause: string
  readonly target: { readonly kind: TargetKind; readonly id: string | null; readonly name: string }
}

export interface OfferContext {
  /** A number typed in the command palette, as in `scale web to 5`. */
  readonly number: number | null
  readonly managers: number
  readonly connectedNode: string | null
}

interface OfferOn<Kind extends string, Target, Input> {
  readonly on: Kind
  /**
   * The text that the command palette shows before the object's name, such as `Scale`. For actions on the
   * whole cluster, the label is shown alone.
   */
  readonly label: string
  /** Additional search terms. */
  readonly keywords?: string
  readonly shortcut?: string
  /** Returns null if the action does not currently apply to this object. */
  readonly toAction: (target: Target, context: OfferContext) => Input | null
}
/** An action's entry in the command palette. The entry targets a service, a stack, a node or the whole cluster. */
export type Offer<Input> =
  | OfferOn<'service', Service, Input>
  | OfferOn<'stack', { readonly name: string; readonly services: readonly Service[] }, Input>
  | OfferOn<'node', SwarmNode, Input>
  | OfferOn<'cluster', null, Input>

export interface ActionDescription<Parsed, Input = Parsed> {
  readonly offers?: readonly Offer<Input>[]
  /** Whether an automation rule may run the action repeatedly. */
  readonly repeats?: boolean
  /**
   * Whether an automation rule may store this action's secrets. The stored secrets are masked for users with
   * the Viewer role.
   */
  readonly storesSecretsInRule?: boolean
  /**
   * True if the action only replaces service specs. It then supersedes the result and the undo of an earlier
   * rollout of its target, because Docker keeps the state of only the latest update.
   */
  readonly isRollout?: boolean
  /** The minimum role. Default: operator. */
  readonly role?: Role
  /** Boolean fields that only an admin may set to true. */
  readonly adminFields?: readonly string[]
  /**
   * True if the action affects resources that all clusters share. Tokens that are limited to specific
   * clusters cannot run such an action.
   */
  readonly isShared?: boolean
  /**
   * Returns every resource that the action changes. If this method is missing or returns null, tokens limited
   * to specific stacks cannot run the action.
   */
  resources?(request: Input): StackResources
  /** Returns every Git address and stack revision that the action names. */
  sources?(request: Input): SourceReference[]
  /**
   * Returns the service whose sites are checked before and after the action. An action that must run the check
   * between its own steps calls `ActionTools.guardSites` instead.
   */
  checksSitesOf?(request: Parsed): string
  /** The button text before the target's name, such as `Change image of`. */
  verb(request: Input): string
  /**
   * Returns the operation title and the audit log text, which must not contain secrets. The caller must first
   * replace the IDs in `request` with names.
   */
  labels(request: Parsed): ActionLabels
  /** Commands to paste into a POSIX shell. Secrets are masked or read from stdin. */
  commands(request: Parsed): string[]
  /** Masks passwords, keys, tokens and secret contents for display. */
  withoutSecrets(request: Parsed): Parsed
  /** Masks everything that must not be stored in the audit log. */
  forAudit(request: Parsed): Parsed
}

type AnyAction = z.ZodObject<{ kind: z.ZodLiteral<string> }>
type DescriptionOf<Schema extends AnyAction> = ActionDescription<z.infer<Schema>, z.input<Schema>>

/**
 * Defines an action kind. The code that previews and runs it is registered in the `actions.ts` of its
 * feature, under `main/features`.
 */
export function describeAction<Schema extends AnyAction>(
  schema: Schema,
  description: NoInfer<
    Pick<DescriptionOf<Schema>, 'verb' | 'labels' | 'commands'> & Partial<DescriptionOf<Schema>>
  >,
): { readonly schema: Schema } & DescriptionOf<Schema> {
  const withoutSecrets = (request: z.infer<Schema>) => description.withoutSecrets?.(request) ?? request
  return { schema, forAudit: withoutSecrets, ...description, withoutSecrets }
}

/**
 * Set to true to accept that a service may lose access to its volume data. Otherwise, an action with that
 * risk throws AppError `data.atRisk`.
 */
export const acceptDataLoss = z.boolean().optional()

/** Set to false to create a service without a constraint that keeps it on the node with its local data. */
export const pinStorage = z.boolean().optional()

/** Set to true to accept a change that takes a running service or site down, such as a missing image. */
export const acceptOutage = z.boolean().optional()

/** Builds the labels for an action with a single target. */
export const labelsFor =
  (kind: TargetKind) =>
  (name: string, title: string, clause: string): ActionLabels => ({
    title,
    clause,
    target: { kind, id: null, name },
  })
