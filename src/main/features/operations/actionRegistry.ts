import { commandLine, type Action, type ActionKind, type ActionOf } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import type { ActionPreview } from '#shared/state/operation.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import {
  PREVIEW_DEFAULTS,
  type ActionDefinition,
  type ActionTable,
  type ActionContext,
} from '#core/actions/defineAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'

export interface ActionRegistry<Tools = ActionTools> {
  /** Calls `connect` only if the action needs the cluster's Docker API. Otherwise returns a placeholder. */
  readonly engineFor: (action: Action, connect: () => Promise<Engine>) => Promise<Engine>
  readonly onlyService: (action: Action) => string | undefined
  readonly preview: (action: Action, context: ActionContext<Tools>) => Promise<ActionPreview>
  readonly run: (action: Action, context: ActionContext<Tools>) => Promise<AcceptedAction>
}

export const UNUSED_ENGINE: Engine = {
  get docker(): never {
    throw new AppError('internal', 'This action opens its own connections.')
  },
  apiVersion: '',
  engineVersion: '',
}

/** Creates a registry that previews or runs an action by looking up its `kind` in the table. */
export function createActionRegistry<Tools extends ActionTools>(
  table: () => ActionTable<Tools>,
): ActionRegistry<Tools> {
  const find = <Kind extends ActionKind>(kind: Kind): ActionDefinition<ActionOf<Kind>, Tools> => table()[kind]
  const checkProposal = async (action: Action, context: ActionContext<Tools>): Promise<void> => {
    const proposal = await find(action.kind).propose?.(action, context)
    if (proposal !== undefined) await context.tools.preflight(proposal, context)
  }
  return {
    engineFor: async ({ kind }, connect) => (find(kind).needsEngine === false ? UNUSED_ENGINE : connect()),
    onlyService: (action) => find(action.kind).onlyService?.(action),
    preview: async (action, context) => {
      const asOf = new Date().toISOString()
      const body = await find(action.kind).preview(action, context)
      await checkProposal(action, context)
      return { ...PREVIEW_DEFAULTS, ...body, commands: body.commands ?? commandLine(action), asOf }
    },
    run: async (action, context) => {
      await checkProposal(action, context)
      return find(action.kind).run(action, context)
    },
  }
}
