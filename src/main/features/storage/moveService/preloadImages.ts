import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import { inspectImage } from '#core/docker/api/images.ts'
import { pullImage } from '#core/images/pullImage.ts'
import { changeNode } from '../../nodes/index.ts'
import type { MovePlan } from './movePlan.ts'
import type { Move } from './moveJournalEntry.ts'
import { isImageConstraint } from '#shared/swarm/imageConstraint.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'

/**
 * Puts the services' images on the target node in advance, so that pulling them does not add to the
 * downtime.
 */
export async function preloadImages(
  move: Move,
  { services, nodes }: MovePlan,
  manager: Engine,
  log: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const target = await move.connect('target', signal)
  for (const { raw, moved } of services) {
    const image = imageOf(raw.Spec)
    const isPresent = await inspectImage(target, image, signal).then(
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
      const options = { image, from: [nodes.source, ...otherSources], nodes: [nodes.target], label: key, log }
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
