// Creates a volume on each selected node.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { type ActionOf, commandLine } from '#shared/actions/index.ts'
import { shareAddress, volumeKind } from '#shared/storage/shareOptions.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { checkReachability } from '../../nodes/index.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import { unmaskSharePassword } from '../shares/unmaskSharePassword.ts'
import { resolveNodes } from './volumeUsage.ts'
import { runBatch } from '#core/actions/runBatch.ts'
import { createVolume, isSameVolume, inspectVolume, type VolumeSpec } from './volumeApi.ts'

export type CreateVolumeAction = ActionOf<'volume.create'>

/**
 * Throws AppError `engine.notFound` if a node does not exist, `object.name` if a node has the volume with other
 * options, and `input.invalid` if a required password is not saved.
 */
export async function createVolumes(
  action: CreateVolumeAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const { name, driver, labels } = action
  const nodes = resolveNodes(await tools.clusterState(signal), action.nodes)
  const volumeSpec = { name, driver, labels, options: unmaskSharePassword(action, tools) }
  const conflict = (await inspectNodes(nodes, volumeSpec, tools, signal)).find(({ is }) => is === 'other')
  if (conflict !== undefined)
    throw new AppError(
      'object.name',
      `${conflict.hostname} already has a volume named ${name} with different options.`,
      {
        hint: 'Choose another name, or migrate the existing volume.',
      },
    )
  const { createFolder, image } = action
  if (createFolder === true) await tools.checkNewMount({ ...volumeSpec, createFolder, image }, signal)
  const nodeSteps = nodes.map(({ id, hostname }) => ({
    title: `Create ${name} on ${hostname}`,
    run: async (stepSignal: AbortSignal) => {
      const host = await tools.nodeHost(id, stepSignal)
      const wasCreated = await createVolume(await host.engine(stepSignal), volumeSpec, stepSignal)
      return wasCreated
        ? ({ state: 'done', detail: 'Created' } as const)
        : ({ state: 'skipped', detail: 'Already exists with the same options' } as const)
    },
  }))
  return {
    target: { kind: 'volume', id: name, name },
    follow: {
      kind: 'steps',
      run: (steps, stop) =>
        runBatch(nodeSteps, (done, all) => `Created on ${done} of ${pluralize(all, 'node')}`, steps, stop),
    },
    warnings: [],
    undo: null,
    action: { ...action, nodes: nodes.map(({ id }) => id) },
  }
}

const inspectNodes = (
  nodes: readonly SwarmNode[],
  spec: VolumeSpec,
  tools: ActionTools,
  signal: AbortSignal,
) =>
  Promise.all(
    nodes.map(async ({ id, hostname }) => {
      const reachability = await checkReachability(tools, id, signal)
      if (reachability.kind === 'failed')
        return { hostname, is: 'unreached', why: reachability.error.message } as const
      const existing = await inspectVolume(
        await (await tools.nodeHost(id, signal)).engine(signal),
        spec.name,
        signal,
      )
      if (existing === null) return { hostname, is: 'free', why: '' } as const
      return { hostname, is: isSameVolume(existing, spec) ? 'same' : 'other', why: '' } as const
    }),
  )

export async function previewCreate(
  state: ClusterState,
  action: CreateVolumeAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const { name, driver, labels } = action
  const nodes = resolveNodes(state, action.nodes)
  const volumeSpec = { name, driver, labels, options: unmaskSharePassword(action, tools) }
  const nodeResults = await inspectNodes(nodes, volumeSpec, tools, signal)
  const hostnamesWith = (is: (typeof nodeResults)[number]['is']): string[] =>
    nodeResults.filter((each) => each.is === is).map(({ hostname }) => hostname)
  const [nodesWithoutVolume, nodesWithSameVolume, nodesWithConflict] = [
    hostnamesWith('free'),
    hostnamesWith('same'),
    hostnamesWith('other'),
  ]
  const address = shareAddress(volumeSpec.options)
  const kind = volumeKind(driver, volumeSpec.options)
  return {
    subject: name,
    title: `Create ${name}?`,
    intro:
      kind === 'nfs' || kind === 'cifs'
        ? `Nothing will be mounted yet. Each node will mount ${address ?? 'the share'} when a container first uses the volume.`
        : 'Each node will get a separate volume. Data is not shared between nodes.',
    consequences: [
      ...(action.createFolder === true
        ? [consequence('idle', 'The folder on the share will be created if it does not exist.')]
        : []),
      ...(nodesWithoutVolume.length === 0 || nodesWithConflict.length > 0
        ? []
        : [
            consequence(
              'ok',
              `The volume will be created on ${pluralize(nodesWithoutVolume.length, 'node')}.`,
              formatList(nodesWithoutVolume, 6),
            ),
          ]),
      ...(nodesWithSameVolume.length === 0
        ? []
        : [
            consequence(
              'idle',
              `${formatList(nodesWithSameVolume, 4)} already ${nodesWithSameVolume.length === 1 ? 'has' : 'have'} this volume with the same options.`,
            ),
          ]),
      ...(nodesWithConflict.length === 0
        ? []
        : [
            consequence(
              'bad',
              `${formatList(nodesWithConflict, 4)} ${nodesWithConflict.length === 1 ? 'has' : 'have'} a volume with this name but different options.`,
              'Nothing will be created. Choose another name, or other nodes.',
            ),
          ]),
      ...nodeResults.flatMap((each) =>
        each.is === 'unreached' ? [consequence('warn', `${each.hostname} cannot be reached.`, each.why)] : [],
      ),
    ],
    commands: commandLine(action),
    confirm: `Create ${name}`,
    note: 'You can undo this by removing the volume.',
  }
}
