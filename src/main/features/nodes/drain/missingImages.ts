// Swarm trusts a node's image label, so a drain can send a task to a node whose built image was pruned.
import { isLocalImage } from '#shared/apps/localImages.ts'
import { describeMissingImage } from '#shared/apps/missingImage.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { inspectImage } from '#core/docker/api/images.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import type { DrainPlan } from './drainPlan.ts'

const TIMEOUT_MS = 5000
const CONCURRENCY = 8

/** Returns a sentence by service name, without a period. A node that does not respond counts as having the image. */
export async function findMissingImages(
  { moves }: DrainPlan,
  { nodeHost }: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<Map<string, string>> {
  const deadline = withTimeout(signal, TIMEOUT_MS)
  const found = new Map<string, string>()
  for (const { service, to } of moves.filter((each) => isLocalImage(each.service.image))) {
    const hostnames: string[] = []
    await forEachConcurrent(to, CONCURRENCY, async ({ id, hostname }) => {
      const engine = await nodeHost(id, deadline)
        .then((host) => host.engine(deadline))
        .catch(() => null)
      if (
        engine !== null &&
        (await inspectImage(engine, service.image, deadline).then(() => false, isNotFound))
      )
        hostnames.push(hostname)
    })
    if (hostnames.length > 0)
      found.set(
        service.name,
        `${describeMissingImage(hostnames.sort())}, so ${service.name} cannot start there`,
      )
  }
  return found
}
