// What is known of a kind of action without any cluster: its fields, its words, the docker commands that do the same.
import { z } from 'zod'
import type { Role } from '../access/access.ts'
import type { SwarmNode } from '../model/node.ts'
import type { Service } from '../model/service.ts'
import type { Parts } from '../access/stackParts.ts'

/** What an action is about: where its page is. */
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

export interface ActionWords {
  /** As in `Scaling web to 5`. */
  readonly title: string
  /** As in `scale to 5 replicas`, for the audit log. */
  readonly clause: string
  readonly target: { readonly kind: TargetKind; readonly id: string | null; readonly name: string }
}

/** What the offers of an action may look at besides its object. */
export interface Around {
  /** A number that was typed, as in `scale web to 5`. */
  readonly number: number | null
  readonly managers: number
  /** The node that the connection leads to. */
  readonly connectedNode: string | null
}

interface OfferOn<Kind extends string, Thing, Input> {
  readonly on: Kind
  /** What stands before the object's name, as in `Scale`; for the cluster, the whole. */
  readonly label: string
  /** Other words by which people look for it. */
  readonly also?: string
  /** Null where it makes no sense at this object now. */
  readonly wish: (thing: Thing, around: Around) => Input | null
}
/** How the command palette offers an action. */
export type Offer<Input> =
  OfferOn<'service', Service, Input> | OfferOn<'node', SwarmNode, Input> | OfferOn<'cluster', null, Input>

export interface ActionDescription<Wish, Input = Wish> {
  readonly offers?: readonly Offer<Input>[]
  /** Whether it makes sense again and again, by itself. */
  readonly repeats?: boolean
  /** A rule may store it with its secrets. Viewers get the rule `withoutSecrets`. */
  readonly storesSecretsInRule?: boolean
  /** Whose tokens may do it; left out: operators' and admins'. */
  readonly role?: Role
  /** Whether it reaches what all clusters share: tokens for some clusters may not do it. */
  readonly isShared?: boolean
  /** All that it changes. Left out, or null: tokens for some stacks may not do it. */
  parts?(wish: Input): Parts
  /** What its button says before the name, as in `Change image of`. */
  verb(wish: Input): string
  /** References should be names by now. Never a secret. */
  words(wish: Wish): ActionWords
  /** One a line, ready to paste into a POSIX shell. Secrets are masked or come by stdin. */
  commands(wish: Wish): string[]
  /** The same without passwords, keys, tokens and what secrets hold: as the screen may show it. */
  withoutSecrets(wish: Wish): Wish
  /** As it may be written down. */
  forAudit(wish: Wish): Wish
}

type AnyAction = z.ZodObject<{ kind: z.ZodLiteral<string> }>
type Describing<Schema extends AnyAction> = ActionDescription<z.infer<Schema>, z.input<Schema>>

/** Describes a kind of action: `main/actions/registry.ts` says how it is previewed and run. */
export function describeAction<Schema extends AnyAction>(
  schema: Schema,
  about: NoInfer<Pick<Describing<Schema>, 'verb' | 'words' | 'commands'> & Partial<Describing<Schema>>>,
): { readonly schema: Schema } & Describing<Schema> {
  const withoutSecrets = (wish: z.infer<Schema>) => about.withoutSecrets?.(wish) ?? wish
  return { schema, forAudit: withoutSecrets, ...about, withoutSecrets }
}

/** A service, node or other thing by id or name. */
export const reference = z.string().trim().min(1).max(256)

/** Confirms that a service may be separated from its data. Without it, such an action is refused with `data.atRisk`. */
export const acceptDataLoss = z.boolean().optional()

/** Words for what is done to one thing. */
export const on =
  (kind: TargetKind) =>
  (name: string, title: string, clause: string): ActionWords => ({
    title,
    clause,
    target: { kind, id: null, name },
  })
