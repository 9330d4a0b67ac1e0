import { defineAction } from '#core/actions/defineAction.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import { runSteps } from '#core/actions/steps.ts'
import type { StackActionTools } from '../plan/stackActionTools.ts'
import { createImageSteps } from '../build/imageSteps.ts'

export const buildStack = defineAction<'stack.build', StackActionTools>({
  preview: async ({ stack, plan }, { tools }) => ({
    title: `Build the images of ${stack}?`,
    intro: 'No service will change.',
    consequences: (tools.stacks.plans.get(plan, tools.connection.id, stack).plan.builds ?? []).map(
      ({ services, node }) => consequence('busy', `${formatList(services)} will be built on ${node}.`),
    ),
    confirm: 'Build',
  }),
  run: async (action, { tools }) => {
    const { stack } = action
    const steps = createImageSteps(tools.stacks.plans.get(action.plan, tools.connection.id, stack), tools)
    const summary = { done: () => 'The images are ready', describeState: () => 'No service was changed' }
    return {
      target: { kind: 'stack', id: null, name: stack },
      follow: { kind: 'steps', run: (stepTools, signal) => runSteps(steps, summary, stepTools, signal) },
      warnings: [],
      undo: null,
      action,
    }
  },
})
