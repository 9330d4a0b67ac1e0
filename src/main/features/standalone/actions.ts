// Runs `compose up` and `compose down` on Docker hosts that are not in a swarm.
import { defineAction } from '../../core/actions/define.ts'
import { projectDown, projectUp } from './projectActions.ts'
import { projectPreview } from './projectPreview.ts'
import type { ProjectTools } from './tools.ts'

const up = defineAction<'compose.up', ProjectTools>({
  preview: (wish, { engine, tools, signal }) =>
    projectPreview(engine, () => tools.picture(signal), wish, tools, signal),
  run: (wish, { engine, tools, signal }) => projectUp(engine, wish, tools, signal),
})

const down = defineAction<'compose.down', ProjectTools>({
  preview: (wish, { engine, tools, signal }) =>
    projectPreview(engine, () => tools.picture(signal), wish, tools, signal),
  run: (wish, { engine, tools, signal }) => projectDown(engine, wish, tools, signal),
})

export const standaloneActions = {
  'compose.up': up,
  'compose.down': down,
}
