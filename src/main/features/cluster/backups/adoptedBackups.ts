// Generates a manifest for each archive that the user has copied into the backups folder.
import { X509Certificate, randomBytes } from 'node:crypto'
import { chmod, open, rename, stat } from 'node:fs/promises'
import { pipeline } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import { z } from 'zod'
import type { Backup } from '../../../../shared/model/swarm.ts'
import { jsonOf } from '../../../core/platform/jsonOf.ts'
import { hostOf, savedAddresses } from '../../../core/state/savedAddresses.ts'
import { isLocked } from '../raftState/unlockedKey.ts'
import {
  archiveEnd,
  archiveIn,
  idForm,
  manifestBytes,
  manifestEnd,
  manifestIn,
  namesIn,
  newId,
  partEnd,
  type Manifest,
} from './backupFolder.ts'
import { pieces, sumOf, write } from './fileBytes.ts'
import { tarEntries } from './tarEntries.ts'

const unstopped = new AbortController().signal

/** Concurrent calls to the returned function share one import. It throws `store.failed`. */
export function adoption(folder: string): () => Promise<void> {
  /** The size and ctime of each invalid archive, so that one that was still being copied is retried. */
  const unfit = new Map<string, string>()
  let adopting: Promise<void> | null = null

  async function adoptAll(): Promise<void> {
    const names = new Set(await namesIn(folder))
    for (const name of names) {
      const stem = name.slice(0, -archiveEnd.length)
      if (name.endsWith(archiveEnd) && !names.has(`${stem}${manifestEnd}`)) await adopt(stem)
    }
  }

  async function adopt(stem: string): Promise<void> {
    // A backup that was being written while the folder was listed has its manifest by now.
    if ((await stat(manifestIn(folder, stem)).catch(() => null)) !== null) return
    const path = archiveIn(folder, stem)
    // Unlike mtime, ctime also changes when the owner does.
    const { size, ctimeMs } = await stat(path).catch(() => ({ size: 0, ctimeMs: 0 }))
    const state = `${size} ${ctimeMs}`
    if (unfit.get(stem) === state) return
    try {
      const known = await factsOf(path, stem)
      const about = manifestIn(folder, known.id)
      const part = `${about}.${randomBytes(3).toString('hex')}${partEnd}`
      // This fails if another account owns the file.
      await chmod(path, 0o600).catch(() => {})
      await write(part, [manifestBytes(known)], unstopped)
      await rename(part, about)
      if (known.id !== stem) await rename(path, archiveIn(folder, known.id))
    } catch {
      unfit.set(stem, state)
    }
  }

  return () =>
    (adopting ??= adoptAll().finally(() => {
      adopting = null
    }))
}

/** Throws unless the file is a complete manager backup. `stem` is the file name without its extension. */
async function factsOf(path: string, stem: string): Promise<Manifest> {
  const file = await open(path, 'r')
  try {
    const facts = await archiveFacts(pieces(file, unstopped))
    const sum = await sumOf(pieces(file, unstopped))
    // Downloaded backups are named CONNECTION-NODE-TIME.
    const connectionName = stem.replace(/-\d{4}-\d\d-\d\d-\d{4}.*$/, '')
    const id = idForm.test(stem) ? stem : newId({ at: facts.at, node: connectionName })
    return { ...facts, ...sum, id, connectionName, engineVersion: '' }
  } finally {
    await file.close()
  }
}

/** `node` is the node ID, because the hostname is stored only in the Raft log. */

type ArchiveFacts = Pick<Backup, 'swarmId' | 'node' | 'nodeAddress' | 'autolock' | 'at'>

const files = {
  certificate: 'swarm/certificates/swarm-node.crt',
  key: 'swarm/certificates/swarm-node.key',
  addresses: 'swarm/docker-state.json',
  managers: 'swarm/state.json',
} as const
const wanted: ReadonlySet<string> = new Set(Object.values(files))
const peers = z.array(z.object({ node_id: z.string(), addr: z.string() }))

/** Reads the whole archive, so that a partly copied file is rejected. Throws unless it holds a manager's state. */
async function archiveFacts(bytes: AsyncIterable<Uint8Array>): Promise<ArchiveFacts> {
  const found = new Map<string, string>()
  let hasRaft = false
  let newest = 0
  await pipeline(bytes, createGunzip(), async (source: AsyncIterable<Uint8Array>) => {
    for await (const { path, changed, text } of tarEntries(source, wanted)) {
      if (path !== 'swarm' && !path.startsWith('swarm/'))
        throw new Error(`The archive contains an unexpected entry: ${path}.`)
      hasRaft ||= path.startsWith('swarm/raft/')
      newest = Math.max(newest, changed)
      if (text !== null) found.set(path, text)
    }
  })
  const textOf = (path: string): string => {
    const text = found.get(path)
    if (text === undefined) throw new Error(`The archive does not contain ${path}.`)
    return text
  }
  if (!hasRaft) throw new Error('The archive does not contain a Raft log.')
  const { node, swarmId } = managerOf(textOf(files.certificate))
  return {
    swarmId,
    node,
    nodeAddress: addressOf(textOf(files.addresses), found.get(files.managers) ?? '', node),
    autolock: isLocked(textOf(files.key)),
    // The most recent modification time dates the state.
    at: new Date(newest * 1000).toISOString(),
  }
}

/** In a swarm certificate, CN is the node ID, O the swarm ID and OU the role. */
function managerOf(pem: string): { readonly node: string; readonly swarmId: string } {
  const { subject } = new X509Certificate(pem)
  const of = (key: string): string | undefined => new RegExp(`^${key}=(.+)$`, 'm').exec(subject)?.[1]
  const [node, swarmId] = [of('CN'), of('O')]
  if (node === undefined || swarmId === undefined || of('OU') !== 'swarm-manager')
    throw new Error('The certificate does not belong to a manager.')
  return { node, swarmId }
}

/** Falls back to the list of known managers if the node joined without an advertise address. May be empty. */
function addressOf(addresses: string, managers: string, node: string): string {
  const own = savedAddresses(addresses)?.advertise ?? ''
  if (own !== '') return hostOf(own)
  const known = peers.safeParse(jsonOf(managers))
  return hostOf(known.data?.find(({ node_id: id }) => id === node)?.addr ?? '')
}
