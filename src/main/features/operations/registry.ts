import { commandLine, type Action, type ActionKind, type ActionOf } from '../../../shared/actions/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { ActionPreview } from '../../../shared/model/operation.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import type { ActionDefinition, ActionTable, Asked } from '../../core/actions/define.ts'
import type { ActionTools } from '../../core/actions/tools.ts'

export interface ActionRegistry<Tools = ActionTools> {
  /** Connects only if the action uses the engine. */
  readonly engineFor: (action: Action, connect: () => Promise<Engine>) => Promise<Engine>
  readonly preview: (action: Action, asked: Asked<Tools>) => Promise<ActionPreview>
  readonly run: (action: Action, asked: Asked<Tools>) => Promise<Accepted>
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
    preview: async (action, asked) => {
      const asOf = new Date().toISOString()
      const body = await find(action.kind).preview(action, asked)
      return { ...body, commands: body.commands ?? commandLine(action), asOf }
    },
    run: (action, asked) => find(action.kind).run(action, asked),
  }
}
