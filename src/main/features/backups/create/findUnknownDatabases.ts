// Finds the database servers that no image name or label identifies, so that their files are not copied while they run.
import { z } from 'zod'
import { cleanPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { inspectContainer, listContainerProcesses } from '#core/docker/api/containers.ts'
import { execInContainer } from '#core/docker/containerExec.ts'
import type { Engine } from '#core/docker/engine.ts'
import { list, parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import type { BackupAction, BackupPlan, UnknownDatabase, VolumeItem } from './backupPlan.ts'
import { choosePause } from './choosePause.ts'
import { listWriters } from './volumeAccess.ts'

const TIMEOUT_MS = 5000
const NODE_TIMEOUT_MS = 30_000
const CONCURRENCY = 8
const SERVER_PROGRAM = /\b(?:postgres|postmaster|mysqld|mariadbd|mongod)\b/
/** Matches a command that is the server itself, rather than one that names it in an argument. */
const SERVER_COMMAND = new RegExp(`^(?:\\S*/)?${SERVER_PROGRAM.source}(?:\\s|$)`)
const KIND_BY_FILE = new Map([
  ['PG_VERSION', 'postgres'],
  ['ibdata1', 'mysql'],
  ['WiredTiger', 'mongodb'],
])
const containerRecord = z.object({
  Mounts: list(z.object({ Name: text, Source: text, Destination: text, RW: z.boolean() })),
})
const topRecord = z.object({ Processes: list(z.array(z.string())) })

/** Sets `unknownDatabases` on the volumes whose writers would otherwise keep running. */
export async function findUnknownDatabases(
  plan: BackupPlan,
  { meanwhile }: Pick<BackupAction, 'meanwhile'>,
  { tools, signal }: Pick<ActionContext, 'tools' | 'signal'>,
): Promise<BackupPlan> {
  const uses = plan.items.flatMap((item) => {
    if (item.kind !== 'volume' || choosePause(item, meanwhile) !== null) return []
    // A container may mount only a subfolder, and is then not among the folder's users.
    const folders = item.readers.flatMap((on) => (on.hostPath ? { volume: item.volume.name, on } : []))
    return (item.uses.length > 0 ? item.uses : folders.slice(0, 1)).map((use) => ({ item, use }))
  })
  const found = new Map<VolumeItem, UnknownDatabase[]>()
  await forEachConcurrent(uses, CONCURRENCY, async ({ item, use }) => {
    try {
      const host = await tools.nodeHost(use.on.nodeId, withTimeout(signal, NODE_TIMEOUT_MS))
      const source = use.on.hostPath ?? use.volume
      for (const { id, name, task } of await listWriters(
        host,
        source,
        withTimeout(signal, NODE_TIMEOUT_MS),
      )) {
        const kind = await findKind(await host.engine(signal), id, use, signal)
        if (kind === undefined) continue
        const database = task ? { name: name.replace(/\..*/, ''), kind } : { name, kind: null }
        found.set(item, [...(found.get(item) ?? []), database])
      }
    } catch {
      // The backup itself reports a node that does not respond.
    }
    signal.throwIfAborted()
  })
  const items = plan.items.map((item) =>
    item.kind === 'volume' && found.has(item) ? { ...item, unknownDatabases: found.get(item) ?? [] } : item,
  )
  return { ...plan, items }
}

/** Returns undefined if the volume holds no database, and null if a server runs but the search fails. */
async function findKind(engine: Engine, id: string, use: VolumeItem['uses'][number], signal: AbortSignal) {
  const deadline = withTimeout(signal, TIMEOUT_MS)
  // Only search a container that may run a server, because a search can be slow. Without `ps`, Docker lists nothing.
  const top = await listContainerProcesses(engine, id, deadline, {}).catch(() => null)
  const commands = topRecord.safeParse(top).data?.Processes.map((columns) => columns.at(-1) ?? '')
  if (commands?.some((command) => SERVER_PROGRAM.test(command)) === false) return undefined
  const unsure = commands?.some((command) => SERVER_COMMAND.test(command)) ? null : undefined
  try {
    const { Mounts } = parseRecord(
      containerRecord,
      await inspectContainer(engine, id, deadline),
      'a container',
    )
    const { volume, on } = use
    const folders = Mounts.flatMap(({ Name, Source, Destination, RW }) =>
      RW && (Name === volume || (on.hostPath && isInFolder(cleanPath(Source), on.hostPath)))
        ? Destination
        : [],
    )
    if (folders.length === 0) return undefined
    const names = [...KIND_BY_FILE.keys()].flatMap((file) => ['-o', '-name', file]).slice(1)
    const command = ['find', ...folders, '-xdev', '-maxdepth', '4', ...names]
    const { stdout, code } = await execInContainer(engine, id, command, { signal: deadline, user: '0' })
    const kind = [...KIND_BY_FILE].find(([file]) => stdout.includes(`/${file}\n`))?.[1]
    return kind ?? (code === 0 ? undefined : unsure)
  } catch {
    return unsure
  }
}
