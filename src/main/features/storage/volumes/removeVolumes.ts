// Removes unused volumes from their nodes.
import { AppError } from '../../../../shared/errors.ts'
import type { ActionPreview } from '../../../../shared/state/operation.ts'
import { type ActionOf, commandLine } from '../../../../shared/actions/index.ts'
import { volumeKind } from '../../../../shared/storage/shareOptions.ts'
import { readServiceMounts } from '../mounts/serviceMounts.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import type { ClusterState } from '../../../core/state/clusterState.ts'
import type { AcceptedAction } from '../../../core/actions/acceptedAction.ts'
import type { ActionTools } from '../../../core/actions/actionTools.ts'
import { checkReachability } from '../../nodes/index.ts'
import { consequence, pluralize, formatList } from '../../../core/actions/previewText.ts'
import { resolveNodes } from './volumeUsage.ts'
import { runBatch } from '../../../core/actions/runBatch.ts'
import { assertRemovable, listVolumeContainers, removeVolume, inspectVolume } from './volumeApi.ts'

export type RemoveVolumesAction = ActionOf<'volume.remove'>

/**
 * Throws AppError `volume.inUse` if a service mounts one of the volumes, because the service's next task would get an
 * empty volume. `force` skips this check, but never removes a volume that a running container uses. Checks every
 * node before it removes anything.
 */
export async function removeVolumes(
  engine: Engine,
  action: RemoveVolumesAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const targets = resolveTargets(await tools.clusterState(signal), action)
  if (!action.force) {
    const names = targets.map(({ name }) => name)
    await assertNotMounted(engine, names, signal)
  }
  for (const each of await inspectTargets(engine, targets, tools, signal)) {
    if (each.kind === 'unreached') throw each.error
    assertRemovable(`${each.name} on ${each.node.hostname}`, each.holders, action.force)
  }
  const removals = targets.map(({ node, name }) => ({
    title: `Remove ${name} from ${node.hostname}`,
    run: async (stepSignal: AbortSignal) => {
      const host = await tools.nodeHost(node.id, stepSignal)
      const wasRemoved = await removeVolume(
        await host.engine(stepSignal),
        name,
        action.force,
        stepSignal,
        async () => engine,
      )
      return wasRemoved
        ? ({ state: 'done', detail: 'Removed' } as const)
        : ({ state: 'skipped', detail: 'Already removed' } as const)
    },
  }))
  const [firstTarget] = targets
  const isSingleVolume = new Set(targets.map(({ name }) => name)).size === 1
  const name = isSingleVolume ? (firstTarget?.name ?? '') : pluralize(targets.length, 'volume')
  return {
    target: { kind: 'volume', id: isSingleVolume ? name : null, name },
    follow: {
      kind: 'steps',
      run: (steps, stop) =>
        runBatch(removals, (done, all) => `Removed ${done} of ${pluralize(all, 'volume')}`, steps, stop),
    },
    warnings: [],
    undo: null,
    action: { ...action, volumes: targets.map(({ node, name: each }) => ({ node: node.id, name: each })) },
  }
}

/** Throws AppError `volume.inUse` if a service mounts one of the volumes. The error lists those services. */
export async function assertNotMounted(
  engine: Engine,
  names: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const mounts = await readServiceMounts(engine, signal)
  for (const name of names) {
    const serviceNames = [...new Set((mounts.get(name) ?? []).map((service) => service.name))]
    if (serviceNames.length > 0)
      throw new AppError(
        'volume.inUse',
        `${name} cannot be removed: ${formatList(serviceNames, 3)} ${serviceNames.length === 1 ? 'mounts' : 'mount'} it.`,
        {
          details: { services: serviceNames },
        },
      )
  }
}

const resolveTargets = (state: ClusterState, { volumes }: RemoveVolumesAction) =>
  volumes
    .map(({ node, name }) => ({ node: resolveNodes(state, [node])[0], name }))
    .flatMap(({ node, name }) => (node === undefined ? [] : [{ node, name }]))

const inspectTargets = (
  engine: Engine,
  targets: ReturnType<typeof resolveTargets>,
  tools: ActionTools,
  signal: AbortSignal,
) =>
  Promise.all(
    targets.map(async ({ node, name }) => {
      const reachability = await checkReachability(tools, node.id, signal)
      if (reachability.kind === 'failed')
        return { kind: 'unreached', node, name, error: reachability.error } as const
      const nodeEngine = await (await tools.nodeHost(node.id, signal)).engine(signal)
      const [volume, holders] = await Promise.all([
        inspectVolume(nodeEngine, name, signal),
        listVolumeContainers(nodeEngine, name, signal, async () => engine),
      ])
      return { kind: 'reached', node, name, volume, holders } as const
    }),
  )

export async function previewRemove(
  engine: Engine,
  state: ClusterState,
  action: RemoveVolumesAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<Omit<ActionPreview, 'asOf'>> {
  const targets = resolveTargets(state, action)
  const mounts = await readServiceMounts(engine, signal)
  const found = await inspectTargets(engine, targets, tools, signal)
  const reached = found.filter((each) => each.kind === 'reached')
  const names = [...new Set(targets.map(({ name }) => name))]
  const serviceNames = [
    ...new Set(names.flatMap((name) => (mounts.get(name) ?? []).map((service) => service.name))),
  ]
  const inUse = reached.filter(({ holders }) => holders.some(({ running, task }) => running || !task))
  const stoppedContainers = reached.filter((each) => !inUse.includes(each)).flatMap(({ holders }) => holders)
  const existing = inUse.length > 0 ? [] : reached.filter(({ volume }) => volume !== null)
  const isShare = ({ volume }: (typeof reached)[number]): boolean =>
    volume !== null && ['nfs', 'cifs'].includes(volumeKind(volume.Driver, volume.Options))
  const shared = existing.filter(isShare)
  const local = existing.filter((each) => !isShare(each))
  const subject = names.length === 1 ? (names[0] ?? '') : pluralize(targets.length, 'volume')
  return {
    subject,
    title: `Remove ${subject}?`,
    intro:
      names.length === 1 && inUse.length === 0
        ? `Remove the volume from ${formatList(
            targets.map(({ node }) => node.hostname),
            6,
          )}.`
        : '',
    consequences: [
      ...(serviceNames.length === 0
        ? []
        : [
            consequence(
              'bad',
              `${formatList(serviceNames, 3)} ${serviceNames.length === 1 ? 'mounts' : 'mount'} the volume.`,
              action.force
                ? 'The service’s next task will start with a new, empty volume.'
                : 'The volume will not be removed. Unmount it from the service first.',
            ),
          ]),
      ...inUse.map((each) =>
        consequence(
          'bad',
          `${each.name} on ${each.node.hostname} is in use, so nothing will be removed.`,
          formatList(
            each.holders.map((container) => container.name),
            3,
          ),
        ),
      ),
      ...(local.length === 0
        ? []
        : [
            consequence(
              'bad',
              `The data in ${local.length === 1 ? 'the volume' : `${local.length} volumes`} will be lost.`,
              formatList(
                local.map(({ node }) => node.hostname),
                6,
              ),
            ),
          ]),
      ...(shared.length === 0
        ? []
        : [
            consequence(
              'ok',
              'The files on the share will be kept.',
              'Only the Docker volume will be removed.',
            ),
          ]),
      ...(stoppedContainers.length === 0
        ? []
        : [
            consequence(
              'warn',
              `${pluralize(stoppedContainers.length, 'stopped task container')} still ${stoppedContainers.length === 1 ? 'uses' : 'use'} the volume.`,
              action.force
                ? 'These containers and their logs will also be removed.'
                : 'To remove the volume anyway, force the removal.',
            ),
          ]),
      ...found.flatMap((each) =>
        each.kind === 'unreached'
          ? [
              consequence(
                'bad',
                `${each.node.hostname} cannot be reached, so nothing will be removed.`,
                each.error.message,
              ),
            ]
          : [],
      ),
    ],
    commands: commandLine(action),
    confirm: `Remove ${subject}`,
    destructive: true,
    // The user must type the name to confirm if local data would be lost, or if an unreachable node may have
    // data.
    typedName: local.length > 0 || reached.length < found.length ? subject : null,
    note: 'Cannot be undone.',
  }
}
