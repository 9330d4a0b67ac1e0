// Removes unused volumes from their nodes.
import { AppError } from '../../../shared/errors.ts'
import type { ActionPreview } from '../../../shared/model/operation.ts'
import { type ActionOf, commandLine } from '../../../shared/actions/index.ts'
import { volumeKind } from '../../../shared/storage/shareOptions.ts'
import { serviceMounts } from './serviceMounts.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { reachOf } from '../nodes/index.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import { nodesOf } from './storageScene.ts'
import { takeEach } from '../../core/actions/takeEach.ts'
import { holdersOf, removeVolume, volumeOn } from './volumeVerbs.ts'

export type RemoveVolumesAction = ActionOf<'volume.remove'>

/**
 * Errors: `volume.inUse` if a service mounts one of the volumes, unless forced, because its next task would get an
 * empty volume. A volume that a running container uses is never removed.
 */
export async function removeVolumes(
  engine: Engine,
  action: RemoveVolumesAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<Accepted> {
  const wanted = placesOf(await tools.picture(signal), action)
  if (!action.force) {
    const names = wanted.map(({ name }) => name)
    await refuseMounted(engine, names, signal)
  }
  const places = wanted.map(({ node, name }) => ({
    title: `Remove ${name} from ${node.hostname}`,
    take: async (until: AbortSignal) => {
      const host = await tools.nodeHost(node.id, until)
      const was = await removeVolume(await host.engine(until), name, action.force, until)
      return was
        ? ({ state: 'done', detail: 'Removed' } as const)
        : ({ state: 'skipped', detail: 'Already removed' } as const)
    },
  }))
  const [only] = wanted
  const isOne = new Set(wanted.map(({ name }) => name)).size === 1
  const name = isOne ? (only?.name ?? '') : counted(wanted.length, 'volume')
  return {
    target: { kind: 'volume', id: isOne ? name : null, name },
    follow: {
      kind: 'steps',
      run: (steps, stop) =>
        takeEach(places, (done, all) => `Removed ${done} of ${counted(all, 'volume')}`, steps, stop),
    },
    warnings: [],
    undo: null,
    action: { ...action, volumes: wanted.map(({ node, name: each }) => ({ node: node.id, name: each })) },
  }
}

/** Errors: `volume.inUse`, which names the services. */
export async function refuseMounted(
  engine: Engine,
  names: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const mounts = await serviceMounts(engine, signal)
  for (const name of names) {
    const users = [...new Set((mounts.get(name) ?? []).map((service) => service.name))]
    if (users.length > 0)
      throw new AppError(
        'volume.inUse',
        `${name} cannot be removed: ${listed(users, 3)} ${users.length === 1 ? 'mounts' : 'mount'} it.`,
        {
          details: { services: users },
        },
      )
  }
}

const placesOf = (state: ClusterState, { volumes }: RemoveVolumesAction) =>
  volumes
    .map(({ node, name }) => ({ node: nodesOf(state, [node])[0], name }))
    .flatMap(({ node, name }) => (node === undefined ? [] : [{ node, name }]))

export async function previewRemove(
  engine: Engine,
  state: ClusterState,
  action: RemoveVolumesAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<Omit<ActionPreview, 'asOf'>> {
  const wanted = placesOf(state, action)
  const mounts = await serviceMounts(engine, signal)
  const found = await Promise.all(
    wanted.map(async ({ node, name }) => {
      const reach = await reachOf(tools, node.id, signal)
      if (reach.kind === 'failed') return { kind: 'unreached', node, name, error: reach.error } as const
      const there = await (await tools.nodeHost(node.id, signal)).engine(signal)
      const [volume, holders] = await Promise.all([
        volumeOn(there, name, signal),
        holdersOf(there, name, signal),
      ])
      return { kind: 'reached', node, name, volume, holders } as const
    }),
  )
  const reached = found.filter((each) => each.kind === 'reached')
  const names = [...new Set(wanted.map(({ name }) => name))]
  const users = [...new Set(names.flatMap((name) => (mounts.get(name) ?? []).map((service) => service.name)))]
  const busy = reached.filter(({ holders }) => holders.some(({ running, task }) => running || !task))
  const ended = reached.filter((each) => !busy.includes(each)).flatMap(({ holders }) => holders)
  const there = reached.filter(({ volume }) => volume !== null)
  const isShare = ({ volume }: (typeof reached)[number]): boolean =>
    volume !== null && ['nfs', 'cifs'].includes(volumeKind(volume.Driver, volume.Options))
  const shared = there.filter(isShare)
  const own = there.filter((each) => !isShare(each) && !busy.includes(each))
  const what = names.length === 1 ? (names[0] ?? '') : counted(wanted.length, 'volume')
  return {
    subject: what,
    title: `Remove ${what}?`,
    intro:
      names.length === 1
        ? `From ${listed(
            wanted.map(({ node }) => node.hostname),
            6,
          )}.`
        : '',
    consequences: [
      ...(users.length === 0
        ? []
        : [
            consequence(
              'bad',
              `${listed(users, 3)} ${users.length === 1 ? 'mounts' : 'mount'} it.`,
              action.force
                ? 'The next task will create an empty volume instead.'
                : 'It will not be removed. Unmount it from the service first.',
            ),
          ]),
      ...busy.map((each) =>
        consequence(
          'bad',
          `${each.name} on ${each.node.hostname} is in use and will not be removed.`,
          listed(
            each.holders.map((holder) => holder.name),
            3,
          ),
        ),
      ),
      ...(own.length === 0
        ? []
        : [
            consequence(
              'bad',
              `The data in ${own.length === 1 ? 'the volume' : `${own.length} volumes`} will be lost.`,
              listed(
                own.map(({ node }) => node.hostname),
                6,
              ),
            ),
          ]),
      ...(shared.length === 0
        ? []
        : [
            consequence(
              'ok',
              'The files on the share are kept.',
              'Only the volume that points to them is removed.',
            ),
          ]),
      ...(ended.length === 0
        ? []
        : [
            consequence(
              'warn',
              `${counted(ended.length, 'stopped task container')} still ${ended.length === 1 ? 'uses' : 'use'} it.`,
              action.force
                ? 'These containers and their logs are removed too.'
                : 'It is removed only if you force it.',
            ),
          ]),
      ...found.flatMap((each) =>
        each.kind === 'unreached'
          ? [consequence('warn', `${each.node.hostname} cannot be reached.`, each.error.message)]
          : [],
      ),
    ],
    commands: commandLine(action),
    confirm: `Remove ${what}`,
    destructive: true,
    // An unreachable node may have data too.
    typedName: own.length > 0 || reached.length < found.length ? what : null,
    note: 'Cannot be undone.',
  }
}
