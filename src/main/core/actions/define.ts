// How a kind of action is looked at and done. What is known of it without a cluster stands in `shared/actions`.
import type { Action, ActionKind, ActionOf } from '../../../shared/actions/index.ts'
import type { ActionPreview } from '../../../shared/model/operation.ts'
import type { Engine } from '../docker/engine.ts'
import type { Accepted, ActionTools } from './accepted.ts'

export interface Asked {
  readonly engine: Engine
  readonly tools: ActionTools
  readonly signal: AbortSignal
}

/** `commands`: where the action alone does not hold all that they name. */
export type PreviewBody = Omit<ActionPreview, 'commands' | 'asOf'> & Partial<Pick<ActionPreview, 'commands'>>

export interface ActionDefinition<Wish extends Action> {
  /** False for what opens its own links: the connected engine may not run yet, and `asked.engine` is not to be used. */
  readonly needsEngine?: false
  /** What it would do. Changes nothing. Errors: those it would be refused with, as far as they can be told before. */
  preview(wish: Wish, asked: Asked): Promise<PreviewBody>
  /** Resolves once the engine has accepted it; `follow` tells how to see what comes of it. */
  run(wish: Wish, asked: Asked): Promise<Accepted>
}

export const defineAction = <Kind extends ActionKind>(
  definition: ActionDefinition<ActionOf<Kind>>,
): ActionDefinition<ActionOf<Kind>> => definition
