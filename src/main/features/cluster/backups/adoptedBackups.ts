// Archives that the user puts into the folder of backups alone: each gets what is known of it, from itself.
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

/** @returns takes in all that lie there alone; asked again meanwhile, it is the same work. Errors: `store.failed` */
export function adoption(folder: string): () => Promise<void> {
  /** Archives that are none of a manager, by name, with how they were: one that is still being copied changes. */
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
    // One that was being added while the folder was read has its manifest by now.
    if ((await stat(manifestIn(folder, stem)).catch(() => null)) !== null) return
    const path = archiveIn(folder, stem)
    // By the time of any change, its owner's too.
    const { size, ctimeMs } = await stat(path).catch(() => ({ size: 0, ctimeMs: 0 }))
    const state = `${size} ${ctimeMs}`
    if (unfit.get(stem) === state) return
    try {
      const known = await factsOf(path, stem)
      const about = manifestIn(folder, known.id)
      const part = `${about}.${randomBytes(3).toString('hex')}${partEnd}`
      // It may be another account's.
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

/** @param stem the file's name without its end. Throws where it is no whole archive of a manager */
async function factsOf(path: string, stem: string): Promise<Manifest> {
  const file = await open(path, 'r')
  try {
    const facts = await archiveFacts(pieces(file, unstopped))
    const sum = await sumOf(pieces(file, unstopped))
    // Saved files are named after connection, node and time.
    const connectionName = stem.replace(/-\d{4}-\d\d-\d\d-\d{4}.*$/, '')
    const id = idForm.test(stem) ? stem : newId({ at: facts.at, node: connectionName })
    return { ...facts, ...sum, id, connectionName, engineVersion: '' }
  } finally {
    await file.close()
  }
}

// What an archive of Raft state tells of itself, for one that came alone: a file that was saved elsewhere, or made by hand.

/** `node` is its id: its name is in the Raft log only. */
type ArchiveFacts = Pick<Backup, 'swarmId' | 'node' | 'nodeAddress' | 'autolock' | 'at'>

const files = {
  certificate: 'swarm/certificates/swarm-node.crt',
  key: 'swarm/certificates/swarm-node.key',
  addresses: 'swarm/docker-state.json',
  managers: 'swarm/state.json',
} as const
const wanted: ReadonlySet<string> = new Set(Object.values(files))
const peers = z.array(z.object({ node_id: z.string(), addr: z.string() }))

/** Reads it to its end, so that a file that is still being copied is none yet. Throws where it is no manager's state. */
async function archiveFacts(bytes: AsyncIterable<Uint8Array>): Promise<ArchiveFacts> {
  const found = new Map<string, string>()
  let hasRaft = false
  let newest = 0
  await pipeline(bytes, createGunzip(), async (source: AsyncIterable<Uint8Array>) => {
    for await (const { path, changed, text } of tarEntries(source, wanted)) {
      if (path !== 'swarm' && !path.startsWith('swarm/')) throw new Error(`It holds ${path}.`)
      hasRaft ||= path.startsWith('swarm/raft/')
      newest = Math.max(newest, changed)
      if (text !== null) found.set(path, text)
    }
  })
  const textOf = (path: string): string => {
    const text = found.get(path)
    if (text === undefined) throw new Error(`It is without ${path}.`)
    return text
  }
  if (!hasRaft) throw new Error('It is without a Raft log.')
  const { node, swarmId } = managerOf(textOf(files.certificate))
  return {
    swarmId,
    node,
    nodeAddress: addressOf(textOf(files.addresses), found.get(files.managers) ?? '', node),
    autolock: isLocked(textOf(files.key)),
    // What the engine wrote last is as old as the state.
    at: new Date(newest * 1000).toISOString(),
  }
}

/** Swarm names a node in its certificate: CN is its id, O its swarm's, OU its role. */
function managerOf(pem: string): { readonly node: string; readonly swarmId: string } {
  const { subject } = new X509Certificate(pem)
  const of = (key: string): string | undefined => new RegExp(`^${key}=(.+)$`, 'm').exec(subject)?.[1]
  const [node, swarmId] = [of('CN'), of('O')]
  if (node === undefined || swarmId === undefined || of('OU') !== 'swarm-manager')
    throw new Error('It is not of a manager.')
  return { node, swarmId }
}

/** One that joined without giving an address is found among the managers it knew. Empty where it is nowhere. */
function addressOf(addresses: string, managers: string, node: string): string {
  const own = savedAddresses(addresses)?.advertise ?? ''
  if (own !== '') return hostOf(own)
  const known = peers.safeParse(jsonOf(managers))
  return hostOf(known.data?.find(({ node_id: id }) => id === node)?.addr ?? '')
}
