// The action that fixes the always-on host's missing access to a node.
import { AppError } from '#shared/errors.ts'
import { defineAction } from '#core/actions/defineAction.ts'
import { consequence } from '#core/actions/previewText.ts'
import { runSteps } from '#core/actions/steps.ts'
import { getNode } from '#core/state/read/nodes.ts'
import { moveStep } from '../moveCluster.ts'
import type { AlwaysOnTools } from '../tools.ts'
import type { ClusterAccess } from './accessSteps.ts'

function requireAccess({ clusterAccess, connection }: AlwaysOnTools): ClusterAccess {
  if (clusterAccess !== null) return clusterAccess
  throw new AppError('engine.notFound', `No connected always-on host watches ${connection.name}.`, {
    hint: 'Check Settings ▸ Always-on host.',
  })
}

export const authorizeAction = defineAction<'alwaysOn.authorize', AlwaysOnTools>({
  preview: async (action, { engine, tools, signal }) => {
    const { hostName } = requireAccess(tools)
    const { hostname } = await getNode(engine, action.node, signal)
    return {
      title: `Give ${hostName} access to ${hostname}?`,
      intro: `${hostName} will log in to ${hostname} with the same account as this computer, and receive its saved passwords.`,
      consequences: [
        consequence('idle', `${hostName} uses its own SSH key. Your private keys are not copied.`),
        consequence('idle', `${hostName} will trust only a host key that this computer has verified.`),
      ],
      confirm: 'Give access',
    }
  },
  run: async (action, { engine, tools, signal }) => {
    const access = requireAccess(tools)
    const { id, hostname } = await getNode(engine, action.node, signal)
    const step = moveStep(`Authorize ${access.hostName} and test its login`, async (stop) => {
      await access.grant([id], stop)
      return []
    })
    const summary = {
      done: () => `${access.hostName} has logged in to ${hostname}`,
      describeState: () => `${access.hostName} may be unable to back up ${hostname}`,
    }
    return {
      action: { ...action, node: hostname },
      target: { kind: 'node', id, name: hostname },
      warnings: [],
      undo: null,
      follow: { kind: 'steps', run: (each, stop) => runSteps([step], summary, each, stop) },
    }
  },
})
