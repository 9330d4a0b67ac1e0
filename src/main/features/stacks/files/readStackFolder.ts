// Reads Compose files and what they name from a folder of this machine. Nothing else in it is read, whoever asks.
import { open, readdir, realpath, stat } from 'node:fs/promises'
import { homedir } from 'node:os'
import { basename, dirname, join, resolve, sep } from 'node:path'
import { AppError } from '../../../../shared/errors.ts'
import type { StackFile, StackSource } from '../../../../shared/model/stack.ts'
import { preciseBytes } from '../../../../shared/text/units.ts'
import { yamlInUtf16 } from '../../../../shared/text/utf16.ts'
import { expandPath, isInsideFolder, relativePosixPath } from '../../../core/platform/paths.ts'
import { readTextFile } from '../../../core/platform/textFiles.ts'
import { NO_GIT_INDEX, resolveLinks, type GitIndex } from '../../../core/git/gitIndex.ts'
import { referredFiles } from './referredFiles.ts'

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
/** A file that may be asked for by name must look like a Compose file. */
const composeLike = /\.(ya?ml)$/i
const mostFileBytes = 5 * 1024 ** 2
const mostBytes = 32 * 1024 ** 2
const mostFiles = 400
/** Of the Compose files that a repository has. */
const mostChoices = 12
/** What a bind mount shows is brought only where it could become configs: a swarm's config holds 1000 KiB at most. */
const mostMountBytes = 1000 * 1024
const mostMountFiles = 50

/**
 * @param path a folder, or one Compose file in it @param root where nothing may lead out of; the folder itself where left out
 * Errors: `input.invalid` for what is not there, is no Compose file, leads out of the folder, or is too much.
 */
export async function readStackFolder(
  path: string,
  signal: AbortSignal,
  root?: string,
  index = NO_GIT_INDEX,
): Promise<StackSource> {
  const given = resolve(expandPath(path))
  const kind = await stat(given).catch(() => null)
  if (kind === null) throw refused(`There is no ${given} here.`, 'Enter the whole path of a folder or file.')
  const isOneFile = kind.isFile()
  if (isOneFile && !composeLike.test(given))
    throw refused(`${basename(given)} is no Compose file.`, 'Choose a file that ends with .yml or .yaml.')
  const folder = await realpath(isOneFile ? dirname(given) : given)
  const reader = new Reader(folder, root === undefined ? folder : await realpath(root), index, signal)
  const compose = isOneFile
    ? [basename(given)]
    : await composeFilesIn(folder, root === undefined ? null : await realpath(root))
  for (const each of compose) await reader.need(each)
  await reader.may('.env', 'compose')
  const waiting = [...compose]
  const seen = new Set<string>()
  for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
    if (seen.has(next)) continue
    seen.add(next)
    const text = reader.textOf(next)
    if (text === null) continue
    const below = next.includes('/') ? next.slice(0, next.lastIndexOf('/')) : ''
    const { files, compose: more, mounts } = referredFiles(text)
    for (const each of files) await reader.may(beside(below, each), 'file')
    for (const each of mounts) await reader.may(beside(below, each), 'mount')
    for (const each of more) {
      const its = beside(below, each)
      if (composeLike.test(its)) {
        await reader.may(its, 'compose')
        // An included file may have variables of its own.
        await reader.may(beside(its, '../.env'), 'compose')
        waiting.push(its)
      }
    }
  }
  const source = { files: reader.files(), compose, env: {}, profiles: [] }
  // A clone is gone in a moment.
  return root === undefined ? { ...source, origin: { folder, home: homedir() } } : source
}

/** Where a main file of that name may have an override. */
const overridesOf = (main: string): string[] =>
  /^(docker-)?compose\.ya?ml$/.test(main)
    ? ['.override.yaml', '.override.yml'].map((end) => main.replace(/\.ya?ml$/, end))
    : []

/** The first of the usual names, with its override where there is one; else the only YAML file. @param root of a clone */
async function composeFilesIn(folder: string, root: string | null): Promise<string[]> {
  const names = await readdir(folder).catch((cause: unknown) => {
    throw refused(`The folder ${folder} cannot be read.`, 'Choose one that you may read.', cause)
  })
  const main = composeNames.find((name) => names.includes(name))
  if (main !== undefined) {
    const override = overridesOf(main).find((name) => names.includes(name))
    return override === undefined ? [main] : [main, override]
  }
  const yaml = names.filter((name) => composeLike.test(name))
  if (yaml.length === 1 && yaml[0] !== undefined) return [yaml[0]]
  if (root !== null) throw await notInClone(relativePosixPath(root, folder), root)
  throw refused(
    yaml.length === 0
      ? `There is no Compose file in ${folder}.`
      : `Which file of ${folder} is meant? There are ${yaml.length}: ${yaml.slice(0, 5).join(', ')}.`,
    'Enter the path of the file itself.',
  )
}

/** With the Compose files of the whole repository, to choose from: `details.choices`. */
async function notInClone(below: string, root: string): Promise<AppError> {
  const all = await readdir(root, { recursive: true, withFileTypes: true })
  const yaml = all
    .filter((each) => each.isFile() && composeLike.test(each.name))
    .map((each) => relativePosixPath(root, join(each.parentPath, each.name)))
    .filter((path) => !/(^|\/)(\.|node_modules\/)/.test(path))
    .toSorted((a, b) => a.split('/').length - b.split('/').length || a.localeCompare(b, 'en'))
    .slice(0, mostFiles)
  const texts = await Promise.all(yaml.map((path) => readTextFile(join(root, path))))
  const choices = yaml
    .filter((_, index) => /^["']?services["']?\s*:/m.test(texts[index] ?? ''))
    .slice(0, mostChoices)
  const where = below === '' ? 'at the root of the repository' : `in ${below} of the repository`
  if (choices.length === 0)
    return refused(
      `There is no Compose file ${where}, nor in its other folders.`,
      'Check the branch and the path.',
    )
  const message = `Which Compose file is meant? There is no single one ${where}, but: ${choices.join(', ')}.`
  return new AppError('input.invalid', message, {
    hint: 'Enter its path in the repository.',
    field: 'path',
    details: { choices },
  })
}

/** Owns what was read so far, and the limits of it. */
class Reader {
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

  async need(path: string): Promise<void> {
    await this.may(path, 'compose')
    if (!this.#files.has(path))
      throw refused(`${path} in ${this.#folder} cannot be read.`, 'Choose a file that you may read.')
  }

  /**
   * What is not there is left out, and so is what leads out of the folder: loading says where it is missed. `compose`: loading
   * could not tell all that is missed with it, so that is refused. `mount`: may be a folder, and is left out where large.
   */
  async may(path: string, as: 'compose' | 'file' | 'mount'): Promise<void> {
    this.#signal.throwIfAborted()
    if (this.#files.has(path)) return
    const full = await resolveLinks(join(this.#folder, path), this.#index)
    if (full === null) return
    if (!isInsideFolder(this.#root, full)) {
      if (as !== 'compose') return
      throw refused(
        `${path} leads out of ${this.#root}.`,
        'Only files of the folder itself are read: put a copy there, and change the path where it is named.',
      )
    }
    const kind = await stat(full)
    if (kind.isDirectory()) {
      if (as === 'mount') await this.#mounted(path, full)
      return
    }
    if (!kind.isFile()) return
    if (as === 'mount' && kind.size > mostMountBytes) return
    if (kind.size > mostFileBytes)
      throw refused(`${path} is larger than ${preciseBytes(mostFileBytes)}.`, tooMuchHint)
    await this.#read(path, full)
  }

  async #mounted(path: string, full: string): Promise<void> {
    const all = await readdir(full, { recursive: true, withFileTypes: true }).catch(() => [])
    const found = all.filter((each) => !`${each.parentPath}${sep}`.includes(`${sep}.git${sep}`))
    const files = found.filter(
      (each) => each.isFile() && !this.#index.textLinks.has(join(each.parentPath, each.name)),
    )
    if (files.length > mostMountFiles || found.length > 10 * mostMountFiles) return
    const sizes = await Promise.all(
      files.map(async (each) => (await stat(join(each.parentPath, each.name))).size),
    )
    if (sizes.reduce((sum, size) => sum + size, 0) > mostMountBytes) return
    for (const each of files) {
      const inside = relativePosixPath(full, join(each.parentPath, each.name))
      await this.may(path === '' ? inside : `${path.replace(/\/$/, '')}/${inside}`, 'file')
    }
  }

  async #read(path: string, full: string): Promise<void> {
    const file = await open(full, 'r').catch((cause: unknown) => {
      throw refused(`${path} in ${this.#folder} cannot be read.`, 'Choose files that you may read.', cause)
    })
    try {
      const bytes = await file.readFile()
      this.#bytes += bytes.length
      if (this.#bytes > mostBytes)
        throw refused(`The files hold more than ${preciseBytes(mostBytes)}.`, tooMuchHint)
      if (this.#files.size >= mostFiles) throw refused(`There are more than ${mostFiles} files.`, tooMuchHint)
      this.#files.set(path, stackFileOf(path, bytes))
    } finally {
      await file.close()
    }
  }
}

/** As text where it is UTF-8, or a stack file in UTF-16; else in base64. */
export function stackFileOf(path: string, bytes: Uint8Array): StackFile {
  const utf16 = yamlInUtf16(path, bytes)
  if (utf16 !== null) return { path, text: utf16, encoding: 'utf8' }
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  const text = buffer.toString('utf8')
  const isText = !text.includes('\0') && Buffer.from(text, 'utf8').equals(buffer)
  return isText
    ? { path, text, encoding: 'utf8' }
    : { path, text: buffer.toString('base64'), encoding: 'base64' }
}

/** `../x` stays as it is: whether it leads out is seen from where it ends. */
function beside(below: string, path: string): string {
  const parts = below === '' ? [] : below.split('/')
  for (const part of path.split('/')) {
    if (part === '' || part === '.') continue
    if (part === '..' && parts.length > 0 && parts.at(-1) !== '..') parts.pop()
    else parts.push(part)
  }
  return parts.join('/')
}

const tooMuchHint = 'Choose a folder that holds one stack only, or a single Compose file.'
const refused = (message: string, hint: string, cause?: unknown): AppError =>
  new AppError('input.invalid', message, { hint, field: 'path', cause })
