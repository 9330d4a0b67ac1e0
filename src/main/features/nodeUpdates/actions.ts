import { AppError } from '#shared/errors.ts'
import { formatList } from '#core/actions/previewText.ts'
import { defineAction } from '#core/actions/defineAction.ts'
import { runSteps, type Step, type StepsSummary } from '#core/actions/steps.ts'
import { retryDuringElection } from '#core/state/leaderElection.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { readSwarm } from '../cluster/index.ts'
import type { RunState } from './nodeUpdateContext.ts'
import { updateNode } from './updateNode.ts'
import { selectNodes } from './updatePlan.ts'
import { previewUpdate } from './updatePreview.ts'
import type { UpdateTools } from './updateTools.ts'

const updateNodes = defineAction<'node.update', UpdateTools>({
  preview: previewUpdate,
  run: async (action, { engine, tools, signal }) => {
    const { running, quitSignal, cache } = tools.updates
    const all = await retryDuringElection(() => listNodes(engine, signal), signal)
    const { ID: swarmId } = await readSwarm(engine, signal)
    const assertNotRunning = (): void => {
      if (running.has(swarmId))
        throw new AppError('engine.conflict', 'The nodes of this swarm are already being updated.', {
          hint: 'Wait for that update to finish.',
        })
    }
    assertNotRunning()
    const nodes = selectNodes(all, action, tools.caller.ruleId !== undefined)
    const run: RunState = {
      updated: [],
      excluded: 0,
      notes: [],
      nodeState: null,
      restoresOnFailure: false,
      brokenRoutes: null,
    }
    const steps = nodes.map((node, index): Step => ({
      title: `Update ${node.hostname}`,
      async *run(cluster, stopSignal) {
        const progress = { done: index, total: nodes.length }
        yield { detail: `Checking ${node.hostname} for updates`, progress }
        try {
          const outcome = yield* updateNode({
            node,
            action,
            tools,
            cluster,
            run,
            stopSignal,
            signal: quitSignal,
          })
          if (outcome.state !== 'stopped')
            yield { detail: outcome.detail, progress: { ...progress, done: index + 1 } }
          return outcome
        } catch (error) {
          if (quitSignal.aborted || (stopSignal.aborted && error === stopSignal.reason))
            return { state: 'stopped' }
          throw error
        } finally {
          cache.invalidate(node.id)
        }
      },
    }))
    const leftovers = () => (run.nodeState === null ? [] : [run.nodeState])
    const describeState = () =>
      [
        ...leftovers(),
        run.updated.length === 0 ? 'No node was updated' : `Updated ${formatList(run.updated)}`,
        ...run.notes,
      ].join('. ')
    const summary: StepsSummary = {
      describeState,
      done: () => ({
        state: run.excluded === nodes.length ? 'failed' : 'converged',
        detail:
          run.updated.length + run.notes.length === 0 ? 'The nodes are already up to date' : describeState(),
      }),
    }
    return {
      target: { kind: 'cluster', id: swarmId, name: tools.connection.name },
      follow: {
        kind: 'steps',
        async *run(cluster, stopSignal) {
          assertNotRunning()
          running.add(swarmId)
          try {
            yield* runSteps(steps, summary, cluster, stopSignal)
          } finally {
            running.delete(swarmId)
          }
        },
      },
      warnings: [],
      undo: null,
      action,
      leftovers,
    }
  },
})

export const nodeUpdateActions = { 'node.update': updateNodes }
