// Reads the files that the user selects or drops.
import { COMPOSE_NAMES, findDefaultFiles } from '#shared/compose/defaultFiles.ts'
import { AppError } from '#shared/errors.ts'
import type { StackFile } from '#shared/model/swarm/stack.ts'
import { isFileManagerFile } from '#shared/text/fileManagerFiles.ts'
import { decodeUtf16Yaml } from '#shared/text/utf16.ts'
import { isYaml } from '../../codeEditor/sourceEdits.ts'

/** The main process enforces the same limit. */
const MAX_FILE_BYTES = 5 * 2 ** 20
const MAX_TOTAL_BYTES = 8 * 2 ** 20
const MAX_FILES = 500

/** `path` is relative to the selected folder. For an individually selected file, it is the file name. */
export interface ChosenFile {
  readonly path: string
  readonly file: File
}

export interface Selection {
  readonly files: readonly ChosenFile[]
  /** The files in the folder's `.git`. They never leave the browser. */
  readonly git?: readonly ChosenFile[]
  /** Empty unless a single folder was chosen or dropped. */
  readonly folderName: string
}

/** Throws AppError `input.invalid` if there are too many files or they are too large. */
export async function readFiles(
  chosen: readonly ChosenFile[],
  hint = 'Select only the Compose file and the files it references.',
): Promise<readonly StackFile[]> {
  if (chosen.length > MAX_FILES)
    throw new AppError(
      'input.invalid',
      `${chosen.length} files would be uploaded, but the limit is ${MAX_FILES}.`,
      { hint },
    )
  const oversizedFile = chosen.find(({ file }) => file.size > MAX_FILE_BYTES)
  if (oversizedFile !== undefined)
    throw new AppError('input.invalid', `${oversizedFile.path} is larger than 5 MiB.`, { hint })
  if (chosen.reduce((sum, { file }) => sum + file.size, 0) > MAX_TOTAL_BYTES)
    throw new AppError('input.invalid', 'Together these files are larger than 8 MiB.', { hint })
  return Promise.all(chosen.map(async ({ path, file }) => textOrBytes(path, await file.arrayBuffer())))
}

function textOrBytes(path: string, buffer: ArrayBuffer): StackFile {
  const bytes = new Uint8Array(buffer)
  const utf16 = decodeUtf16Yaml(path, bytes)
  if (utf16 !== null) return { path, text: utf16, encoding: 'utf8' }
  try {
    return {
      path,
      text: new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes),
      encoding: 'utf8',
    }
  } catch {
    let text = ''
    for (const byte of bytes) text += String.fromCharCode(byte)
    return { path, text: btoa(text), encoding: 'base64' }
  }
}

const standardComposeNames = [...COMPOSE_NAMES, 'docker-stack.yml']

/**
 * Picks the main Compose file and its override file. Prefers a standard name such as compose.yml, closest to
 * the root, and falls back to the first YAML file. `compose` is relative to `root`.
 */
export function findComposeFiles(paths: readonly string[]): { root: string; compose: string[] } {
  const depth = (path: string): number => path.split('/').length
  const byDepth = paths.filter(isYaml).sort((a, b) => depth(a) - depth(b) || a.localeCompare(b))
  const standardFile = standardComposeNames
    .flatMap((name) => byDepth.find((path) => baseName(path) === name) ?? [])
    .sort((a, b) => depth(a) - depth(b))[0]
  const main = standardFile ?? byDepth[0]
  if (main === undefined)
    throw new AppError('input.invalid', 'None of the selected files is a YAML file.', {
      hint: 'Include the Compose file, such as docker-compose.yml.',
    })
  const root = main.slice(0, main.length - baseName(main).length)
  const defaults = findDefaultFiles(byDepth.filter((path) => path === root + baseName(path)).map(baseName))
  if (defaults.length > 0) return { root, compose: defaults }
  const override = main.replace(/(\.ya?ml)$/i, '.override$1')
  return { root, compose: [main, override].filter((path) => byDepth.includes(path)).map(baseName) }
}

const baseName = (path: string): string => path.slice(path.lastIndexOf('/') + 1)

/** Converts the files of an `<input type="file">`. Paths become relative to the selected folder, if any. */
export function selectionFromFiles(list: Iterable<File>): Selection {
  const all = [...list].map((file) => {
    const [folderName = '', ...names] = (file.webkitRelativePath || `/${file.name}`).split('/')
    return { file, folderName, names }
  })
  const chosen = all.map(({ file, names }) => ({ file, path: names.join('/') }))
  return toSelection(chosen, all[0]?.folderName ?? '')
}

const toSelection = (all: readonly ChosenFile[], folderName: string): Selection => ({
  files: all.filter(({ path }) => !path.split('/').some(isIgnored)),
  git: all.filter(({ path }) => path.startsWith('.git/')),
  folderName,
})

/**
 * In the desktop app, returns the path of a single dropped folder or Compose file. Reading by path has no size
 * limit for build contexts, and can be repeated later.
 */
export function getDroppedPath({ items, files }: DataTransfer): string | null {
  const [file, ...others] = files
  if (file === undefined || others.length > 0) return null
  const isProject = isYaml(file.name) || items[0]?.webkitGetAsEntry()?.isDirectory === true
  return (isProject && window.swarmdeckWire?.getPath(file)) || null
}

/** Reads dropped folders recursively. */
export async function selectionFromDrop(data: DataTransfer): Promise<Selection> {
  const entries = [...data.items].flatMap((item) => item.webkitGetAsEntry() ?? [])
  if (entries.length === 0) return selectionFromFiles(data.files)
  const [firstEntry] = entries
  // If the user drops a single folder, treat it as the root of the stack and omit its name from the file paths.
  const folder = entries.length === 1 && firstEntry?.isDirectory === true ? firstEntry : null
  const rootEntries = folder === null ? entries : await childrenOf(folder)
  const found = await Promise.all(rootEntries.map((entry) => filesUnder(entry, '')))
  return toSelection(found.flat(), folder?.name ?? '')
}

const isIgnored = (name: string): boolean => /^(\.git|node_modules)$/.test(name) || isFileManagerFile(name)

async function filesUnder(entry: FileSystemEntry, folder: string): Promise<readonly ChosenFile[]> {
  const path = `${folder}${entry.name}`
  if (path !== '.git' && (isIgnored(entry.name) || /^\.git\/(objects|lfs|modules)$/.test(path))) return []
  if (isFile(entry)) {
    const file = await new Promise<File>((resolve, reject) => entry.file(resolve, reject))
    return [{ path, file }]
  }
  const found = await Promise.all((await childrenOf(entry)).map((each) => filesUnder(each, `${path}/`)))
  return found.flat()
}

const isFile = (entry: FileSystemEntry): entry is FileSystemFileEntry => entry.isFile
const isFolder = (entry: FileSystemEntry): entry is FileSystemDirectoryEntry => entry.isDirectory

async function childrenOf(entry: FileSystemEntry): Promise<readonly FileSystemEntry[]> {
  if (!isFolder(entry)) return []
  const reader = entry.createReader()
  const all: FileSystemEntry[] = []
  for (;;) {
    const batch = await new Promise<FileSystemEntry[]>((resolve, reject) =>
      reader.readEntries(resolve, reject),
    )
    if (batch.length === 0) return all
    all.push(...batch)
  }
}
