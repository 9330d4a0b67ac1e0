// Hashes a mounted folder that is too large for a stack's files. A deploy reads its content from disk as it sends it.
import { closeSync, openSync, readSync, statSync } from 'node:fs'
import {
  digestManifest,
  MAX_FOLDER_BYTES,
  MAX_FOLDER_FILES,
  toFileVersion,
  type FileVersion,
  type Manifest,
} from '#core/compose/folderManifest.ts'
import { runInSlices, type SliceableWork } from '#core/jobs/runInSlices.ts'
import type { MountedFile } from './listMount.ts'

const CHUNK_BYTES = 1024 ** 2
const MAX_RECENT_MANIFESTS = 8
/** By digest. A plan follows the read of its files, so it need not hash or clone them again. */
export const recentManifests = new Map<string, Manifest>()

function* readChunks(path: string, buffer: Buffer): Generator<Buffer> {
  const file = openSync(path, 'r')
  try {
    for (let length; (length = readSync(file, buffer)) > 0;) yield buffer.subarray(0, length)
  } finally {
    closeSync(file)
  }
}

/** Returns the digest, or undefined if the files exceed the limits or one is unreadable. */
export async function hashFolder(
  files: readonly MountedFile[],
  signal: AbortSignal,
): Promise<string | undefined> {
  if (files.length > MAX_FOLDER_FILES) return undefined
  const manifest = new Map<string, FileVersion>()
  const buffer = Buffer.allocUnsafe(CHUNK_BYTES)
  // For many small files, the synchronous functions need a fraction of the time.
  function* hashAll(): SliceableWork<boolean> {
    if (files.reduce((sum, { realPath }) => sum + statSync(realPath).size, 0) > MAX_FOLDER_BYTES) return false
    for (const { name, realPath } of files) {
      signal.throwIfAborted()
      manifest.set(name, toFileVersion(readChunks(realPath, buffer)))
      yield
    }
    return true
  }
  if (!(await runInSlices(hashAll()).catch(() => signal.throwIfAborted()))) return undefined
  const digest = digestManifest(manifest)
  recentManifests.delete(digest)
  recentManifests.set(digest, manifest)
  for (const old of [...recentManifests.keys()].slice(0, -MAX_RECENT_MANIFESTS)) recentManifests.delete(old)
  return digest
}
