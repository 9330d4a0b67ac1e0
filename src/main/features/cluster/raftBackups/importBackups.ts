// Generates a manifest for each archive that the user has copied into the backups folder.
import { X509Certificate, randomBytes } from 'node:crypto'
import { chmod, open, rename, stat } from 'node:fs/promises'
import { pipeline } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import { z } from 'zod'
import type { Backup } from '#shared/model/swarm/swarm.ts'
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import { hostOf, parseSavedAddresses } from '#core/docker/membership/savedSwarmAddresses.ts'
import { isKeyEncrypted } from '../raftState/decryptNodeKey.ts'
import {
  archiveSuffix,
  getArchivePath,
  idPattern,
  manifestBytes,
  manifestSuffix,
  getManifestPath,
  listFiles,
  newId,
  partialSuffix,
  type Manifest,
} from './backupFolder.ts'
import { readChunks, computeChecksum, writePrivateFile } from './checksummedFile.ts'
import { tarEntries } from '#core/docker/tarEntries.ts'

const neverAborted = new AbortController().signal

/**
 * Creates a function that imports new archives. Concurrent calls share one import, which fails with the error
 * code `store.failed` if the folder cannot be read.
 */
export function createImporter(folder: string): () => Promise<void> {
  /**
   * The size and ctime of each invalid archive. An archive may be invalid only because it is still being
   * copied, so the import is retried when either value changes.
   */
  const invalidArchives = new Map<string, string>()
  let importing: Promise<void> | null = null

  async function importAll(): Promise<void> {
    const names = new Set(await listFiles(folder))
    for (const name of names) {
      const stem = name.slice(0, -archiveSuffix.length)
      if (name.endsWith(archiveSuffix) && !names.has(`${stem}${manifestSuffix}`)) await importArchive(stem)
    }
  }

  async function importArchive(stem: string): Promise<void> {
    // Check for the manifest again, in case a backup finished after the folder was listed.
    if ((await stat(getManifestPath(folder, stem)).catch(() => null)) !== null) return
    const path = getArchivePath(folder, stem)
    // Use ctime rather than mtime, so that fixing the file's owner triggers a retry.
    const { size, ctimeMs } = await stat(path).catch(() => ({ size: 0, ctimeMs: 0 }))
    const state = `${size} ${ctimeMs}`
    if (invalidArchives.get(stem) === state) return
    try {
      const parsed = await buildManifest(path, stem)
      const manifestPath = getManifestPath(folder, parsed.id)
      const partialPath = `${manifestPath}.${randomBytes(3).toString('hex')}${partialSuffix}`
      // Best effort: chmod fails if another account owns the file.
      await chmod(path, 0o600).catch(() => {})
      await writePrivateFile(partialPath, [manifestBytes(parsed)], neverAborted)
      await rename(partialPath, manifestPath)
      if (parsed.id !== stem) await rename(path, getArchivePath(folder, parsed.id))
    } catch {
      invalidArchives.set(stem, state)
    }
  }

  return () =>
    (importing ??= importAll().finally(() => {
      importing = null
    }))
}

/** Throws if the file is not a complete manager backup. `stem` is the file name without its extension. */
async function buildManifest(path: string, stem: string): Promise<Manifest> {
  const file = await open(path, 'r')
  try {
    const metadata = await readArchiveMetadata(readChunks(file, neverAborted))
    const checksum = await computeChecksum(readChunks(file, neverAborted))
    // Downloaded backups are named CONNECTION-NODE-TIME.
    const connectionName = stem.replace(/-\d{4}-\d\d-\d\d-\d{4}.*$/, '')
    const id = idPattern.test(stem) ? stem : newId({ at: metadata.at, node: connectionName })
    return { ...metadata, ...checksum, id, connectionName, engineVersion: '' }
  } finally {
    await file.close()
  }
}

/**
 * `node` holds the node ID instead of the hostname. The hostname appears only in the archive's Raft log,
 * which Swarmdeck does not parse.
 */
type ArchiveMetadata = Pick<Backup, 'swarmId' | 'node' | 'nodeAddress' | 'autolock' | 'at'>

const files = {
  certificate: 'swarm/certificates/swarm-node.crt',
  key: 'swarm/certificates/swarm-node.key',
  addresses: 'swarm/docker-state.json',
  managers: 'swarm/state.json',
} as const
const wantedPaths: ReadonlySet<string> = new Set(Object.values(files))
const peers = z.array(z.object({ node_id: z.string(), addr: z.string() }))

/**
 * Reads the whole archive, so that a partly copied file is rejected. Throws if it contains no manager state.
 */
async function readArchiveMetadata(bytes: AsyncIterable<Uint8Array>): Promise<ArchiveMetadata> {
  const textByPath = new Map<string, string>()
  let hasRaft = false
  let newest = 0
  await pipeline(bytes, createGunzip(), async (source: AsyncIterable<Uint8Array>) => {
    for await (const { path, modifiedAt, text } of tarEntries(source, wantedPaths)) {
      if (path !== 'swarm' && !path.startsWith('swarm/'))
        throw new Error(`The archive contains an unexpected entry: ${path}.`)
      hasRaft ||= path.startsWith('swarm/raft/')
      newest = Math.max(newest, modifiedAt)
      if (text !== null) textByPath.set(path, text)
    }
  })
  const textOf = (path: string): string => {
    const text = textByPath.get(path)
    if (text === undefined) throw new Error(`The archive does not contain ${path}.`)
    return text
  }
  if (!hasRaft) throw new Error('The archive does not contain a Raft log.')
  const { node, swarmId } = parseManagerCertificate(textOf(files.certificate))
  return {
    swarmId,
    node,
    nodeAddress: addressOf(textOf(files.addresses), textByPath.get(files.managers) ?? '', node),
    autolock: isKeyEncrypted(textOf(files.key)),
    // Use the latest file modification time as the backup time.
    at: new Date(newest * 1000).toISOString(),
  }
}

/** In a swarm certificate, CN is the node ID, O the swarm ID and OU the role. */
function parseManagerCertificate(pem: string): { readonly node: string; readonly swarmId: string } {
  const { subject } = new X509Certificate(pem)
  const field = (key: string): string | undefined => new RegExp(`^${key}=(.+)$`, 'm').exec(subject)?.[1]
  const [node, swarmId] = [field('CN'), field('O')]
  if (node === undefined || swarmId === undefined || field('OU') !== 'swarm-manager')
    throw new Error('The certificate does not belong to a manager.')
  return { node, swarmId }
}

/**
 * Returns the node's advertise address. If the node joined without one, looks it up in the list of known
 * managers. Returns an empty string if the address is unknown.
 */
function addressOf(addresses: string, managers: string, node: string): string {
  const advertiseAddress = parseSavedAddresses(addresses)?.advertise ?? ''
  if (advertiseAddress !== '') return hostOf(advertiseAddress)
  const parsed = peers.safeParse(tryParseJson(managers))
  return hostOf(parsed.data?.find(({ node_id: id }) => id === node)?.addr ?? '')
}
