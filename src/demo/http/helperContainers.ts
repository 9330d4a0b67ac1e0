// Simulates the helper containers used to copy, back up and restore data. Also simulates the output of database
// tools in task containers.
import { randomBytes } from 'node:crypto'
import { posix } from 'node:path'
import type { Readable } from 'node:stream'
import { extract, pack, type Pack } from 'tar-stream'
import { z } from 'zod'
import { hash32 } from '../random.ts'
import type { DemoNode } from '../swarmObjectSchemas.ts'

interface HelperContainer {
  readonly node: DemoNode | undefined
  readonly summary: { Id: string; Names: string[]; Created: number; Labels: Record<string, string> }
  readonly volume: string
  /** True if the container exits as soon as it starts. */
  readonly isJob: boolean
  /** The ID of the container whose processes a debug container shares. */
  readonly sharesWith: string | undefined
  state: 'created' | 'running' | 'exited'
}

const containers = new Map<string, HelperContainer>()

export const helperContainerBodySchema = z.looseObject({
  Entrypoint: z.array(z.string()).nullish(),
  Cmd: z.array(z.string()).nullish(),
  Labels: z.record(z.string(), z.string()).nullish(),
  HostConfig: z
    .looseObject({
      PidMode: z.string().optional(),
      Mounts: z.array(z.looseObject({ Source: z.string().optional() })).nullish(),
    })
    .nullish(),
})

export function createHelperContainer(
  { Entrypoint, Cmd, Labels, HostConfig }: z.infer<typeof helperContainerBodySchema>,
  node: DemoNode | undefined,
  name: string | null,
): string {
  const id = randomBytes(32).toString('hex')
  const sharesWith = HostConfig?.PidMode?.split(':')[1]
  const isJob =
    sharesWith === undefined &&
    Entrypoint?.[3] !== 'swarmdeck-files' &&
    [...(Entrypoint ?? []), ...(Cmd ?? [])][0] === 'sh'
  const summary = {
    Id: id,
    Names: [`/${name ?? id}`],
    Created: Math.floor(Date.now() / 1000),
    Labels: Labels ?? {},
  }
  containers.set(id, {
    node,
    summary,
    volume: HostConfig?.Mounts?.[0]?.Source ?? '',
    isJob,
    sharesWith,
    state: 'created',
  })
  return id
}

export const listHelperContainers = (localNode: DemoNode | undefined) =>
  [...containers.values()].flatMap(({ node, summary, state }) =>
    node === localNode ? [{ ...summary, State: state, Mounts: [] }] : [],
  )

const findHelper = (idOrName: string): HelperContainer | undefined =>
  containers.get(idOrName) ??
  [...containers.values()].find(({ summary }) => summary.Names.includes(`/${idOrName}`))

export const isHelperContainer = (idOrName: string): boolean => findHelper(idOrName) !== undefined
export const getHelperVolume = (id: string): string => containers.get(id)?.volume ?? ''
export const getDebuggedContainer = (id: string): string | undefined => containers.get(id)?.sharesWith

/** @param node needed to find the container by its name */
export function removeHelperContainer(idOrName: string, node?: DemoNode): boolean {
  const named = listHelperContainers(node).find(({ Names }) => Names.includes(`/${idOrName}`))
  return containers.delete(named?.Id ?? idOrName)
}

export function setHelperContainerState(id: string, to: 'start' | 'stop'): boolean {
  const found = containers.get(id)
  if (found === undefined) return false
  found.state = to === 'stop' || found.isJob ? 'exited' : 'running'
  return true
}

/** GET /containers/{id}/json. Null if the ID is not a helper container. */
export function inspectHelperContainer(id: string): object | null {
  const found = findHelper(id)
  if (found === undefined) return null
  const State = { Status: found.state, Running: found.state === 'running', ExitCode: 0, Error: '' }
  return { Id: found.summary.Id, State, Config: {}, NetworkSettings: { Networks: {} } }
}

/** Generates a deterministic set of files for the container's volume. */
export function createHelperArchive(id: string, modified: Date): Pack {
  const { volume = '' } = containers.get(id) ?? {}
  const archive = pack()
  const entry = (name: string, content?: Buffer): void => {
    const common = { name: `volume${name}`, uid: 1000, gid: 1000, mtime: modified }
    if (content === undefined) archive.entry({ ...common, type: 'directory', mode: 0o755 })
    else archive.entry({ ...common, mode: 0o644 }, content)
  }
  entry('')
  entry('/data')
  for (let number = 0; number < 4 + (hash32(volume, 1) % 60); number += 1)
    entry(
      `/data/${hash32(volume, number).toString(16)}`,
      Buffer.alloc(hash32(volume, number + 1) % 40_000, volume),
    )
  archive.finalize()
  return archive
}

/** Sizes of uploaded files by name. One map serves all volumes, because their file names do not collide. */
const uploadedSizes = new Map<string, number>()

export async function receiveHelperArchive(archive: Readable): Promise<void> {
  const tar = extract()
  archive.on('error', () => tar.destroy())
  archive.pipe(tar)
  for await (const entry of tar) {
    uploadedSizes.set(posix.basename(entry.header.name), entry.header.size)
    entry.resume()
  }
}

/** Handles HEAD /containers/{id}/archive. Reports every path as existing, so that checks for database files pass. */
export function statHelperPath(path: string): object {
  const name = posix.basename(path)
  return { name, size: uploadedSizes.get(name) ?? 0, mode: 0o644, linkTarget: '' }
}

const MOVE_OUTPUTS: Readonly<Record<string, string>> = {
  'swarmdeck-move-probe': 'ready\n',
  'swarmdeck-move-used': '4\t.\n',
  'swarmdeck-move-free': '10000000 4096\n',
  'swarmdeck-move-list': '41ed 0:0 4096 8 0 0 1:2 0:0 .//\n',
}

/** Simulates the output of the scripts that move a service's data. Every demo volume appears to be empty. */
export const moveOutput = ([, , , name = '']: readonly string[]): Buffer =>
  Buffer.from(MOVE_OUTPUTS[name] ?? '')

const sqlDump = (end: string, name: string): string =>
  [
    `-- Superuser: postgres`,
    `CREATE ROLE postgres;`,
    `\\connect ${name}`,
    ...Array.from(
      { length: 4000 },
      (_, row) => `INSERT INTO events VALUES (${row}, '${hash32(name, row).toString(36)}');`,
    ),
    end,
    '',
  ].join('\n')

/** Simulates the output of the database scripts of backups and restores. Returns null for any other script. */
export function databaseOutput(script: string): Buffer | null {
  if (script.includes('exec pg_dumpall'))
    return Buffer.from(sqlDump('-- PostgreSQL database cluster dump complete', 'auth'))
  if (script.includes('pg_file_settings')) return Buffer.from('{"folder":"/","files":null}')
  if (script.includes('--all-databases')) return Buffer.from(sqlDump('-- Dump completed', 'shop'))
  if (script.includes('exec mongodump')) return Buffer.alloc(40_000, 0xff)
  if (script.includes('redis-cli --rdb'))
    return Buffer.concat([Buffer.from('REDIS0011'), Buffer.alloc(90_000, 'cart'), Buffer.alloc(9, 0xff)])
  if (/^sh -c cat \/run\/secrets\/\S+$/.test(script)) return Buffer.from('not-a-real-password')
  if (script.includes('mongorestore')) return Buffer.from('1840 documents\n')
  if (script.includes('appendonly')) return Buffer.from('12840 keys\n')
  return script.includes(' tables') ? Buffer.from('1 databases, 14 tables\n') : null
}
