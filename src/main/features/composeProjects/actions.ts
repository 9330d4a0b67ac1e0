// Runs `compose up` and `compose down`.
import { defineAction } from '#core/actions/defineAction.ts'
import { projectDown, projectUp } from './projectActions.ts'
import { projectPreview } from './projectPreview.ts'
import type { ProjectTools } from './projectTools.ts'
import { restoreProject } from './convert/restoreProject.ts'

const up = defineAction<'compose.up', ProjectTools>({
  preview: (action, { tools, signal }) => projectPreview(action, tools, signal),
  run: (action, { engine, tools, signal }) => projectUp(engine, action, tools, signal),
})

const down = defineAction<'compose.down', ProjectTools>({
  preview: (action, { tools, signal }) => projectPreview(action, tools, signal),
  run: (action, { tools, signal }) => projectDown(action, tools, signal),
})

export const standaloneActions = {
  'compose.up': up,
  'compose.down': down,
  'compose.restore': restoreProject,
}
