// Prepares both nodes for a move while the services are still running. Gets the images onto the target node,
// creates the volumes and helper containers, and checks the free disk space.
import { AppError } from '../../../../shared/errors.ts'
import { formatPreciseBytes } from '../../../../shared/text/units.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { requestJson } from '../../../core/docker/readRequests.ts'
import { pullImage } from '../../../core/images/pullImage.ts'
import { imageOf } from '../../../core/state/read/rawService.ts'
import { changeNode } from '../../nodes/index.ts'
import { volumeExistsError } from '../checkVolumeName.ts'
import { createVolume, inspectVolume } from '../volumeApi.ts'
import { tooLargeError } from './fileList.ts'
import type { MovePlan } from './movePlan.ts'
import { helperName, MOVE_LABEL, type Move, type Side } from './moveJournalEntry.ts'
import { openVolumeShell, runScript } from './volumeShell.ts'
import { VolumeSync } from './volumeSync.ts'
import { isImageConstraint } from '../../../../shared/apps/appStateLabels.ts'

const FALLBACK_IMAGE = 'busybox:stable'
/** The target needs 5% extra free space for data that is written during the copy. */
const SPACE_FACTOR = 1.05
const MAX_VOLUME_BYTES = 2 * 2 ** 40

/**
 * Puts the services' images on the target node in advance, so that pulling them does not add to the
 * downtime.
 */
export async function preloadImages(
  move: Move,
  { services, nodes }: MovePlan,
  manager: Engine,
  signal: AbortSignal,
): Promise<void> {
  const target = await move.connect('target', signal)
  for (const { raw, moved } of services) {
    const image = imageOf(raw.Spec)
    const subject = `image ${image}`
    const isPresent = await requestJson(
      target,
      { path: `/images/${image}/json`, about: subject },
      signal,
    ).then(
      () => true,
      () => false,
    )
    const constraint = moved.constraints.target.find(isImageConstraint)
    if (constraint === undefined) {
      // Ignore a failed pull. Swarm pulls the image again when the service starts, and may have credentials
      // that Swarmdeck lacks. If that pull fails too, the service does not start and the move is reverted.
      if (!isPresent)
        await pullImage(target, image, move.tools.logins, signal).catch(() => signal.throwIfAborted())
      continue
    }
    const [key = '', value = ''] = constraint.slice('node.labels.'.length).split('==')
    if (!isPresent) {
      // The image is not in a registry. Use `copyAppImage`, because `docker save` and `docker load` would drop
      // the digest that the service refers to.
      const otherSources = [...(await move.tools.clusterState(signal)).nodes.values()].filter(
        ({ id, state, labels }) =>
          state === 'ready' && labels[key] === value && id !== nodes.source.id && id !== nodes.target.id,
      )
      const options = { image, from: [nodes.source, ...otherSources], nodes: [nodes.target], label: key }
      const { missing } = await move.tools.moves.copyAppImage(
        options,
        move.tools,
        async () => manager,
        signal,
      )
      if (missing.length === 0) continue
      throw new AppError('image.unresolved', `${moved.name}’s image could not be copied to ${missing[0]}.`, {
        hint: 'Fix the cause or deploy the app again, then retry the move.',
      })
    }
    await changeNode(
      manager,
      nodes.target.id,
      ({ Spec }) => ({ ...Spec, Labels: { ...Spec.Labels, [key]: value } }),
      signal,
    )
  }
}

export interface PreparedCopy {
  readonly syncs: readonly VolumeSync[]
  readonly bytes: number
}

export async function prepareCopy(
  move: Move,
  plan: MovePlan,
  image: string | undefined,
  signal: AbortSignal,
): Promise<PreparedCopy> {
  const { id, nodes, volumes } = move.record
  const images = image ? [image] : [imageOf(plan.requested.Spec), FALLBACK_IMAGE]
  const syncs: VolumeSync[] = []
  let bytes = 0
  for (const names of volumes) {
    const original = await inspectVolume(await move.connect('source', signal), names.source, signal)
    // Fail if the source volume is gone. Mounting it would silently create an empty volume.
    if (original === null)
      throw new AppError('engine.notFound', `The volume ${names.source} has been removed.`)
    const spec = {
      name: names.target,
      driver: 'local',
      options: {},
      labels: { ...original.Labels, [MOVE_LABEL]: id },
    }
    if (!(await createVolume(await move.connect('target', signal), spec, signal)))
      throw volumeExistsError(names.target, [nodes.target.hostname])
    const open = (side: Side) =>
      openVolumeShell(
        (each) => move.connect(side, each),
        {
          name: helperName(id, names[side]),
          volume: names[side],
          hostname: nodes[side].hostname,
          readOnly: side === 'source',
          images,
          logins: move.tools.logins,
        },
        signal,
      )
    const [source, target] = [await open('source'), await open('target')]
    const [used, free] = await Promise.all([
      runScript(source, { name: 'used', text: 'du -sk .', isLive: true }, signal),
      runScript(target, { name: 'free', text: `stat -f -c '%a %S' .` }, signal),
    ])
    const [freeBlocks = 0, blockBytes = 0] = free.split(' ').map(Number)
    const usedBytes = Number.parseInt(used, 10) * 1024
    if (Number.isNaN(usedBytes))
      throw new AppError('host.commandFailed', `The size of ${source.label} could not be read.`)
    if (usedBytes > MAX_VOLUME_BYTES) throw tooLargeError()
    bytes += usedBytes
    if (bytes * SPACE_FACTOR > freeBlocks * blockBytes)
      throw new AppError(
        'engine.conflict',
        `${nodes.target.hostname} has only ${formatPreciseBytes(freeBlocks * blockBytes)} free, but the move needs ${formatPreciseBytes(bytes * SPACE_FACTOR)}.`,
        { hint: 'Free up space on that node, or choose another node.' },
      )
    syncs.push(new VolumeSync(source, target))
  }
  return { syncs, bytes }
}
