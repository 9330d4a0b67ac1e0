// Deploys, restores and removes stacks.
import { defineAction } from '../../core/actions/defineAction.ts'
import { deployNewest, deployNewestPreview } from './deployLatestCommit.ts'
import { deployPreview } from './deployPreview.ts'
import { deployStack } from './deployStack.ts'
import { removeStack } from './removeStack.ts'
import { removeStackPreview } from './removeStackPreview.ts'
import { restorePreview } from './restorePreview.ts'
import { restoreStack } from './restoreStack.ts'
import type { StackActionTools } from './stackActionTools.ts'

const deploy = defineAction<'stack.deploy', StackActionTools>({
  preview: (action, { engine, tools, signal }) =>
    deployPreview(engine, () => tools.clusterState(signal), action, tools, signal),
  run: (action, { engine, tools, signal }) => deployStack(engine, action, tools, signal),
})

const newest = defineAction<'stack.deployNewest', StackActionTools>({
  preview: (action, { tools, signal }) => deployNewestPreview(action, tools, signal),
  run: (action, { engine, tools, signal }) => deployNewest(engine, action, tools, signal),
})

const restore = defineAction<'stack.restore', StackActionTools>({
  preview: (action, { engine, tools, signal }) =>
    restorePreview(engine, () => tools.clusterState(signal), action, tools, signal),
  run: (action, { engine, tools, signal }) => restoreStack(engine, action, tools, signal),
})

const remove = defineAction<'stack.remove'>({
  preview: (action, { engine, tools, signal }) =>
    removeStackPreview(engine, () => tools.clusterState(signal), action, tools, signal),
  run: (action, { engine, tools, signal }) => removeStack(engine, action, tools, signal),
})

export const stackActions = {
  'stack.deploy': deploy,
  'stack.deployNewest': newest,
  'stack.restore': restore,
  'stack.remove': remove,
}
