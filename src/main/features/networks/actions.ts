import { commandLine } from '#shared/actions/index.ts'
import { defineAction } from '#core/actions/defineAction.ts'
import { listNetworks } from '#core/state/read/networks.ts'
import { createNetwork, readNetworkContext, removeNetwork } from './networkActions.ts'
import { createNetworkPreview, removeNetworkPreview } from './networkPreviews.ts'

const create = defineAction<'network.create'>({
  preview: async (action, { engine, tools, signal }) => {
    const { nodes } = await tools.clusterState(signal)
    return createNetworkPreview(action, await listNetworks(engine, signal), [...nodes.values()])
  },
  run: (action, { engine, signal }) => createNetwork(engine, action, signal),
})

const remove = defineAction<'network.remove'>({
  preview: async (action, { engine, signal }) => {
    const context = await readNetworkContext(engine, action.network, signal)
    return {
      ...removeNetworkPreview(context),
      commands: commandLine({ ...action, network: context.network.name }),
    }
  },
  run: (action, { engine, signal }) => removeNetwork(engine, action, signal),
})

export const networkActions = {
  'network.create': create,
  'network.remove': remove,
}
