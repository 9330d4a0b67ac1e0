// Pulls an image on nodes in advance, so that tasks can start immediately.
import type { ActionOf } from '#shared/actions/index.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { consequence, pluralize } from '#core/actions/previewText.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import { withErrorPrefix, runBatch } from '#core/actions/runBatch.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { resolveNodes } from '../storage/index.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import { pullImage } from '#core/images/pullImage.ts'

type PullAction = ActionOf<'image.pull'>

/** Throws AppError `engine.notFound` if a node does not exist. */
export async function previewPull(
  state: ClusterState,
  { image, nodes }: PullAction,
  tools: Pick<ActionTools, 'logins'>,
): Promise<PreviewBody> {
  const { length } = resolveNodes(state, nodes)
  const { registry } = parseImage(image)
  const hasCredentials = (await tools.logins(image)) !== null
  return {
    title: `Pull ${image}?`,
    consequences: [
      consequence(
        'busy',
        `${pluralize(length, 'node')} will pull the image from ${registry}.`,
        hasCredentials
          ? 'Uses your credentials for this registry.'
          : 'No credentials were found for this registry.',
      ),
    ],
    confirm: 'Pull image',
  }
}

/** Throws AppError `engine.notFound` if a node does not exist. */
export async function pullOnNodes(
  state: ClusterState,
  action: PullAction,
  tools: Pick<ActionTools, 'logins' | 'nodeHost'>,
): Promise<AcceptedAction> {
  const { image } = action
  const nodes = resolveNodes(state, action.nodes)
  const steps = nodes.map((node) => ({
    title: `Pull ${image} on ${node.hostname}`,
    run: async (signal: AbortSignal) => {
      const pull = async (): Promise<void> => {
        const host = await tools.nodeHost(node.id, signal)
        await pullImage(await host.engine(signal), image, tools.logins, signal)
      }
      await withErrorPrefix(node.hostname, pull())
      return { state: 'done', detail: 'Pulled' } as const
    },
  }))
  const summarize = (done: number, all: number): string => `Pulled on ${done} of ${pluralize(all, 'node')}`
  return {
    target: { kind: 'image', id: null, name: image },
    follow: { kind: 'steps', run: (tools, stop) => runBatch(steps, summarize, tools, stop) },
    warnings: [],
    undo: null,
    action: { ...action, nodes: nodes.map(({ hostname }) => hostname) },
  }
}
