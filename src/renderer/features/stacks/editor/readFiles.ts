// Files that the user chose or dropped, read into what a stack is loaded from.
import { AppError } from '../../../../shared/errors.ts'
import type { StackFile, StackSource } from '../../../../shared/model/stack.ts'
import { yamlInUtf16 } from '../../../../shared/text/utf16.ts'
import { isYaml } from './sourceEdits.ts'

/** Bytes; what the program takes in one file. */
const largest = 5 * 2 ** 20
const largestTogether = 8 * 2 ** 20
const mostFiles = 500

/** With its path below the folder that was chosen; the name alone where files were. */
export interface ChosenFile {
  readonly path: string
  readonly file: File
}

export interface Selection {
  readonly files: readonly ChosenFile[]
  /** Empty unless a single folder was chosen or dropped. */
  readonly folderName: string
}

/** @throws AppError `input.invalid` where one is too large or there are too many */
export async function readFiles(chosen: readonly ChosenFile[]): Promise<readonly StackFile[]> {
  if (chosen.length > mostFiles)
    throw new AppError('input.invalid', `These are ${chosen.length} files; a stack takes up to ${mostFiles}.`)
  const large = chosen.find(({ file }) => file.size > largest)
  if (large !== undefined)
    throw new AppError('input.invalid', `${large.path} is larger than 5 MiB.`, {
      hint: 'Leave it out, or choose the compose files alone.',
    })
  if (chosen.reduce((sum, { file }) => sum + file.size, 0) > largestTogether)
    throw new AppError('input.invalid', 'Together these files are larger than 8 MiB.', {
      hint: 'Choose the compose file and only what it names.',
    })
  return Promise.all(chosen.map(async ({ path, file }) => textOrBytes(path, await file.arrayBuffer())))
}

function textOrBytes(path: string, buffer: ArrayBuffer): StackFile {
  const bytes = new Uint8Array(buffer)
  const utf16 = yamlInUtf16(path, bytes)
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

const usualNames = [
  'compose.yaml',
  'compose.yml',
  'docker-compose.yml',
  'docker-compose.yaml',
  'docker-stack.yml',
]

/**
 * A source of these files: merged is the one with a usual name nearest the top, with its override; else the only or first
 * YAML file. Null where there is none.
 */
export function sourceOfFiles(files: readonly StackFile[]): StackSource | null {
  const depth = (path: string): number => path.split('/').length
  const byDepth = [...files].sort((a, b) => depth(a.path) - depth(b.path) || a.path.localeCompare(b.path))
  const named = usualNames
    .flatMap((name) => byDepth.find((file) => baseName(file.path) === name) ?? [])
    .sort((a, b) => depth(a.path) - depth(b.path))[0]
  const main = named ?? byDepth.find((file) => isYaml(file.path))
  if (main === undefined) return null
  const root = main.path.slice(0, main.path.length - baseName(main.path).length)
  const below = files
    .filter((file) => file.path.startsWith(root))
    .map((file) => ({ ...file, path: file.path.slice(root.length) }))
  const name = baseName(main.path)
  const override = name.replace(/(\.ya?ml)$/i, '.override$1')
  const compose = below.some((file) => file.path === override) ? [name, override] : [name]
  return { files: below, compose, env: {}, profiles: [] }
}

const baseName = (path: string): string => path.slice(path.lastIndexOf('/') + 1)

/** What a file field holds, with the paths of a chosen folder without its own name. */
export function chosenOf(list: Iterable<File>): Selection {
  const all = [...list].map((file) => {
    const [folderName = '', ...names] = (file.webkitRelativePath || `/${file.name}`).split('/')
    return { file, folderName, names }
  })
  return {
    files: all
      .filter(({ names }) => !names.some((name) => skipped.test(name)))
      .map(({ file, names }) => ({ file, path: names.join('/') })),
    folderName: all[0]?.folderName ?? '',
  }
}

/** What was dropped, folders with all that is in them. */
export async function droppedOf(data: DataTransfer): Promise<Selection> {
  const entries = [...data.items].flatMap((item) => item.webkitGetAsEntry() ?? [])
  if (entries.length === 0) return chosenOf(data.files)
  const [only] = entries
  // A single folder is the stack's own: its name is no part of the paths.
  const folder = entries.length === 1 && only?.isDirectory === true ? only : null
  const inside = folder === null ? entries : await childrenOf(folder)
  const found = await Promise.all(inside.map((entry) => filesUnder(entry, '')))
  return { files: found.flat(), folderName: folder?.name ?? '' }
}

const skipped = /^(\.git|node_modules)$/

async function filesUnder(entry: FileSystemEntry, folder: string): Promise<readonly ChosenFile[]> {
  if (skipped.test(entry.name)) return []
  const path = `${folder}${entry.name}`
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
    const some = await new Promise<FileSystemEntry[]>((resolve, reject) =>
      reader.readEntries(resolve, reject),
    )
    if (some.length === 0) return all
    all.push(...some)
  }
}
