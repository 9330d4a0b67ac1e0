// Creates a volume on each selected node.
import type { ActionPreview } from '../../../shared/model/operation.ts'
import { type ActionOf, commandLine } from '../../../shared/actions/index.ts'
import { shareAddress, volumeKind } from '../../../shared/storage/shareOptions.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { reachOf } from '../nodes/index.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import { realOptions } from './realOptions.ts'
import { nodesOf } from './storageScene.ts'
import { takeEach } from '../../core/actions/takeEach.ts'
import { createVolume, isSameVolume, volumeOn } from './volumeVerbs.ts'

export type CreateVolumeAction = ActionOf<'volume.create'>

/** Errors: `engine.notFound` for an unknown node, `input.invalid` if a required password is not stored. */
export async function createVolumes(
  action: CreateVolumeAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<Accepted> {
  const { name, driver, labels } = action
  const nodes = nodesOf(await tools.picture(signal), action.nodes)
  const wish = { name, driver, labels, options: realOptions(action, tools) }
  const places = nodes.map(({ id, hostname }) => ({
    title: `Create ${name} on ${hostname}`,
    take: async (until: AbortSignal) => {
      const host = await tools.nodeHost(id, until)
      const made = await createVolume(await host.engine(until), wish, until)
      return made
        ? ({ state: 'done', detail: 'Created' } as const)
        : ({ state: 'skipped', detail: 'Already exists with the same options' } as const)
    },
  }))
  return {
    target: { kind: 'volume', id: name, name },
    follow: {
      kind: 'steps',
      run: (steps, stop) =>
        takeEach(places, (done, all) => `Created on ${done} of ${counted(all, 'node')}`, steps, stop),
    },
    warnings: [],
    undo: null,
    action: { ...action, nodes: nodes.map(({ id }) => id) },
  }
}

export async function previewCreate(
  state: ClusterState,
  action: CreateVolumeAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<Omit<ActionPreview, 'asOf'>> {
  const { name, driver, labels } = action
  const nodes = nodesOf(state, action.nodes)
  const wish = { name, driver, labels, options: realOptions(action, tools) }
  const found = await Promise.all(
    nodes.map(async ({ id, hostname }) => {
      const reach = await reachOf(tools, id, signal)
      if (reach.kind === 'failed') return { hostname, is: 'unreached', why: reach.error.message } as const
      const there = await volumeOn(await (await tools.nodeHost(id, signal)).engine(signal), name, signal)
      if (there === null) return { hostname, is: 'free', why: '' } as const
      return { hostname, is: isSameVolume(there, wish) ? 'same' : 'other', why: '' } as const
    }),
  )
  const of = (is: (typeof found)[number]['is']): string[] =>
    found.filter((each) => each.is === is).map(({ hostname }) => hostname)
  const [free, same, other] = [of('free'), of('same'), of('other')]
  const address = shareAddress(wish.options)
  const kind = volumeKind(driver, wish.options)
  return {
    subject: name,
    title: `Create ${name}?`,
    intro:
      kind === 'nfs' || kind === 'cifs'
        ? `Each node mounts ${address ?? 'the share'} when a container first uses the volume; nothing is mounted now.`
        : 'Each node gets a separate volume. Data is not shared between nodes.',
    consequences: [
      ...(free.length === 0
        ? []
        : [
            consequence(
              'ok',
              `${counted(free.length, 'node')} ${free.length === 1 ? 'gets' : 'get'} the volume.`,
              listed(free, 6),
            ),
          ]),
      ...(same.length === 0
        ? []
        : [
            consequence(
              'idle',
              `${listed(same, 4)} ${same.length === 1 ? 'has' : 'have'} it already, with the same options.`,
            ),
          ]),
      ...(other.length === 0
        ? []
        : [
            consequence(
              'bad',
              `${listed(other, 4)} ${other.length === 1 ? 'has' : 'have'} a volume with this name but different options.`,
              'Creating it fails there. Other nodes are not affected.',
            ),
          ]),
      ...found.flatMap((each) =>
        each.is === 'unreached' ? [consequence('warn', `${each.hostname} cannot be reached.`, each.why)] : [],
      ),
    ],
    commands: commandLine(action),
    confirm: `Create ${name}`,
    destructive: false,
    typedName: null,
    note: 'You can undo this by removing the volume.',
  }
}
