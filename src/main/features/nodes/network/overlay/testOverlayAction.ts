// End-to-end network test: containers on all nodes send HTTP requests to each other over a temporary overlay
// network.
import { AppError } from '#shared/errors.ts'
import { capitalize } from '#shared/text/strings.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { consequence } from '#core/actions/previewText.ts'
import { defineAction } from '#core/actions/defineAction.ts'
import { runSteps, type StepProgress, type Outcome, type Step } from '#core/actions/steps.ts'
import { streamOutput } from '#core/actions/streamOutput.ts'
import type { NodeTools } from '../../nodeTools.ts'
import { probeOverlay, checkOverlayResult, toOverlayTest } from './probeOverlay.ts'
import { findMeshProblem, summarizeMesh } from './summarizeMesh.ts'

/** Label value used to find services and networks left behind by an interrupted test. */
const testId = 'network-test'

/** Maps node IDs to hostnames for the nodes that are ready and active, and so can run a test container. */
const getActiveNodeNames = ({ nodes }: ReturnType<StepTools['state']>): Map<string, string> =>
  new Map(
    [...nodes.values()]
      .filter(({ state, availability }) => state === 'ready' && availability === 'active')
      .map(({ id, hostname }) => [id, hostname]),
  )

export const testOverlay = defineAction<'cluster.testOverlay', NodeTools>({
  preview: async (_, { tools, signal }) => {
    const count = getActiveNodeNames(await tools.clusterState(signal)).size
    return {
      title: 'Test the overlay network?',
      intro: 'Temporary containers will send requests to each other across the nodes.',
      consequences: [
        consequence(
          'busy',
          `A test container will start on ${count === 1 ? 'the active node' : `each of the ${count} active nodes`}.`,
          'The containers will fetch a page from each other, from a virtual IP and from a published port.',
        ),
        consequence('ok', 'The test services and network will be removed afterward.'),
      ],
      confirm: 'Test overlay',
    }
  },
  run: async ({ kind, image }, { tools, signal }) => {
    const state = await tools.clusterState(signal)
    if (getActiveNodeNames(state).size === 0)
      throw new AppError('input.invalid', 'The overlay test needs an active node.')
    let summary = ''
    const steps: Step[] = [
      {
        title: 'Send requests between containers',
        async *run(stepTools, stop): AsyncGenerator<StepProgress, Outcome> {
          const engine = await stepTools.engine(stop)
          const names = getActiveNodeNames(stepTools.state())
          const probed = yield* streamOutput((report) =>
            probeOverlay(
              {
                engine,
                names,
                image,
                name: 'swarmdeck-network-test',
                id: testId,
                options: {},
                getNodeHost: (nodeId) => tools.nodeHost(nodeId, stop),
                canSkipNode: () => true,
                timeoutMs: 0,
                report,
              },
              stop,
            ),
          )
          if (probed.pairs.length === 0 && probed.mesh.every(({ virtualIp }) => virtualIp === 'untested'))
            throw new AppError('engine.failed', 'No overlay routes were tested.', {
              hint: 'Check that at least two nodes are active and that Swarmdeck can connect to them, then try again.',
            })
          tools.network.addOverlay(toOverlayTest(probed, { names, image }))
          const routes = checkOverlayResult(probed, names)
          const problem = findMeshProblem(probed.mesh)
          if (problem !== null) throw new AppError('engine.failed', problem.message, { hint: problem.hint })
          const mesh = summarizeMesh(probed.mesh)
          summary = capitalize(names.size === 1 ? mesh : `${routes}; ${mesh}`)
          return { state: 'done', detail: summary }
        },
      },
    ]
    const summaries = {
      done: () => summary,
      describeState: () => 'The overlay test has stopped',
    }
    return {
      target: { kind: 'cluster', id: null, name: tools.connection.name },
      follow: {
        kind: 'steps',
        run: (stepTools, stopSignal) => runSteps(steps, summaries, stepTools, stopSignal),
      },
      warnings: [],
      undo: null,
      action: { kind, image },
    }
  },
})
