// Reads Compose files and the files they reference from a local folder. Other files are never read.
import { readdir, realpath, stat } from 'node:fs/promises'
import { homedir } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { AppError } from '#shared/errors.ts'
import { listRegularFiles } from '#core/platform/listRegularFiles.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { COMPOSE_NAMES, findDefaultFiles } from '#shared/compose/defaultFiles.ts'
import { OVERRIDE_CHOICE } from '#shared/compose/projectRecord.ts'
import { adaptStack } from '#core/compose/adaptToSwarm/adaptStack.ts'
import { expandPath, relativePosixPath } from '#core/platform/paths.ts'
import { readTextFile } from '#core/platform/textFiles.ts'
import { NO_GIT_INDEX } from '#core/git/gitIndex.ts'
import { readCheckout } from './readCheckout.ts'
import { readReferencedFiles, yamlExtension } from './readReferencedFiles.ts'
import { invalidPathError, MAX_FILES, StackFileReader } from './stackFileReader.ts'

const composeNames = [...COMPOSE_NAMES, 'docker-stack.yaml', 'docker-stack.yml', 'stack.yaml', 'stack.yml']
const MAX_SUGGESTED_FILES = 12
const COMPOSE_KEY = /^\uFEFF?(?:\{\s*)?["']?(?:services|include)["']?\s*:/m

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
  const source = await readSource(reader, compose, {})
  // Do not record a temporary Git clone as the files' origin. `root` is set only for such clones.
  return root === undefined ? withOrigin(source, folder, signal) : source
}

/**
 * Reads the named files of a project. Throws like `readStackFolder`.
 * @param compose relative to `path`
 * @param root no file outside this folder is read
 * @param env the variables that paths can use, besides those in `.env`
 */
export async function readComposeFiles(
  path: string,
  compose: readonly string[],
  signal: AbortSignal,
  root?: string,
  env: StackSource['env'] = {},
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
  return withOrigin(await readSource(reader, [...compose], env), folder, signal)
}

async function withOrigin(source: StackSource, folder: string, signal: AbortSignal): Promise<StackSource> {
  const code = await readCheckout(folder, signal)
  return { ...source, origin: { folder, home: homedir() }, ...(code && { code }) }
}

async function readSource(reader: StackFileReader, compose: string[], env: StackSource['env']) {
  for (const each of compose) await reader.readRequired(each)
  await readReferencedFiles(compose, reader, env, reader.folder)
  const toSource = (): StackSource => ({ ...reader.contents(), compose, env: {}, profiles: [] })
  // Most large folders hold code or data that a deploy does not send, so a trial translation tells which to read.
  for (const way of compose.length > 1 ? ['out', 'in'] : ['out']) {
    if (!reader.hasUnreadFolders()) break
    const source = { ...toSource(), profiles: ['*'] }
    const { unread = [] } = adaptStack(source, {
      stack: 'stack',
      choices: { [OVERRIDE_CHOICE]: { way } },
      env,
    })
    for (const [path, which] of unread) {
      // The Compose files do not name a data folder below a left-out mount.
      await reader.readOptional(path, 'mount')
      await reader.readLargeFolder(path, which)
    }
  }
  await reader.hashUnreadFolders()
  return toSource()
}

const notComposeError = (name: string): AppError =>
  invalidPathError(`${name} is not a Compose file.`, 'Choose a file that ends with .yml or .yaml.')

/**
 * Returns the first Compose file with a standard name, plus its override file. If no file has a standard
 * name, falls back to the folder's only Compose file.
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
  const yaml = names.filter((name) => yamlExtension.test(name) && !name.startsWith('.'))
  const texts = await Promise.all(yaml.map((name) => readTextFile(join(folder, name)).catch(() => null)))
  const choices = yaml.filter((_, index) => COMPOSE_KEY.test(texts[index] ?? ''))
  if (choices.length === 1) return choices
  if (root !== null) throw await composeFileNotFoundError(relativePosixPath(root, folder), root)
  throw new AppError(
    'input.invalid',
    choices.length === 0
      ? `There is no Compose file in ${folder}.`
      : `${folder} contains ${choices.length} Compose files: ${choices.slice(0, 5).join(', ')}.`,
    { hint: 'Enter the path of the Compose file.', field: 'path', details: { choices } },
  )
}

/**
 * In the error, `details.choices` lists all Compose files in the repository, so that the user can choose one.
 */
async function composeFileNotFoundError(directory: string, root: string): Promise<AppError> {
  const all = await listRegularFiles(root)
  const yaml = all
    .filter((each) => yamlExtension.test(each.name))
    .map((each) => relativePosixPath(root, join(each.parentPath, each.name)))
    .filter((path) => !/(^|\/)(\.|node_modules\/)/.test(path))
    .toSorted((a, b) => a.split('/').length - b.split('/').length || a.localeCompare(b, 'en'))
    .slice(0, MAX_FILES)
  const texts = await Promise.all(yaml.map((path) => readTextFile(join(root, path))))
  const choices = yaml
    .filter((_, index) => COMPOSE_KEY.test(texts[index] ?? ''))
    .slice(0, MAX_SUGGESTED_FILES)
  const locationText =
    directory === '' ? 'at the root of the repository' : `in ${directory} of the repository`
  const message =
    choices.length === 0
      ? `There is no Compose file ${locationText} or in any other folder.`
      : `There is no default Compose file ${locationText}. Choose one of: ${choices.join(', ')}.`
  return new AppError('input.invalid', message, {
    hint:
      choices.length === 0
        ? 'Check the branch and the path.'
        : 'Enter the path of the Compose file in the repository.',
    field: 'path',
    details: { choices },
  })
}
