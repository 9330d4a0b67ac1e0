// Deploys, restores and removes stacks.
import { defineAction } from '../../core/actions/define.ts'
import { deployNewest, deployNewestPreview } from './deployNewest.ts'
import { deployPreview } from './deployPreview.ts'
import { deployStack } from './deployStack.ts'
import { removeStack } from './removeStack.ts'
import { removeStackPreview } from './removeStackPreview.ts'
import { restorePreview } from './restorePreview.ts'
import { restoreStack } from './restoreStack.ts'
import type { StackActionTools } from './tools.ts'

const deploy = defineAction<'stack.deploy', StackActionTools>({
  preview: (wish, { engine, tools, signal }) =>
    deployPreview(engine, () => tools.picture(signal), wish, tools, signal),
  run: (wish, { engine, tools, signal }) => deployStack(engine, wish, tools, signal),
})

const newest = defineAction<'stack.deployNewest', StackActionTools>({
  preview: (wish, { tools, signal }) => deployNewestPreview(wish, tools, signal),
  run: (wish, { engine, tools, signal }) => deployNewest(engine, wish, tools, signal),
})

const restore = defineAction<'stack.restore', StackActionTools>({
  preview: (wish, { engine, tools, signal }) =>
    restorePreview(engine, () => tools.picture(signal), wish, tools, signal),
  run: (wish, { engine, tools, signal }) => restoreStack(engine, wish, tools, signal),
})

const remove = defineAction<'stack.remove'>({
  preview: (wish, { engine, tools, signal }) =>
    removeStackPreview(engine, () => tools.picture(signal), wish, tools, signal),
  run: (wish, { engine, tools, signal }) => removeStack(engine, wish, tools, signal),
})

export const stackActions = {
  'stack.deploy': deploy,
  'stack.deployNewest': newest,
  'stack.restore': restore,
  'stack.remove': remove,
}
