// Deploys the built-in registry as a regular stack.
import type { ActionOf } from '#shared/actions/index.ts'
import { readAppRecord } from '#shared/apps/appStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import { REGISTRY_PORT, registryStack, swarmRegistry } from '#shared/apps/swarmRegistry.ts'
import { consequence, pluralize } from '#core/actions/previewText.ts'
import { defineAction } from '#core/actions/defineAction.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { checkSwarmRegistry } from '../../images/index.ts'
import { deployPlan, planSource } from '../../stacks/index.ts'
import type { AppTools } from '../appTools.ts'
import { registryFiles, relayImage, storeImage } from './registryStackFiles.ts'

/** Throws AppError `input.invalid` for an unusable node, or `engine.conflict` if the stack name or port is taken. */
function assertCanSetUp({ node: hostname }: ActionOf<'app.registry'>, state: ClusterState): void {
  const services = [...state.services.values()]
  if (services.some(({ stack }) => stack === registryStack))
    throw new AppError('engine.conflict', 'This swarm already has a registry.', {
      hint: `Change or remove the registry on the ${registryStack} stack’s page.`,
    })
  const node = [...state.nodes.values()].find((each) => each.hostname === hostname)
  if (node === undefined)
    throw new AppError('input.invalid', `There is no node ${hostname} in this swarm.`, { field: 'node' })
  if (node.state !== 'ready' || node.availability !== 'active')
    throw new AppError('input.invalid', `${hostname} is not accepting tasks.`, {
      field: 'node',
      hint: 'Choose another node, or activate this node.',
    })
  const portOwner = services.find(({ ports }) => ports.some(({ published }) => published === REGISTRY_PORT))
  if (portOwner !== undefined)
    throw new AppError('engine.conflict', `Service ${portOwner.name} uses port ${REGISTRY_PORT}.`, {
      hint: 'The registry needs that port on every node. Free the port first.',
    })
}

export const setUpRegistry = defineAction<'app.registry', AppTools>({
  async preview(action, { tools, signal }) {
    const state = await tools.clusterState(signal)
    assertCanSetUp(action, state)
    await checkSwarmRegistry(state.nodes.values(), tools, signal)
    const apps = [...state.services.values()].filter(
      ({ labels }) => readAppRecord(labels)?.registry === '',
    ).length
    return {
      title: 'Set up a registry in this swarm?',
      consequences: [
        consequence(
          'busy',
          `The registry will start on ${action.node}. Every node will run a small relay container that forwards requests to the registry.`,
          `Nodes will pull ${storeImage} and ${relayImage} from Docker Hub. Docker settings on the nodes will not change.`,
        ),
        consequence(
          'ok',
          'New nodes will be able to pull app images even when Swarmdeck is not running.',
          apps === 0
            ? 'New apps will push their images to this registry.'
            : `${pluralize(apps, 'app')} will switch to this registry on the next deploy. No apps will be restarted now.`,
        ),
        consequence(
          'ok',
          `Each node will access the registry at ${swarmRegistry} with a password.`,
          'The password will be generated and stored as a secret.',
        ),
        consequence(
          'warn',
          `Other hosts will be able to reach the registry over IPv6 (plain HTTP) and try to log in. Block port ${REGISTRY_PORT}/tcp in your firewall.`,
          'IPv4 requests from other hosts will be refused.',
        ),
        consequence(
          'idle',
          'Each deploy will delete images that are no longer in the app’s version history.',
        ),
      ],
      confirm: 'Set up registry',
      note: 'To undo, remove the registry’s stack.',
    }
  },
  async run(action, { engine, tools, signal }) {
    const state = await tools.clusterState(signal)
    assertCanSetUp(action, state)
    await checkSwarmRegistry(state.nodes.values(), tools, signal)
    const plan = await planSource(
      { engine, state, logins: tools.logins, stacks: tools.stacks },
      {
        connectionId: tools.connection.id,
        stack: registryStack,
        source: await registryFiles(action.node),
        prune: false,
        resolveImage: 'always',
      },
      signal,
    )
    return deployPlan(engine, plan, action, tools, signal)
  },
})
