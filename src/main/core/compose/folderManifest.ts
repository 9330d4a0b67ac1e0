// Identifies one version of a mounted folder by the checksums of its files.
import { createHash, hash } from 'node:crypto'
import { posix } from 'node:path'
import type { MountListing, StackFile } from '#shared/model/swarm/stack.ts'
import { digestFiles } from './adaptToSwarm/generatedNames.ts'
import { listTrackedFiles, pathInFolder, type MountedFiles } from './mountedFiles.ts'

export const MAX_FOLDER_FILES = 20_000
export const MAX_FOLDER_BYTES = 1024 ** 3
export const FOLDER_LIMITS = 'A mounted folder can have 20,000 files and 1 GiB.'

/** The checksums are MD5, which every helper image can compute. */
export interface FileVersion {
  readonly hash: string
  /** Ignores carriage returns, so that a file is the same with either line ending. */
  readonly textHash: string
  readonly size: number
  readonly isExecutable: boolean
  /** The target of a symbolic link. */
  readonly link?: string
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
  return {
    hash: digest,
    textHash: text === exact ? digest : text.digest('hex'),
    size,
    isExecutable: isScript,
  }
}

export function toLinkVersion(link: string): FileVersion {
  const checksum = `link${hash('md5', `${link}\n`)}`
  return { hash: checksum, textHash: checksum, size: 0, isExecutable: false, link }
}

export const toManifest = (files: readonly StackFile[]): Manifest =>
  new Map(files.map(({ path, text, encoding }) => [path, toFileVersion([Buffer.from(text, encoding)])]))

export const digestManifest = (manifest: Manifest): string =>
  hash(
    'sha256',
    JSON.stringify([...manifest].map(([path, file]) => `${path}\0${file.hash}`).toSorted()),
  ).slice(0, 8)

type Which = 'all' | 'tracked'
type Files = { readonly manifest: Manifest }

const listModes = ({ modes = [] }: MountListing, which: Which) =>
  modes.filter(({ isTracked }) => isTracked || which === 'all')

/** Without executable files and links, this is the digest of the content, as in earlier releases. */
export function digestMount(mounted: MountedFiles, folder: string, which: Which): string {
  const content =
    mounted.listing.digests?.[which] ??
    (which === 'all'
      ? digestFiles(mounted.files)
      : digestManifest(toManifest(listTrackedFiles(mounted, folder))))
  const modes = listModes(mounted.listing, which).map(({ path, link = '' }) => `${path}\0${link}`)
  return modes.length === 0
    ? content
    : hash('sha256', JSON.stringify([content, modes.toSorted()])).slice(0, 8)
}

/** Marks the executable files, and replaces the files that were read through a link with that link. */
export function withModes<T extends Files>(files: T, listing: MountListing, folder: string, which: Which): T {
  const manifest = new Map(files.manifest)
  for (const { path, link } of listModes(listing, which)) {
    const name = pathInFolder(path, folder) || posix.basename(folder)
    const file = manifest.get(name)
    if (link !== undefined) {
      if (!file) for (const each of manifest.keys()) if (each.startsWith(`${name}/`)) manifest.delete(each)
      manifest.set(name, toLinkVersion(link))
    } else if (file && file.link === undefined) manifest.set(name, { ...file, isExecutable: true })
  }
  return { ...files, manifest }
}
