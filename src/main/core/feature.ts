import type { Caller, Handlers } from '#shared/contract/index.ts'
import type { ActionTable } from './actions/defineAction.ts'
import type { ActionTools } from './actions/actionTools.ts'
import type { Lease } from './store/crossProcessLease.ts'

/**
 * The return value of each feature's `index.ts` factory. It may also include services that other features
 * use.
 */
export interface Feature {
  readonly handlers?: Partial<Handlers>
  readonly actions?: Partial<ActionTable>
  /** The helpers that this feature makes available to all actions. */
  readonly tools?: (connection: ActionTools['connection'], caller: Caller) => Partial<ActionTools>
  /**
   * Starts the background jobs. Several Swarmdeck processes can share a data folder, and only the process that
   * holds the lease may run jobs. Each job must therefore check `lease` before it runs.
   * @returns a function that stops the jobs
   */
  readonly background?: (lease: Lease) => () => void
  /**
   * Called at shutdown, after operations have stopped. Connections stay open until this resolves or times
   * out.
   */
  readonly close?: () => void | Promise<unknown>
}

/**
 * Combines the types of one property (`Key`) of all features into an intersection type. The compiler can then
 * report any handler, action or tool that no feature provides.
 */
type Merged<Features, Key extends keyof Feature> = Features extends readonly [infer First, ...infer Rest]
  ? (First extends Record<Key, infer Value> ? Result<Value> : unknown) & Merged<Rest, Key>
  : unknown
type Result<Value> = Value extends (...args: never) => infer Returned ? Returned : Value

interface CombinedFeatures<Features> {
  readonly handlers: Merged<Features, 'handlers'>
  readonly actions: Merged<Features, 'actions'>
  readonly tools: (connection: ActionTools['connection'], caller: Caller) => Merged<Features, 'tools'>
  readonly background: (lease: Lease) => () => void
  /** Starts closing the features in reverse order, then waits for all of them. */
  readonly close: () => Promise<unknown>
}

export function combineFeatures<const Features extends readonly Feature[]>(
  features: Features,
): CombinedFeatures<Features>
export function combineFeatures(features: readonly Feature[]): CombinedFeatures<unknown> {
  const merge = (select: (feature: Feature) => object | undefined): unknown =>
    Object.assign({}, ...features.map(select))
  return {
    handlers: merge(({ handlers }) => handlers),
    actions: merge(({ actions }) => actions),
    tools: (connection, caller) => merge(({ tools }) => tools?.(connection, caller)),
    background: (lease) => {
      const stops = features.map(({ background }) => background?.(lease))
      return () => stops.forEach((stop) => stop?.())
    },
    close: () => Promise.all(features.toReversed().map(async ({ close }) => close?.())),
  }
}
