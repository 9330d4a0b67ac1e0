// What removing a stack would do: what goes, what stays, and who uses it from outside.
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
    intro: 'Its services stop and go, and what was made for them after that.',
    consequences: [
      ...(services.length === 0
        ? []
        : [
            consequence(
              'bad',
              `${counted(services.length, 'service')} with ${counted(tasks.length, 'running task')} ${services.length === 1 ? 'goes' : 'go'}.`,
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
              'No engine gives a secret back: have their files at hand to deploy the stack again.',
            ),
          ]),
      ...(going.length === 0
        ? []
        : [
            consequence(
              'bad',
              `${counted(going.length, 'volume')} ${going.length === 1 ? 'is' : 'are'} removed with the data.`,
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
              'Running tasks go on. Deploy these apps again to copy their images to the nodes.',
            ),
          ]),
      ...heldBack.map(({ what, users }) =>
        consequence(
          'warn',
          `${what.charAt(0).toUpperCase()}${what.slice(1)} stays: ${listed(users)} ${users.length === 1 ? 'uses' : 'use'} it.`,
          'All else goes; the removal ends with saying what stayed.',
        ),
      ),
      // Without a count: which volumes there are, only their nodes know.
      consequence(
        'ok',
        `${action.volumes.length === 0 ? 'Volumes' : 'All other volumes'} stay on the nodes, with the data.`,
      ),
      consequence('ok', 'Images and external networks, secrets and configs stay.'),
    ],
    commands: commandLine(action),
    confirm: `Remove ${stack}`,
    destructive: true,
    typedName: stack,
    note:
      secrets.length === 0
        ? 'Cannot be undone. Its revisions are kept: going back to one deploys it again, without the data that went.'
        : 'Cannot be undone. Its revisions are kept, but not what secrets hold: to deploy one again, edit its files and add those of the secrets.',
  }
}
