import { type ActionOf, commandLine } from '#shared/actions/index.ts'
import { isInSwarmRegistry, registryStack } from '#shared/apps/swarmRegistry.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import type { Engine } from '#core/docker/engine.ts'
import { versionOfLabel } from '../../secrets/index.ts'
import { publishedPorts } from '../../services/index.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { StackActionTools } from '../plan/stackActionTools.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import { loadRemovalPlan } from './removeStack.ts'
import { findUnsavedVariables } from './findUnsavedVariables.ts'

/** Throws AppError `engine.notFound` if the stack does not exist. */
export async function stackRemovalPreview(
  engine: Engine,
  getState: () => Promise<ClusterState>,
  action: ActionOf<'stack.remove'>,
  tools: StackActionTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const { stack } = action
  const [removal, state] = await Promise.all([loadRemovalPlan(engine, action, signal), getState()])
  const unsaved = await findUnsavedVariables(state.info?.swarmId ?? '', stack, tools, signal)
  const { services, usedByOthers } = removal
  const keptIds = new Set(usedByOthers.map(({ id }) => id))
  const isRemoved = ({ id }: { readonly id: string }): boolean => !keptIds.has(id)
  const [secrets, configs] = [removal.secrets.filter(isRemoved), removal.configs.filter(isRemoved)]
  const networks = removal.networks.filter(isRemoved)
  const ids = new Set(services.map(({ id }) => id))
  const tasks = [...state.tasks.values()].filter(
    ({ serviceId, phase }) => ids.has(serviceId) && phase === 'running',
  )
  const ports = services.flatMap(({ name, spec }) => publishedPorts(name, spec)).map(({ port }) => port)
  const formatNames = (objects: ReadonlyArray<{ readonly name: string }>): string =>
    formatList(
      objects.map(({ name }) => name),
      8,
    )
  const registryUsers =
    stack === registryStack
      ? [...state.services.values()].filter(({ image }) => isInSwarmRegistry(image))
      : []
  const removedVolumes = action.volumes.filter(({ name }) => !keptIds.has(name))
  const objectCounts = [
    ...(secrets.length === 0 ? [] : [pluralize(secrets.length, 'secret')]),
    ...(configs.length === 0 ? [] : [pluralize(configs.length, 'config')]),
    ...(networks.length === 0 ? [] : [pluralize(networks.length, 'network')]),
  ]
  return {
    title: `Remove ${stack}?`,
    intro: `${formatList([...(services.length === 0 ? [] : [pluralize(services.length, 'service')]), ...objectCounts]) || 'The stack'} will be permanently removed.`,
    consequences: [
      ...(removedVolumes.length === 0
        ? []
        : [
            consequence(
              'bad',
              `${pluralize(removedVolumes.length, 'volume')} will be removed, including all data.`,
              formatList(
                removedVolumes.map(
                  ({ node, name }) => `${name} on ${state.nodes.get(node)?.hostname ?? node}`,
                ),
                8,
              ),
            ),
          ]),
      ...(services.length === 0
        ? []
        : [
            consequence(
              'hold',
              `${pluralize(services.length, 'service')} with ${pluralize(tasks.length, 'running task')} will be removed.`,
              formatNames(services),
            ),
          ]),
      ...(ports.length === 0
        ? []
        : [
            consequence(
              'warn',
              `${ports.length === 1 ? 'Port' : 'Ports'} ${formatList(ports)} will be closed.`,
            ),
          ]),
      ...(objectCounts.length === 0
        ? []
        : [
            consequence(
              'hold',
              `${formatList(objectCounts)} will also be removed.`,
              formatNames([...secrets, ...configs, ...networks]),
            ),
          ]),
      ...(secrets.length === 0
        ? []
        : [
            consequence(
              'bad',
              `The ${secrets.length === 1 ? 'value of 1 secret' : `values of ${secrets.length} secrets`} will be lost.`,
              `You will need ${secrets.length === 1 ? 'it' : 'them'} to deploy the stack again.`,
            ),
          ]),
      ...(unsaved.length === 0
        ? []
        : [
            consequence(
              'warn',
              `The ${unsaved.length === 1 ? 'value' : 'values'} of ${formatList(unsaved, 8)} will be lost when Swarmdeck quits.`,
              'The swarm’s copy will be deleted, and Swarmdeck cannot save variables without a keychain or key file. First copy any password that the volumes need.',
            ),
          ]),
      ...(registryUsers.length === 0
        ? []
        : [
            consequence(
              'warn',
              `${formatNames(registryUsers)} will lose access to the image registry in this stack. New tasks will start only on nodes that already have the image.`,
              'Running tasks are not affected. Deploy these apps again to copy their images to the nodes.',
            ),
          ]),
      ...usedByOthers.map(({ what, users }) =>
        consequence(
          'warn',
          `${what.charAt(0).toUpperCase()}${what.slice(1)} will be kept because ${formatList(users)} ${users.length === 1 ? 'uses' : 'use'} it.`,
        ),
      ),
      // The number of volumes is not shown, because counting them would require querying every node.
      consequence(
        'ok',
        `${action.volumes.length === 0 ? 'Volumes' : 'All other volumes'} and their data will stay on the nodes.`,
      ),
      consequence('ok', 'Images and external resources (networks, secrets and configs) will be kept.'),
    ],
    lostValues: [
      ...secrets.flatMap(({ name, labels }) => (versionOfLabel in labels ? name : [])),
      ...unsaved,
    ],
    commands: commandLine(action),
    confirm: `Remove ${stack}`,
    destructive: true,
    typedName: stack,
    note:
      secrets.length === 0
        ? 'Cannot be undone. Revisions are kept, so you can redeploy the stack with a rollback. A rollback does not restore deleted data.'
        : 'Cannot be undone. Revisions are kept, but secret values are not. To redeploy a revision, edit it and add the secret files.',
  }
}
