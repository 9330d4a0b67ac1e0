// The action that moves a cluster to the always-on host, or resumes an interrupted move.
import type { ActionOf } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { pluralize } from '#core/actions/previewText.ts'
import { defineAction } from '#core/actions/defineAction.ts'
import { runSteps } from '#core/actions/steps.ts'
import type { HostConnection } from './hostConnection.ts'
import { moveStep, prepareMove, type Move, type MoveDeps } from './moveCluster.ts'
import { authorizeAction } from './nodeAccess/authorizeAction.ts'
import type { AlwaysOnTools } from './tools.ts'

type MoveAction = ActionOf<'alwaysOn.move'>

const move = defineAction<'alwaysOn.move', AlwaysOnTools>({
  needsEngine: false,
  preview: async (action, { tools }) => tools.alwaysOn.preview(action),
  run: (action, { tools, signal }) => tools.alwaysOn.start(action, signal),
})

const unmark = defineAction<'alwaysOn.unmark', AlwaysOnTools>({
  preview: async (_, { tools }) => ({
    title: `Forget ${tools.markers.get(tools.connection.id)?.name ?? 'the always-on host'}?`,
    intro:
      'The swarm will no longer name this host, for anyone. Do this only if the host is gone for good: it does not stop the host or remove its SSH key.',
    consequences: [],
    confirm: 'Forget host',
  }),
  run: async (action, { tools: { markers, connection } }) => {
    await markers.remove(connection.id)
    return {
      action,
      target: { kind: 'cluster', id: connection.id, name: connection.name },
      warnings: [],
      undo: null,
      follow: { kind: 'nothing', detail: 'The swarm no longer names an always-on host' },
    }
  },
})

export class Moves {
  readonly #connection: HostConnection
  readonly #deps: () => MoveDeps
  readonly #assertIdle: () => void
  readonly #onMoved: (connectionId: string) => void
  #isRunning = false

  /** @param assertIdle throws if a move, an install, an update or an uninstall is running */
  constructor(
    hostConnection: HostConnection,
    getDeps: () => MoveDeps,
    assertIdle: () => void,
    onMoved: (connectionId: string) => void,
  ) {
    this.#onMoved = onMoved
    this.#assertIdle = assertIdle
    this.#connection = hostConnection
    this.#deps = getDeps
  }

  get isRunning(): boolean {
    return this.#isRunning
  }

  tools({ id, name }: ActionTools['connection']): AlwaysOnTools['alwaysOn'] {
    return {
      preview: ({ resume, heartbeat }) => {
        const host = this.#connection.require().name
        const text = resume
          ? `Each rule will stay on this computer until ${host} confirms receipt.`
          : `${name}’s rules${heartbeat ? ' and the heartbeat' : ''} will move to ${host}.`
        const detail = resume
          ? ''
          : 'The host reads stacks from the swarm. Missing credentials, alert channels and the stack variables that rules need will be copied.'
        return {
          title: `Move ${name} to ${host}?`,
          intro: 'To see which items would move, open Settings ▸ Always-on host.',
          consequences: [{ tone: 'ok', text, detail }],
          confirm: `Move ${name}`,
        }
      },
      start: async (action, signal) => {
        this.#assertIdle()
        this.#isRunning = true
        return this.#accept(id, action, signal).catch((error: unknown) => {
          this.#isRunning = false
          throw error
        })
      },
    }
  }

  async #accept(connectionId: string, action: MoveAction, signal: AbortSignal): Promise<AcceptedAction> {
    const deps = this.#deps()
    const { handovers, clusters } = deps
    const connection = clusters.connection(connectionId)
    let operationId = ''
    const prepare = async (): Promise<Move> => {
      const unresolved = handovers.describe(connectionId)
      if (unresolved !== null)
        throw new AppError('engine.conflict', `An earlier move is not finished. ${unresolved}.`, {
          hint: 'The earlier move will finish automatically when the host responds. Try again after that.',
        })
      const host = await this.#connection.use(async (remote) => remote)
      const options = { heartbeat: action.heartbeat, operationId: () => operationId, signal }
      return prepareMove(connection, host, deps, options)
    }
    const { steps, closing } = action.resume ? this.#resume(connectionId) : await prepare()
    return {
      action,
      target: { kind: 'cluster', id: connectionId, name: connection.name },
      warnings: [],
      undo: null,
      follow: { kind: 'steps', run: (tools, stop) => runSteps(steps, closing, tools, stop) },
      onStart: (id) => void (operationId = id),
      onEnd: (state) => {
        this.#isRunning = false
        if (state === 'converged') this.#onMoved(connectionId)
      },
      leftovers: () => {
        const unresolved = handovers.describe(connectionId)
        return unresolved === null ? [] : [`${unresolved}; to finish the move, start Swarmdeck again`]
      },
    }
  }

  #resume(connectionId: string): Move {
    const { handovers } = this.#deps()
    const host = this.#connection.require().name
    let result = { moved: 0, problems: new Array<string>() }
    const summary = (): string => `${pluralize(result.moved, 'rule')} moved to ${host}`
    return {
      steps: [
        moveStep('Transfer the rules', async () => (result = await handovers.resume(connectionId)).problems),
      ],
      closing: {
        done: () => ({ state: result.problems.length === 0 ? 'converged' : 'failed', detail: summary() }),
        describeState: () => handovers.describe(connectionId) ?? summary(),
      },
    }
  }
}

export const alwaysOnActions = {
  'alwaysOn.move': move,
  'alwaysOn.authorize': authorizeAction,
  'alwaysOn.unmark': unmark,
}
