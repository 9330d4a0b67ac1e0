// Reads Compose files and the files they reference from a local folder. Other files are never read.
import { open, readdir, realpath, stat } from 'node:fs/promises'
import { homedir } from 'node:os'
import { basename, dirname, join, resolve, sep } from 'node:path'
import { AppError } from '../../../../shared/errors.ts'
import type { StackFile, StackSource } from '../../../../shared/model/swarm/stack.ts'
import { isFileManagerFile } from '../../../../shared/text/fileManagerFiles.ts'
import { formatPreciseBytes } from '../../../../shared/text/units.ts'
import { decodeUtf16Yaml } from '../../../../shared/text/utf16.ts'
import { expandPath, isInsideFolder, relativePosixPath } from '../../../core/platform/paths.ts'
import { readTextFile } from '../../../core/platform/textFiles.ts'
import { NO_GIT_INDEX, resolveLinks, type GitIndex } from '../../../core/git/gitIndex.ts'
import { findDockerfiles, findReferencedFiles } from './referencedFiles.ts'

const composeNames = [
  'compose.yaml',
  'compose.yml',
  'docker-compose.yaml',
  'docker-compose.yml',
  'docker-stack.yaml',
  'docker-stack.yml',
  'stack.yaml',
  'stack.yml',
]
/** Only YAML files are accepted as Compose files, so that an import cannot be pointed at an arbitrary file. */
const yamlExtension = /\.(ya?ml)$/i
const MAX_FILE_BYTES = 5 * 1024 ** 2
const MAX_TOTAL_BYTES = 32 * 1024 ** 2
const MAX_FILES = 400
const MAX_SUGGESTED_FILES = 12
/** Bind-mounted files are imported so that they can become configs. Swarm limits a config to 1000 KiB. */
const MAX_MOUNT_BYTES = 1000 * 1024
const MAX_MOUNT_FILES = 50

/**
 * Throws AppError `input.invalid` if there is no Compose file at the path, a Compose file is outside `root`, or the
 * files exceed a size limit.
 * @param path a folder or a Compose file
 * @param root no file outside this folder is read. Defaults to the stack's folder.
 */
export async function readStackFolder(
  path: string,
  signal: AbortSignal,
  root?: string,
  index = NO_GIT_INDEX,
): Promise<StackSource> {
  const absolutePath = resolve(expandPath(path))
  const stats = await stat(absolutePath).catch(() => null)
  if (stats === null)
    throw invalidPathError(`${absolutePath} does not exist.`, 'Enter the full path of a folder or file.')
  const isFile = stats.isFile()
  if (isFile && !yamlExtension.test(absolutePath)) throw notComposeError(basename(absolutePath))
  const folder = await realpath(isFile ? dirname(absolutePath) : absolutePath)
  const reader = new StackFileReader(
    folder,
    root === undefined ? folder : await realpath(root),
    index,
    signal,
  )
  const compose = isFile
    ? [basename(absolutePath)]
    : await findComposeFiles(folder, root === undefined ? null : await realpath(root))
  for (const each of compose) await reader.readRequired(each)
  await readReferencedFiles(compose, reader)
  const source = { files: reader.files(), compose, env: {}, profiles: [] }
  // Do not record a temporary Git clone as the files' origin. `root` is set only for such clones.
  return root === undefined ? { ...source, origin: { folder, home: homedir() } } : source
}

/**
 * Reads the named files of a project. Throws like `readStackFolder`.
 * @param compose relative to `path`
 * @param root no file outside this folder is read
 */
export async function readComposeFiles(
  path: string,
  compose: readonly string[],
  signal: AbortSignal,
  root?: string,
): Promise<StackSource> {
  const folder = await realpath(path).catch(() => {
    throw invalidPathError(
      `${path} does not exist on this computer.`,
      'Deploy the project from its current folder.',
    )
  })
  const other = compose.find((each) => !yamlExtension.test(each))
  if (other !== undefined) throw notComposeError(other)
  const reader = new StackFileReader(folder, root ?? folder, NO_GIT_INDEX, signal)
  for (const each of compose) await reader.readRequired(each)
  await readReferencedFiles(compose, reader)
  return {
    files: reader.files(),
    compose: [...compose],
    env: {},
    profiles: [],
    origin: { folder, home: homedir() },
  }
}

const notComposeError = (name: string): AppError =>
  invalidPathError(`${name} is not a Compose file.`, 'Choose a file that ends with .yml or .yaml.')

export async function readReferencedFiles(
  compose: readonly string[],
  reader: Pick<StackFileReader, 'readOptional' | 'textOf'>,
): Promise<void> {
  await reader.readOptional('.env', 'compose')
  const queue = [...compose]
  const seen = new Set<string>()
  for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
    if (seen.has(next)) continue
    seen.add(next)
    const text = reader.textOf(next)
    if (text === null) continue
    // Paths in merged files are relative to the first file, and those in an included file to that file.
    const directory = joinRelative(compose.includes(next) ? (compose[0] ?? '') : next, '..')
    const { files, compose: includedFiles, mounts } = findReferencedFiles(text)
    for (const each of files) await reader.readOptional(joinRelative(directory, each), 'file')
    for (const each of [...mounts, ...findDockerfiles(text, mounts)])
      await reader.readOptional(joinRelative(directory, each), 'mount')
    for (const each of includedFiles) {
      const includedPath = joinRelative(directory, each)
      if (yamlExtension.test(includedPath)) {
        await reader.readOptional(includedPath, 'compose')
        // An included Compose file may have its own .env file.
        await reader.readOptional(joinRelative(includedPath, '../.env'), 'compose')
        queue.push(includedPath)
      }
    }
  }
}

/** Returns the files that Compose reads in a folder without `-f`, or nothing. */
export function findDefaultFiles(names: readonly string[], candidates = composeNames.slice(0, 4)): string[] {
  const main = candidates.find((name) => names.includes(name))
  return main === undefined
    ? []
    : [
        main,
        ...overridesOf(main)
          .filter((name) => names.includes(name))
          .slice(0, 1),
      ]
}

const overridesOf = (main: string): string[] =>
  /^(docker-)?compose\.ya?ml$/.test(main)
    ? ['.override.yaml', '.override.yml'].map((suffix) => main.replace(/\.ya?ml$/, suffix))
    : []

/**
 * Returns the first Compose file with a standard name, plus its override file. If no file has a standard
 * name, falls back to the folder's only YAML file.
 * @param root the root of the Git clone, or null for a local folder
 */
async function findComposeFiles(folder: string, root: string | null): Promise<string[]> {
  const names = await readdir(folder).catch((cause: unknown) => {
    throw invalidPathError(
      `The folder ${folder} cannot be read.`,
      'Check its permissions, or choose another folder.',
      cause,
    )
  })
  const standard = findDefaultFiles(names, composeNames)
  if (standard.length > 0) return standard
  const yaml = names.filter((name) => yamlExtension.test(name) && !isFileManagerFile(name))
  if (yaml.length === 1 && yaml[0] !== undefined) return [yaml[0]]
  if (root !== null) throw await composeFileNotFoundError(relativePosixPath(root, folder), root)
  throw invalidPathError(
    yaml.length === 0
      ? `There is no Compose file in ${folder}.`
      : `${folder} contains ${yaml.length} YAML files: ${yaml.slice(0, 5).join(', ')}.`,
    'Enter the path of the Compose file.',
  )
}

/**
 * In the error, `details.choices` lists all Compose files in the repository, so that the user can choose one.
 */
async function composeFileNotFoundError(directory: string, root: string): Promise<AppError> {
  const all = await readdir(root, { recursive: true, withFileTypes: true })
  const yaml = all
    .filter((each) => each.isFile() && yamlExtension.test(each.name))
    .map((each) => relativePosixPath(root, join(each.parentPath, each.name)))
    .filter((path) => !/(^|\/)(\.|node_modules\/)/.test(path))
    .toSorted((a, b) => a.split('/').length - b.split('/').length || a.localeCompare(b, 'en'))
    .slice(0, MAX_FILES)
  const texts = await Promise.all(yaml.map((path) => readTextFile(join(root, path))))
  const choices = yaml
    .filter((_, index) => /^["']?services["']?\s*:/m.test(texts[index] ?? ''))
    .slice(0, MAX_SUGGESTED_FILES)
  const locationText =
    directory === '' ? 'at the root of the repository' : `in ${directory} of the repository`
  if (choices.length === 0)
    return invalidPathError(
      `There is no Compose file ${locationText} or in any other folder.`,
      'Check the branch and the path.',
    )
  const message = `There is no default Compose file ${locationText}. Choose one of: ${choices.join(', ')}.`
  return new AppError('input.invalid', message, {
    hint: 'Enter the path of the Compose file in the repository.',
    field: 'path',
    details: { choices },
  })
}

/** Collects files and enforces the size limits. */
class StackFileReader {
  readonly #folder: string
  readonly #root: string
  readonly #index: GitIndex
  readonly #signal: AbortSignal
  readonly #files = new Map<string, StackFile>()
  #bytes = 0

  constructor(folder: string, root: string, index: GitIndex, signal: AbortSignal) {
    this.#folder = folder
    this.#root = root
    this.#index = index
    this.#signal = signal
  }

  files(): StackFile[] {
    return [...this.#files.values()]
  }

  textOf(path: string): string | null {
    const file = this.#files.get(path)
    return file === undefined || file.encoding !== 'utf8' ? null : file.text
  }

  async readRequired(path: string): Promise<void> {
    await this.readOptional(path, 'compose')
    if (!this.#files.has(path))
      throw invalidPathError(
        `${path} in ${this.#folder} cannot be read.`,
        'Check its permissions, or choose another file.',
      )
  }

  /**
   * Skips a file that is missing or outside the root folder. The Compose loader later reports it as missing.
   * @param role `compose` throws if the file is outside the root folder. `mount` also accepts a folder, and
   * skips content that is too large for a config.
   */
  async readOptional(path: string, role: 'compose' | 'file' | 'mount'): Promise<void> {
    this.#signal.throwIfAborted()
    if (this.#files.has(path)) return
    const fullPath = await resolveLinks(join(this.#folder, path), this.#index)
    if (fullPath === null) return
    if (!isInsideFolder(this.#root, fullPath)) {
      if (role !== 'compose') return
      throw invalidPathError(
        `${path} points outside ${this.#root}.`,
        'Only files inside the folder are read. Copy the file into the folder and update the path that refers to it.',
      )
    }
    const stats = await stat(fullPath)
    if (stats.isDirectory()) {
      if (role === 'mount') await this.#readMountedFolder(path, fullPath)
      return
    }
    if (!stats.isFile()) return
    if (role === 'mount' && stats.size > MAX_MOUNT_BYTES) return
    if (stats.size > MAX_FILE_BYTES)
      throw invalidPathError(`${path} is larger than ${formatPreciseBytes(MAX_FILE_BYTES)}.`, tooLargeHint)
    await this.#read(path, fullPath)
  }

  async #readMountedFolder(path: string, fullPath: string): Promise<void> {
    const all = await readdir(fullPath, { recursive: true, withFileTypes: true }).catch(() => [])
    const entries = all.filter(
      (each) => !isFileManagerFile(each.name) && !`${each.parentPath}${sep}`.includes(`${sep}.git${sep}`),
    )
    const files = entries.filter(
      (each) => each.isFile() && !this.#index.textLinks.has(join(each.parentPath, each.name)),
    )
    if (files.length > MAX_MOUNT_FILES || entries.length > 10 * MAX_MOUNT_FILES) return
    const sizes = await Promise.all(
      files.map(async (each) => (await stat(join(each.parentPath, each.name))).size),
    )
    if (sizes.reduce((sum, size) => sum + size, 0) > MAX_MOUNT_BYTES) return
    for (const each of files) {
      const relativePath = relativePosixPath(fullPath, join(each.parentPath, each.name))
      await this.readOptional(
        path === '' ? relativePath : `${path.replace(/\/$/, '')}/${relativePath}`,
        'file',
      )
    }
  }

  async #read(path: string, fullPath: string): Promise<void> {
    const file = await open(fullPath, 'r').catch((cause: unknown) => {
      throw invalidPathError(
        `${path} in ${this.#folder} cannot be read.`,
        'Check the file’s permissions.',
        cause,
      )
    })
    try {
      const bytes = await file.readFile()
      this.#bytes += bytes.length
      if (this.#bytes > MAX_TOTAL_BYTES)
        throw invalidPathError(
          `The files total more than ${formatPreciseBytes(MAX_TOTAL_BYTES)}.`,
          tooLargeHint,
        )
      if (this.#files.size >= MAX_FILES)
        throw invalidPathError(`The stack has more than ${MAX_FILES} files.`, tooLargeHint)
      this.#files.set(path, stackFileOf(path, bytes))
    } finally {
      await file.close()
    }
  }
}

/** Decodes UTF-8 files and UTF-16 YAML files as text. Any other content is encoded as base64. */
export function stackFileOf(path: string, bytes: Uint8Array): StackFile {
  const utf16 = decodeUtf16Yaml(path, bytes)
  if (utf16 !== null) return { path, text: utf16, encoding: 'utf8' }
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  const text = buffer.toString('utf8')
  const isText = !text.includes('\0') && Buffer.from(text, 'utf8').equals(buffer)
  return isText
    ? { path, text, encoding: 'utf8' }
    : { path, text: buffer.toString('base64'), encoding: 'base64' }
}

/** The result may start with `..`. `readOptional` later checks that the path stays inside the root folder. */
function joinRelative(directory: string, path: string): string {
  const parts = directory === '' ? [] : directory.split('/')
  for (const part of path.split('/')) {
    if (part === '' || part === '.') continue
    if (part === '..' && parts.length > 0 && parts.at(-1) !== '..') parts.pop()
    else parts.push(part)
  }
  return parts.join('/')
}

const tooLargeHint = 'Choose a folder that contains only one stack, or a single Compose file.'
const invalidPathError = (message: string, hint: string, cause?: unknown): AppError =>
  new AppError('input.invalid', message, { hint, field: 'path', cause })
