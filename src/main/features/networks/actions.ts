import { commandLine } from '../../../shared/actions/index.ts'
import { defineAction } from '../../core/actions/define.ts'
import { listNetworks } from '../../core/state/read/networks.ts'
import { createNetwork, networkScene, removeNetwork } from './networkActions.ts'
import { createNetworkPreview, removeNetworkPreview } from './networkPreviews.ts'

const create = defineAction<'network.create'>({
  preview: async (wish, { engine, tools, signal }) => {
    const { nodes } = await tools.picture(signal)
    return createNetworkPreview(wish, await listNetworks(engine, signal), [...nodes.values()])
  },
  run: (wish, { engine, signal }) => createNetwork(engine, wish, signal),
})

const remove = defineAction<'network.remove'>({
  preview: async (wish, { engine, signal }) => {
    const scene = await networkScene(engine, wish.network, signal)
    return { ...removeNetworkPreview(scene), commands: commandLine({ ...wish, network: scene.network.name }) }
  },
  run: (wish, { engine, signal }) => removeNetwork(engine, wish, signal),
})

export const networkActions = {
  'network.create': create,
  'network.remove': remove,
}
