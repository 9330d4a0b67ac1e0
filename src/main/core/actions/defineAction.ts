// Types and helpers for implementing an action's `preview` and `run`. The schema and description of each
// action are in `shared/actions`.
import type { Action, ActionKind, ActionOf } from '#shared/actions/index.ts'
import type { ActionPreview } from '#shared/state/operation.ts'
import type { Engine } from '../docker/engine.ts'
import type { AcceptedAction } from './acceptedAction.ts'
import type { ActionTools } from './actionTools.ts'
import type { Proposal } from './proposal.ts'

export interface ActionContext<Tools = ActionTools> {
  readonly engine: Engine
  readonly tools: Tools
  readonly signal: AbortSignal
}

export const PREVIEW_DEFAULTS = { intro: '', destructive: false, typedName: null, note: null } as const
type OptionalField = keyof typeof PREVIEW_DEFAULTS | 'commands'

/** Set `commands` if the equivalent CLI commands cannot be derived from the action alone. */
export type PreviewBody = Omit<ActionPreview, OptionalField | 'asOf'> &
  Partial<Pick<ActionPreview, OptionalField>>

export interface ActionDefinition<Input extends Action, Tools = ActionTools> {
  /**
   * Set to false if the action opens its own connections. Such an action must not use `context.engine`,
   * because Docker may be down.
   */
  readonly needsEngine?: false
  /**
   * Names the action's service if no other service can be a reason to refuse the action. `run` then waits only
   * for a read of that service and the nodes, which is much faster in a large swarm.
   */
  readonly onlyService?: (action: Input) => string
  /** Returns the changes to services and nodes, which the preflight checks before `preview` and `run`. */
  readonly propose?: ((action: Input, context: ActionContext<Tools>) => Promise<Proposal>) | undefined
  /** Describes the effects without changing anything. Throws if it is already clear that `run` would fail. */
  readonly preview: (action: Input, context: ActionContext<Tools>) => Promise<PreviewBody>
  /** Resolves once Docker has accepted the request. Docker may still be applying the change. */
  readonly run: (action: Input, context: ActionContext<Tools>) => Promise<AcceptedAction>
}

export type ActionTable<Tools = ActionTools> = {
  readonly [Kind in ActionKind]: ActionDefinition<ActionOf<Kind>, Tools>
}

export const defineAction = <Kind extends ActionKind, Tools = ActionTools>(
  definition: ActionDefinition<ActionOf<Kind>, Tools>,
): ActionDefinition<ActionOf<Kind>, Tools> => definition

/** Wraps actions that need feature-specific dependencies, so that callers only have to pass `ActionTools`. */
export function bindTools<Table extends Partial<ActionTable<Tools>>, Tools = never>(
  actions: Table,
  extend: (tools: ActionTools) => Tools,
): Pick<ActionTable, keyof Table & ActionKind>
export function bindTools<Tools>(
  actions: Record<string, ActionDefinition<never, Tools>>,
  extend: (tools: ActionTools) => Tools,
): object {
  const bind = ({
    propose,
    preview,
    run,
    ...rest
  }: ActionDefinition<never, Tools>): ActionDefinition<never> => {
    const extended = (context: ActionContext) => ({ ...context, tools: extend(context.tools) })
    return {
      ...rest,
      propose: propose && ((action, context) => propose(action, extended(context))),
      preview: (action, context) => preview(action, extended(context)),
      run: (action, context) => run(action, extended(context)),
    }
  }
  return Object.fromEntries(Object.entries(actions).map(([kind, definition]) => [kind, bind(definition)]))
}
