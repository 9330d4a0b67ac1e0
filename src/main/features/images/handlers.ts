// Handlers that list the images on nodes and check registries for newer versions.
import { demoRegistry } from '../../../demo/registryTags.ts'
import type { Handlers } from '#shared/contract/index.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { findNewerTags, type NewerTagDeps } from './newerTags.ts'
import { readImages } from './readImages.ts'
import type { Clusters } from '#core/state/clusters.ts'
import type { ClusterState } from '#core/state/clusterState.ts'

interface ImageHandlerDeps {
  readonly clusters: Clusters
  readonly tools: (connection: ActionTools['connection']) => ActionTools
  readonly newer: NewerTagDeps
}

export const imagesHandlers = ({ clusters, tools, newer }: ImageHandlerDeps): Handlers['images'] => ({
  read: async function* ({ connectionId, sizes }, { signal }) {
    const engine = await clusters.engine(connectionId, signal)
    const state = await clusters.get(connectionId).feed.synced(signal)
    const { id, name } = clusters.connection(connectionId)
    yield* readImages({ engine, state, tools: tools({ id, name }) }, { sized: sizes }, signal)
  },
  newer: async function* ({ connectionId, images }, { signal }) {
    const state = await clusters.get(connectionId).feed.synced(signal)
    yield* findNewerTags(isDemo(state) ? demoDeps : newer, images, signal)
  },
})

/** Detects the demo swarm by an engine label, which works for any type of connection. */
const isDemo = ({ nodes }: ClusterState): boolean =>
  [...nodes.values()].some(({ engineLabels }) => engineLabels['swarmdeck.demo'] === 'true')

const demoDeps: NewerTagDeps = {
  store: { get: () => null, save: () => {} },
  registry: { ...demoRegistry, builtAt: async () => null },
  login: async () => null,
}
