// Turns the stack history in the swarm on or off, for every installation.
import { defineAction } from '#core/actions/defineAction.ts'
import { consequence } from '#core/actions/previewText.ts'
import type { StackActionTools } from './plan/stackActionTools.ts'

export const shareHistory = defineAction<'swarm.shareHistory', StackActionTools>({
  preview: async ({ on }) => ({
    title: `Turn ${on ? 'on' : 'off'} shared stack history?`,
    intro: on
      ? 'Each stack’s latest revisions will be stored in the swarm at its next deploy or saved edit.'
      : 'Each installation keeps the history that it already has.',
    consequences: [
      on
        ? consequence('idle', 'Anyone with access to Docker on a manager can read the stack files.')
        : consequence(
            'warn',
            'The revisions in the swarm will be deleted for everyone. Deploys by others will appear as manual changes.',
          ),
    ],
    commands: [],
    confirm: on ? 'Turn on' : 'Turn off and delete',
    destructive: !on,
  }),
  run: async (action, { tools: { stacks, connection }, signal }) => {
    await stacks.history.setEnabled(connection.id, action.on, signal)
    return {
      target: { kind: 'cluster', id: null, name: connection.name },
      follow: { kind: 'nothing', detail: `Shared stack history is ${action.on ? 'on' : 'off'}` },
      warnings: [],
      undo: null,
      action,
    }
  },
})
