import type { ActionPreview } from '../../../shared/model/operation.ts'
import { type ActionOf, commandLine } from '../../../shared/actions/index.ts'
import { isInSwarmRegistry, registryStack } from '../../../shared/apps/swarmRegistry.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { publishedPorts } from '../services/index.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import { readRemoval } from './removeStack.ts'

/** Errors: `engine.notFound`. */
export async function removeStackPreview(
  engine: Engine,
  picture: () => Promise<ClusterState>,
  action: ActionOf<'stack.remove'>,
  _tools: ActionTools,
  signal: AbortSignal,
): Promise<Omit<ActionPreview, 'asOf'>> {
  const { stack } = action
  const [removal, state] = await Promise.all([readRemoval(engine, action, signal), picture()])
  const { services, heldBack } = removal
  const stays = new Set(heldBack.map(({ id }) => id))
  const goes = ({ id }: { readonly id: string }): boolean => !stays.has(id)
  const [secrets, configs] = [removal.secrets.filter(goes), removal.configs.filter(goes)]
  const networks = removal.networks.filter(goes)
  const ids = new Set(services.map(({ id }) => id))
  const tasks = [...state.tasks.values()].filter(
    ({ serviceId, phase }) => ids.has(serviceId) && phase === 'running',
  )
  const ports = services.flatMap(({ name, spec }) => publishedPorts(name, spec)).map(({ port }) => port)
  const names = (of: ReadonlyArray<{ readonly name: string }>): string =>
    listed(
      of.map(({ name }) => name),
      8,
    )
  const pulling =
    stack === registryStack
      ? [...state.services.values()].filter(({ image }) => isInSwarmRegistry(image))
      : []
  const going = action.volumes.filter(({ name }) => !stays.has(name))
  const others = [
    ...(secrets.length === 0 ? [] : [counted(secrets.length, 'secret')]),
    ...(configs.length === 0 ? [] : [counted(configs.length, 'config')]),
    ...(networks.length === 0 ? [] : [counted(networks.length, 'network')]),
  ]
  return {
    title: `Remove ${stack}?`,
    intro: 'Stops and removes the stack’s services, then its secrets, configs and networks.',
    consequences: [
      ...(services.length === 0
        ? []
        : [
            consequence(
              'bad',
              `${counted(services.length, 'service')} with ${counted(tasks.length, 'running task')} ${services.length === 1 ? 'is' : 'are'} removed.`,
              names(services),
            ),
          ]),
      ...(ports.length === 0
        ? []
        : [
            consequence(
              'bad',
              `${ports.length === 1 ? 'Port' : 'Ports'} ${listed(ports)} ${ports.length === 1 ? 'closes' : 'close'}.`,
              '',
            ),
          ]),
      ...(others.length === 0
        ? []
        : [
            consequence(
              'bad',
              `${listed(others)} of the stack ${secrets.length + configs.length + networks.length === 1 ? 'is' : 'are'} removed too.`,
              names([...secrets, ...configs, ...networks]),
            ),
          ]),
      ...(secrets.length === 0
        ? []
        : [
            consequence(
              'bad',
              `The ${secrets.length === 1 ? 'value of 1 secret is' : `values of ${secrets.length} secrets are`} lost.`,
              'Docker never reveals secret values. You will need their files to deploy the stack again.',
            ),
          ]),
      ...(going.length === 0
        ? []
        : [
            consequence(
              'bad',
              `${counted(going.length, 'volume')} ${going.length === 1 ? 'is' : 'are'} removed, including all data.`,
              listed(
                going.map(({ node, name }) => `${name} on ${state.nodes.get(node)?.hostname ?? node}`),
                8,
              ),
            ),
          ]),
      ...(pulling.length === 0
        ? []
        : [
            consequence(
              'warn',
              `${names(pulling)} cannot start on a node that does not have the image yet.`,
              'Running tasks are not affected. Deploy these apps again to copy their images to the nodes.',
            ),
          ]),
      ...heldBack.map(({ what, users }) =>
        consequence(
          'warn',
          `${what.charAt(0).toUpperCase()}${what.slice(1)} is kept because ${listed(users)} ${users.length === 1 ? 'uses' : 'use'} it.`,
          'Everything else is removed. The result lists anything that was kept.',
        ),
      ),
      // There is no count, because only the nodes know which volumes exist.
      consequence(
        'ok',
        `${action.volumes.length === 0 ? 'Volumes' : 'All other volumes'} and their data stay on the nodes.`,
      ),
      consequence('ok', 'Images and external networks, secrets and configs are kept.'),
    ],
    commands: commandLine(action),
    confirm: `Remove ${stack}`,
    destructive: true,
    typedName: stack,
    note:
      secrets.length === 0
        ? 'Cannot be undone. Revisions are kept, so you can redeploy the stack by rolling back, but deleted data is not restored.'
        : 'Cannot be undone. Revisions are kept, but secret values are not. To redeploy a revision, edit it and add the secret files.',
  }
}
