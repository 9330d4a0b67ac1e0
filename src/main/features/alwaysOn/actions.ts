// The move to the always-on host as an action, and the resumption of a move that was interrupted.
import type { ActionOf } from '../../../shared/actions/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { counted } from '../../core/actions/consequence.ts'
import { defineAction } from '../../core/actions/define.ts'
import { takeSteps } from '../../core/actions/steps.ts'
import type { HostLink } from './hostLink.ts'
import { moveStep, prepareMove, type Move, type MoveParts } from './move.ts'
import type { AlwaysOnTools } from './tools.ts'

type MoveAction = ActionOf<'alwaysOn.move'>

const move = defineAction<'alwaysOn.move', AlwaysOnTools>({
  needsEngine: false,
  preview: async (action, { tools }) => tools.alwaysOn.preview(action),
  run: (action, { tools, signal }) => tools.alwaysOn.start(action, signal),
})

export class Moves {
  readonly #link: HostLink
  readonly #parts: () => MoveParts
  #isRunning = false

  constructor(link: HostLink, parts: () => MoveParts) {
    this.#link = link
    this.#parts = parts
  }

  get isRunning(): boolean {
    return this.#isRunning
  }

  tools({ id, name }: ActionTools['connection']): AlwaysOnTools['alwaysOn'] {
    return {
      preview: ({ resume, heartbeat }) => {
        const host = this.#link.require().name
        const text = resume
          ? `Rules that ${host} confirms are removed from this computer.`
          : `The rules of ${name}${heartbeat ? ' and the heartbeat' : ''} move to ${host}.`
        const detail = resume ? '' : 'Credentials, stacks and webhooks are copied, unless the host has them.'
        return {
          title: `Move ${name} to ${host}?`,
          intro: 'Settings ▸ Always-on host lists what would move.',
          consequences: [{ tone: 'ok', text, detail }],
          confirm: `Move ${name}`,
          destructive: false,
          typedName: null,
          note: null,
        }
      },
      start: async (action, signal) => {
        if (this.#isRunning)
          throw new AppError('engine.conflict', 'Another move to the always-on host is running.', {
            hint: 'Wait until it has finished.',
          })
        this.#isRunning = true
        return this.#accept(id, action, signal).catch((error: unknown) => {
          this.#isRunning = false
          throw error
        })
      },
    }
  }

  async #accept(connectionId: string, action: MoveAction, signal: AbortSignal): Promise<Accepted> {
    const parts = this.#parts()
    const { handovers, clusters } = parts
    const connection = clusters.connection(connectionId)
    let operationId = ''
    const prepare = async (): Promise<Move> => {
      const unresolved = handovers.describe(connectionId)
      if (unresolved !== null)
        throw new AppError('engine.conflict', `An earlier move is not finished. ${unresolved}.`, {
          hint: 'It finishes automatically once the host responds. Move again after that.',
        })
      // A host of another version could drop state that a rule needs.
      const host = await this.#link.use((far) => this.#link.requireSameVersion(far))
      const options = { heartbeat: action.heartbeat, operationId: () => operationId, signal }
      return prepareMove(connection, host, parts, options)
    }
    const { steps, closing } = action.resume ? this.#resume(connectionId) : await prepare()
    return {
      action,
      target: { kind: 'cluster', id: connectionId, name: connection.name },
      warnings: [],
      undo: null,
      follow: { kind: 'steps', run: (tools, stop) => takeSteps(steps, closing, tools, stop) },
      begun: (id) => void (operationId = id),
      ended: () => void (this.#isRunning = false),
      leftovers: () => {
        const unresolved = handovers.describe(connectionId)
        return unresolved === null ? [] : [`${unresolved}; to finish the move, start Swarmdeck again`]
      },
    }
  }

  #resume(connectionId: string): Move {
    const { handovers } = this.#parts()
    const host = this.#link.require().name
    let result = { moved: 0, problems: new Array<string>() }
    const summary = (): string => `${counted(result.moved, 'rule')} moved to ${host}`
    return {
      steps: [
        moveStep('Hand over the rules', async () => (result = await handovers.resume(connectionId)).problems),
      ],
      closing: {
        done: () => ({ state: result.problems.length === 0 ? 'converged' : 'failed', detail: summary() }),
        standing: () => handovers.describe(connectionId) ?? summary(),
      },
    }
  }
}

export const alwaysOnActions = {
  'alwaysOn.move': move,
}
