// Brings projects up and down on engines that are in no swarm.
import { defineAction } from '../../core/actions/define.ts'
import { projectDown, projectUp } from './projectActions.ts'
import { projectPreview } from './projectPreview.ts'

export const up = defineAction<'compose.up'>({
  preview: (wish, { engine, tools, signal }) =>
    projectPreview(engine, () => tools.picture(signal), wish, tools, signal),
  run: (wish, { engine, tools, signal }) => projectUp(engine, wish, tools, signal),
})

export const down = defineAction<'compose.down'>({
  preview: (wish, { engine, tools, signal }) =>
    projectPreview(engine, () => tools.picture(signal), wish, tools, signal),
  run: (wish, { engine, tools, signal }) => projectDown(engine, wish, tools, signal),
})
