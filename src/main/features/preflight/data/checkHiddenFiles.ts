// A new mount below a project's volume hides the files that the volume has at that path.
import { posix } from 'node:path'
import { mountsOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { cleanPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { isPlaceholder } from '#core/compose/mountedFiles.ts'
import { readContainerArchive } from '#core/docker/api/containers.ts'
import { orNull } from '#core/docker/notFound.ts'
import { tarEntries } from '#core/docker/tarEntries.ts'
import type { Mounts } from '#core/state/records/mountsRecord.ts'
import { readCleanMounts, type MountedTask } from '../../services/index.ts'
import { asDataLoss, forEachService, warning, type Facts } from '../check.ts'
import { isDisposable, mountAt } from './dataRisk.ts'

const TIMEOUT_MS = 60_000

export const checkHiddenFiles = forEachService(async (service, facts) => {
  const { name, before, after, project } = service
  const current = project ? readCleanMounts(before ?? {}) : []
  for (const mount of readCleanMounts(after)) {
    const target = cleanPath(mount.Target)
    const [parent] = current
      .filter(({ Target }) => isInFolder(target, cleanPath(Target)))
      .toSorted((a, b) => b.Target.length - a.Target.length)
    if (!parent || parent.ReadOnly || mountAt(current, target)) continue
    const hidden = posix.join(locate(before, parent), posix.relative(parent.Target, target))
    if (hidden === locate(after, mount) || isDisposable(after, target)) continue
    const [task] = await facts.readRunningTasks(service)
    const file = task && (await findFile(task, target, facts).catch(() => facts.signal.throwIfAborted()))
    if (file === null) continue
    const problem = warning(
      'plan.filesHidden',
      name,
      `The new mount at ${target} ${file ? `would hide files in ${parent.Source}, such as ${file}` : `may hide files in ${parent.Source}, which Swarmdeck could not check`}.`,
      `Remove the new mount, or copy the files to ${mount.Source} and then confirm this change. If they do not matter, list ${target} in the service label swarmdeck.data.disposable.`,
    )
    return task ? asDataLoss(problem, { volumes: [parent.Source] }) : problem
  }
  return null
})

const locate = (spec: ServiceSpec | null, { Source, Target }: Mounts[number]): string =>
  posix.join(
    Source,
    mountsOf(spec ?? {}).find((each) => each.Target === Target)?.VolumeOptions?.Subpath ?? '',
  )

/** Returns null if the path has no file with content. */
async function findFile(
  { nodeId, containerId }: MountedTask,
  path: string,
  facts: Facts,
): Promise<string | null> {
  const signal = withTimeout(facts.signal, TIMEOUT_MS)
  const engine = await (await facts.nodeHost(nodeId, signal)).engine(signal)
  const archive = await orNull(readContainerArchive(engine, containerId, signal, { path, about: 'a folder' }))
  try {
    for await (const entry of archive ? tarEntries(archive, new Set()) : [])
      if (entry.size > 0 && !isPlaceholder(entry.path)) return posix.join(path, '..', entry.path)
    return null
  } finally {
    archive?.destroy()
  }
}
