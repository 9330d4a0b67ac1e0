// Building blocks for contracts. A method is a query (reads), a command (writes) or a stream (many responses).
import type { z } from 'zod'
import type { Access, FindRequirement, AccessRequirement } from '../access/access.ts'
import type { TokenStackScope, StackResources } from '../access/stackScope.ts'

type Schema = z.ZodType

/** Access requirements that depend on the input. */
export interface Needs<I extends Schema = Schema> {
  needs?(input: z.output<I>, find: FindRequirement): AccessRequirement
}
interface StackInputRule<I extends Schema> {
  /** Returns the objects that must belong to the token's stacks. */
  about(input: z.output<I>): StackResources
  /**
   * If true, the call needs the same access as changing the objects, even if it only reads them (an action
   * preview, for example). If several stacks share an object, the token needs access to all of them.
   */
  readonly toChange?: boolean
}
interface StackOutputRule<I extends Schema, O extends Schema> {
  /** Filters the response down to the token's stacks. */
  show(response: z.output<O>, scope: TokenStackScope, input: z.output<I>): z.output<O>
}
/** Defines who may call a method, and which parts of the response a token may see. */
export interface Rules<I extends Schema = Schema, O extends Schema = Schema>
  extends AccessRequirement, Needs<I> {
  /** Removes the parts of a response that the caller may not see, based on the caller's role and clusters. */
  show?(response: z.output<O>, access: Access): z.output<O>
  /** Exempts the response from `maskForViewer`, as for logs. */
  readonly isVerbatim?: boolean
  /** Rules for tokens that are limited to specific stacks. If omitted, such tokens are rejected. See `stackAccessRules.ts`. */
  readonly stacks?:
    | (StackInputRule<I> & Partial<StackOutputRule<I, O>>)
    | (Partial<StackInputRule<I>> & StackOutputRule<I, O>)
}

export interface Query<I extends Schema = Schema, O extends Schema = Schema> {
  readonly kind: 'query'
  readonly input: I
  readonly output: O
  readonly rules: Rules<I, O>
}
export interface Command<I extends Schema = Schema, O extends Schema = Schema> {
  readonly kind: 'command'
  readonly input: I
  readonly output: O
  readonly rules: Rules<I, O>
}
/**
 * How a stream behaves when its reader is slower than its source.
 * - `lossless`: the source waits until the reader is ready for more (logs).
 * - `coalesced`: queued items are combined by the handler's `merge` (changes).
 * - `latest`: a queued item is replaced by the newer one (metrics).
 */
export type Delivery = 'lossless' | 'coalesced' | 'latest'
export interface Stream<I extends Schema = Schema, O extends Schema = Schema> {
  readonly kind: 'stream'
  readonly delivery: Delivery
  readonly input: I
  readonly output: O
  readonly rules: Rules<I, O>
}
export type Method = Query | Command | Stream
export type Contract = Readonly<Record<string, Readonly<Record<string, Method>>>>

export const query = <I extends Schema, O extends Schema>(
  input: I,
  output: O,
  rules: Rules<NoInfer<I>, NoInfer<O>> = {},
): Query<I, O> => ({ kind: 'query', input, output, rules })
export const command = <I extends Schema, O extends Schema>(
  input: I,
  output: O,
  rules: Rules<NoInfer<I>, NoInfer<O>> = {},
): Command<I, O> => ({ kind: 'command', input, output, rules })
export const stream = <I extends Schema, O extends Schema>(
  delivery: Delivery,
  input: I,
  output: O,
  rules: Rules<NoInfer<I>, NoInfer<O>> = {},
): Stream<I, O> => ({ kind: 'stream', delivery, input, output, rules })

/**
 * A caller passes `InputOf` and may omit fields that have defaults. A handler receives `ParsedInputOf`, with
 * the defaults filled in.
 */
export type InputOf<M extends Method> = z.input<M['input']>
export type ParsedInputOf<M extends Method> = z.output<M['input']>
export type OutputOf<M extends Method> = z.output<M['output']>
