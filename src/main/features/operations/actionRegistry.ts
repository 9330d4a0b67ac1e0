import { commandLine, type Action, type ActionKind, type ActionOf } from '../../../shared/actions/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { ActionPreview } from '../../../shared/model/operation.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { AcceptedAction } from '../../core/actions/acceptedAction.ts'
import type { ActionDefinition, ActionTable, ActionContext } from '../../core/actions/defineAction.ts'
import type { ActionTools } from '../../core/actions/tools.ts'

export interface ActionRegistry<Tools = ActionTools> {
  /** Connects only if the action uses the engine. */
  readonly engineFor: (action: Action, connect: () => Promise<Engine>) => Promise<Engine>
  readonly preview: (action: Action, context: ActionContext<Tools>) => Promise<ActionPreview>
  readonly run: (action: Action, context: ActionContext<Tools>) => Promise<AcceptedAction>
}

const UNUSED_ENGINE: Engine = {
  get docker(): never {
    throw new AppError('internal', 'This action opens its own connections.')
  },
  apiVersion: '',
  engineVersion: '',
}

/** Dispatches an action to the definition of its kind. */
export function createActionRegistry<Tools>(table: () => ActionTable<Tools>): ActionRegistry<Tools> {
  const find = <Kind extends ActionKind>(kind: Kind): ActionDefinition<ActionOf<Kind>, Tools> => table()[kind]
  return {
    engineFor: async ({ kind }, connect) => (find(kind).needsEngine === false ? UNUSED_ENGINE : connect()),
    preview: async (action, context) => {
      const asOf = new Date().toISOString()
      const body = await find(action.kind).preview(action, context)
      return { ...body, commands: body.commands ?? commandLine(action), asOf }
    },
    run: (action, context) => find(action.kind).run(action, context),
  }
}
