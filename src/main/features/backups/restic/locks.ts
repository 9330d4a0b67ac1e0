// restic leaves its lock behind if it is killed, and its own `unlock` keeps such a lock for 30 minutes. Removing
// all locks would let a prune delete the data of a running backup, so each lock's owner is checked.
import { z } from 'zod'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import { inspectContainer } from '#core/docker/api/containers.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import type { Repository } from './repository.ts'
import type { ResticContainer, ResticTools } from './resticContainer.ts'

const CHECK_TIMEOUT_MS = 10_000
const LIST_LOCKS = `restic unlock >/dev/null
for id in $(restic list locks --no-lock); do echo "$id $(restic cat lock --no-lock "$id" | tr -d '\\n')"; done`
const lockRecord = z.object({ hostname: z.string() })
const containerRecord = z.object({ State: z.object({ Running: z.boolean() }) })

/** Removes the locks that have expired, and those of containers that no longer run. */
export async function removeDeadLocks(
  container: Pick<ResticContainer, 'run'>,
  repository: Repository,
  tools: ResticTools,
  signal: AbortSignal,
): Promise<void> {
  const { storage, path } = repository
  if ((await storage.list(`${path}/locks`, signal)).length === 0) return
  const lines: string[] = []
  await container.run(repository, LIST_LOCKS, signal, (line) => lines.push(line))
  for (const line of lines) {
    const [, id, json = ''] = /^([0-9a-f]{64}) (.*)$/.exec(line) ?? []
    const owner = lockRecord.safeParse(tryParseJson(json)).data?.hostname ?? ''
    if (await hasEnded(owner, tools, signal)) await storage.remove([`${path}/locks/${id}`], signal)
  }
}

/** False if that is unknown, as for an unreachable node or a restic that the user started. */
async function hasEnded(owner: string, tools: ResticTools, outer: AbortSignal): Promise<boolean> {
  const [, name, nodeId] = /^(swarmdeck-backup-[0-9a-f]+)\.(\w+)$/.exec(owner) ?? []
  if (name === undefined || nodeId === undefined) return false
  const signal = withTimeout(outer, CHECK_TIMEOUT_MS)
  const engine = await tools
    .nodeHost(nodeId, signal)
    .then((host) => host.engine(signal))
    .catch(() => null)
  if (engine === null) return false
  return inspectContainer(engine, name, signal, { about: 'a restic container' }).then(
    (raw) => containerRecord.safeParse(raw).data?.State.Running === false,
    isNotFound,
  )
}
