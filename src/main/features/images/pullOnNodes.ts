// Pulls an image on nodes in advance, so that tasks can start immediately.
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { consequence, counted } from '../../core/actions/consequence.ts'
import type { PreviewBody } from '../../core/actions/define.ts'
import { naming, takeEach } from '../../core/actions/takeEach.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { nodesOf } from '../storage/index.ts'
import { parseImage } from '../../core/docker/imageReference.ts'
import { pullImage } from '../../core/images/pullImage.ts'

type Wish = ActionOf<'image.pull'>

/** Errors: `engine.notFound` for an unknown node. */
export async function previewPull(
  state: ClusterState,
  { image, nodes }: Wish,
  tools: Pick<ActionTools, 'logins'>,
): Promise<PreviewBody> {
  const { length } = nodesOf(state, nodes)
  const { registry } = parseImage(image)
  const hasLogin = (await tools.logins(image)) !== null
  return {
    title: `Pull ${image}?`,
    intro: '',
    consequences: [
      consequence(
        'busy',
        `${counted(length, 'node')} ${length === 1 ? 'pulls' : 'pull'} it from ${registry}.`,
        hasLogin
          ? 'Uses your credentials for this registry.'
          : 'No credentials were found for this registry.',
      ),
    ],
    confirm: 'Pull image',
    destructive: false,
    typedName: null,
    note: null,
  }
}

/** Errors: `engine.notFound` for an unknown node. */
export async function pullOnNodes(
  state: ClusterState,
  wish: Wish,
  tools: Pick<ActionTools, 'logins' | 'nodeHost'>,
): Promise<Accepted> {
  const { image } = wish
  const nodes = nodesOf(state, wish.nodes)
  const places = nodes.map((node) => ({
    title: `Pull ${image} on ${node.hostname}`,
    take: async (signal: AbortSignal) => {
      const pull = async (): Promise<void> => {
        const host = await tools.nodeHost(node.id, signal)
        await pullImage(await host.engine(signal), image, tools.logins, signal)
      }
      await naming(node.hostname, pull())
      return { state: 'done', detail: 'Pulled' } as const
    },
  }))
  const words = (done: number, all: number): string => `Pulled on ${done} of ${counted(all, 'node')}`
  return {
    target: { kind: 'image', id: null, name: image },
    follow: { kind: 'steps', run: (tools, stop) => takeEach(places, words, tools, stop) },
    warnings: [],
    undo: null,
    action: { ...wish, nodes: nodes.map(({ hostname }) => hostname) },
  }
}
