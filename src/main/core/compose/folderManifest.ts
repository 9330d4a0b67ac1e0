// Identifies one version of a mounted folder by the checksums of its files.
import { createHash, hash } from 'node:crypto'
import type { StackFile } from '../../../shared/model/swarm/stack.ts'

export const MAX_FOLDER_FILES = 20_000
export const MAX_FOLDER_BYTES = 1024 ** 3
export const FOLDER_LIMITS = 'A mounted folder can have 20,000 files and 1 GiB.'

/** The checksums are MD5, which every helper image can compute. */
export interface FileVersion {
  readonly hash: string
  /** Ignores carriage returns, so that a file is the same with either line ending. */
  readonly textHash: string
  readonly size: number
  readonly isScript: boolean
}

/** By path in the folder. */
export type Manifest = ReadonlyMap<string, FileVersion>

const CARRIAGE_RETURN = 13

export function toFileVersion(chunks: Iterable<Buffer>): FileVersion {
  const exact = createHash('md5')
  let [text, size, isScript] = [exact, 0, false]
  for (const chunk of chunks) {
    isScript ||= size === 0 && chunk.toString('latin1', 0, 2) === '#!'
    size += chunk.length
    if (text === exact && chunk.includes(CARRIAGE_RETURN)) text = exact.copy()
    if (text !== exact) text.update(chunk.toString('latin1').replaceAll('\r', ''), 'latin1')
    exact.update(chunk)
  }
  const digest = exact.digest('hex')
  return { hash: digest, textHash: text === exact ? digest : text.digest('hex'), size, isScript }
}

export const toManifest = (files: readonly StackFile[]): Manifest =>
  new Map(files.map(({ path, text, encoding }) => [path, toFileVersion([Buffer.from(text, encoding)])]))

export const digestManifest = (manifest: Manifest): string =>
  hash(
    'sha256',
    JSON.stringify([...manifest].map(([path, file]) => `${path}\0${file.hash}`).toSorted()),
  ).slice(0, 8)
