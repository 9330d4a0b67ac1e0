// Detects a rebuilt image that has no digest. Its service's spec stays the same, so Docker replaces no task.
import { getPath, textOf } from '#shared/util/json.ts'
import { waitAtMost, withTimeout } from '#shared/util/withTimeout.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { inspectContainer } from '#core/docker/api/containers.ts'
import { inspectImage } from '#core/docker/api/images.ts'
import { listTasks } from '#core/docker/api/services.ts'
import type { Engine } from '#core/docker/engine.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import { orNull } from '#core/docker/notFound.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'

const TIMEOUT_MS = 8000
const CONCURRENCY = 8

interface ImageChange {
  readonly id: string
  readonly current: string
  readonly requested: string
}

/** `unknown` means that a task's node did not respond. */
export type LocalBuilds = ReadonlyMap<string, 'rebuilt' | 'unknown'>

/**
 * Compares the image of each task's container with the image that has the same tag on its node.
 * @returns a result by service ID, except for services that are up to date or get another image reference
 */
export async function compareLocalBuilds(
  changes: readonly ImageChange[],
  { engine, nodeHost }: { readonly engine: Engine } & Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<LocalBuilds> {
  const tags = new Map(
    changes
      .filter(({ current, requested }) => current === requested && parseImage(current).digest === null)
      .map(({ id, current }) => [id, current]),
  )
  if (tags.size === 0) return new Map()
  // Skip tasks with an older spec, because the running update will replace them.
  const filters = { service: [...tags.keys()], 'desired-state': ['running'], '_up-to-date': ['true'] }
  const tasks = (await listTasks(engine, signal, { filters }))
    .map((task) => ({
      serviceId: textOf(getPath(task, 'ServiceID')),
      nodeId: textOf(getPath(task, 'NodeID')),
      containerId: textOf(getPath(task, 'Status', 'ContainerStatus', 'ContainerID')),
    }))
    .filter(({ containerId }) => containerId !== '')
  const unchecked = new Set(tasks)
  const rebuilt = new Set<string>()
  const deadline = withTimeout(signal, TIMEOUT_MS)
  const checks = forEachConcurrent(
    [...Map.groupBy(tasks, ({ nodeId }) => nodeId)],
    CONCURRENCY,
    async ([nodeId, nodeTasks]) => {
      try {
        const node = await (await nodeHost(nodeId, deadline)).engine(deadline)
        for (const task of nodeTasks) {
          const [container, image] = await Promise.all([
            orNull(inspectContainer(node, task.containerId, deadline)),
            orNull(inspectImage(node, tags.get(task.serviceId) ?? '', deadline)),
          ])
          if (container !== null && image !== null && getPath(container, 'Image') !== getPath(image, 'Id'))
            rebuilt.add(task.serviceId)
          unchecked.delete(task)
        }
      } catch {
        // The node's remaining tasks stay unchecked.
      }
    },
  )
  await waitAtMost(checks, TIMEOUT_MS, signal)
  return new Map<string, 'rebuilt' | 'unknown'>([
    ...[...unchecked].map(({ serviceId }) => [serviceId, 'unknown'] as const),
    ...[...rebuilt].map((id) => [id, 'rebuilt'] as const),
  ])
}
