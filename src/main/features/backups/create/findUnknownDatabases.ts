// Finds the database servers that no image name or label identifies, and whose files would be copied while they run.
import { z } from 'zod'
import { withTimeout } from '../../../../shared/util/withTimeout.ts'
import type { ActionContext } from '../../../core/actions/defineAction.ts'
import { consequence } from '../../../core/actions/previewText.ts'
import type { Consequence } from '../../../../shared/state/operation.ts'
import { inspectContainer, listContainerProcesses } from '../../../core/docker/api/containers.ts'
import { execInContainer } from '../../../core/docker/containerExec.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { list, parseRecord, text } from '../../../core/docker/fieldSchemas.ts'
import { forEachConcurrent } from '../../../core/jobs/forEachConcurrent.ts'
import type { BackupAction, BackupPlan } from './backupPlan.ts'

const TIMEOUT_MS = 5000
const CONCURRENCY = 8
const SERVER_PROGRAM = /\b(?:postgres|postmaster|mysqld|mariadbd|mongod)\b/
const KIND_BY_FILE = new Map([
  ['PG_VERSION', 'postgres'],
  ['ibdata1', 'mysql'],
  ['WiredTiger', 'mongodb'],
])
const containerRecord = z.object({
  Mounts: list(z.object({ Name: text, Source: text, Destination: text, RW: z.boolean() })),
})

export async function findUnknownDatabases(
  { items }: BackupPlan,
  { meanwhile }: Pick<BackupAction, 'meanwhile'>,
  { tools, signal }: Pick<ActionContext, 'tools' | 'signal'>,
): Promise<Consequence[]> {
  if (meanwhile !== 'run') return []
  const users = items.flatMap((item) =>
    item.kind !== 'volume' || item.databases.length > 0 || item.data.databaseContainers?.length
      ? []
      : item.uses.flatMap(({ volume, on }) =>
          on.users.flatMap((user) => (user.running ? { ...user, volume, nodeId: on.nodeId } : [])),
        ),
  )
  const warnings = new Map<string, Consequence>()
  const deadline = withTimeout(signal, TIMEOUT_MS)
  await forEachConcurrent(users, CONCURRENCY, async ({ container, name, service, volume, nodeId }) => {
    try {
      const engine = await (await tools.nodeHost(nodeId, deadline)).engine(deadline)
      const kind = await findKind(engine, container, volume, deadline)
      if (kind === undefined) return
      const problem = `${volume} holds the database of ${service ?? name}, which keeps running, so the copy may be corrupt.`
      const label = service === null ? '' : `, or add the service label swarmdeck.backup=${kind} to dump it`
      warnings.set(
        volume,
        consequence(
          'warn',
          problem,
          `A restore test cannot detect that. Pause it with “During the backup”${label}.`,
        ),
      )
    } catch {
      // The backup itself reports a node that does not respond.
      signal.throwIfAborted()
    }
  })
  return [...warnings.values()]
}

async function findKind(engine: Engine, id: string, volume: string, signal: AbortSignal) {
  // Only search a container that may run a server, because a search can be slow. Without `ps`, Docker lists nothing.
  const processes = await listContainerProcesses(engine, id, signal, {}).catch(() => null)
  if (processes !== null && !SERVER_PROGRAM.test(JSON.stringify(processes))) return undefined
  const { Mounts } = parseRecord(containerRecord, await inspectContainer(engine, id, signal), 'a container')
  const mount = Mounts.find(({ Name, Source, RW }) => RW && (Name || Source) === volume)
  if (mount === undefined) return undefined
  const names = [...KIND_BY_FILE.keys()].flatMap((file) => ['-o', '-name', file]).slice(1)
  const command = ['find', mount.Destination, '-xdev', '-maxdepth', '4', ...names]
  const found = (await execInContainer(engine, id, command, { signal, user: '0' })).stdout.toString()
  return [...KIND_BY_FILE].find(([file]) => found.includes(`/${file}\n`))?.[1]
}
