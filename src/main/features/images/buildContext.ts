// The files of a build: given, of a folder here, or of a Git repository; those that its ignore file leaves out stay behind.
import dockerignore from '@balena/dockerignore'
import { createReadStream, type Dirent } from 'node:fs'
import { access, constants, lstat, readdir, readlink } from 'node:fs/promises'
import { join } from 'node:path'
import type { HeldContext } from '../../../shared/contract/builds.ts'
import { AppError } from '../../../shared/errors.ts'
import { toPosixPath } from '../../../shared/text/localPath.ts'
import type { StackFile } from '../../../shared/model/stack.ts'
import { preciseBytes } from '../../../shared/text/units.ts'
import { errorMessage } from '../../../shared/util/errorMessage.ts'
import { archiveMode, modeForContent } from '../../core/platform/fileModes.ts'
import { decodeTextFile, readTextFile } from '../../core/platform/textFiles.ts'
import { NO_GIT_INDEX, resolveLinks, type GitIndex } from '../../core/git/gitIndex.ts'
import { memoryFile, type TarEntry } from '../../core/docker/tar.ts'

/** What is built from; its files are read when they are sent. */
export interface BuildContext extends Omit<HeldContext, 'id'> {
  readonly entries: readonly TarEntry[]
  /** Where an app lies in it, with `/` at its end, that is built with the rest of its workspace. */
  readonly place?: string
}

const mostFiles = 50_000
const mostBytes = 4 * 1024 ** 3

export const contextOfFiles = (files: readonly StackFile[]): BuildContext =>
  assembled(
    files.map((file) => {
      const content = bytesOf(file)
      return memoryFile(tidy(file.path), content, modeForContent(content))
    }),
    0,
  )

export interface FolderPart {
  /** The Dockerfile that is built; left out: many may be, and only .dockerignore counts. */
  readonly dockerfile?: string
  /** Paths that are kept with all that is in them, whatever the ignore file says. */
  readonly kept?: readonly string[]
  /** Folders in those that it is asked about all the same. */
  readonly but?: readonly string[]
  /** Set if the folder is in a Git checkout. */
  readonly index?: GitIndex
}

/**
 * Looks through a folder of this machine; files are read when they are sent. Symbolic links are sent as links.
 * Errors: `input.invalid` where it cannot be read, is empty, or holds more than 50 000 files or 4 GiB.
 */
export async function contextOfFolder(
  folder: string,
  signal: AbortSignal,
  { dockerfile, but = [], index = NO_GIT_INDEX, ...part }: FolderPart = {},
): Promise<BuildContext> {
  const own = dockerfile === undefined ? [] : [tidy(dockerfile), ignoreFileOf(tidy(dockerfile))]
  const kept = [...own, ...(part.kept ?? [])]
  const textOf = (path: string): Promise<string | null> =>
    resolveLinks(join(folder, path), index).then((file) => (file === null ? null : readTextFile(file)))
  const ignoreText = (await ignoreTextFor(dockerfile, textOf)) ?? ''
  const ignores = leavesOut(ignoreText)
  const isKept = (path: string): boolean =>
    kept.some(
      (each) =>
        isAtOrBelow(each, path) ||
        (isAtOrBelow(path, each) &&
          !but.some((other) => isAtOrBelow(path, other) && isAtOrBelow(other, each))),
    )
  const leaves = (path: string): boolean => !isKept(path) && ignores(path)
  const hasExceptions = /^\s*!/m.test(ignoreText)
  const entries: TarEntry[] = []
  let ignored = 0
  let bytes = 0
  const look = async (below: string): Promise<void> => {
    signal.throwIfAborted()
    const found = await readdir(join(folder, below), { withFileTypes: true })
    for (const each of found.sort((a, b) => (a.name < b.name ? -1 : 1))) {
      const path = below === '' ? each.name : `${below}/${each.name}`
      const full = join(folder, path)
      const isOut = leaves(path)
      // Something in it may be an exception; what stays empty is of no harm.
      const isSeen = !isOut || (each.isDirectory() && hasExceptions)
      // What is ignored is often a container's own, and closed to others.
      const isClosed = isSeen && ignores(path) && !each.isSymbolicLink() && !(await mayRead(full, each))
      if (isOut || isClosed) ignored++
      if (!isSeen || isClosed) continue
      const stat = await lstat(full)
      const isExecutable = each.isDirectory() || index.executables?.has(full) === true
      // The modes in a checkout depend on the system and the umask, but the image must not.
      const mode = index.executables === null ? archiveMode(stat.mode) : isExecutable ? 0o755 : 0o644
      const target = each.isSymbolicLink()
        ? toPosixPath(await readlink(full), process.platform)
        : index.textLinks.get(full)
      if (each.isDirectory()) {
        if (!leaves(path)) entries.push({ path, mode, content: { kind: 'folder' } })
        await look(path)
      } else if (target !== undefined) entries.push({ path, mode: 0o777, content: { kind: 'link', target } })
      else if (each.isFile()) {
        bytes += stat.size
        const content = { kind: 'file', size: stat.size, read: () => createReadStream(full) } as const
        entries.push({ path, mode, content })
      }
      if (entries.length > mostFiles) throw tooMuch(`more than ${mostFiles} files`)
      if (bytes > mostBytes) throw tooMuch(`more than ${preciseBytes(mostBytes)}`)
    }
  }
  try {
    await look('')
  } catch (error) {
    if (error instanceof AppError || signal.aborted) throw error
    const because = errorMessage(error)
    throw new AppError('input.invalid', `The folder ${folder} cannot be read: ${because}.`, {
      hint: 'Choose a folder of the machine that Swarmdeck runs on, which you may read.',
      field: 'origin.path',
      cause: error,
    })
  }
  return assembled(entries, ignored)
}

/** With one more file, in place of what has its path. */
export function withFile(context: BuildContext, file: StackFile): BuildContext {
  const added = memoryFile(tidy(file.path), bytesOf(file))
  const others = context.entries.filter(({ path }) => path !== added.path)
  return assembled([...others, added], context.ignored)
}

/**
 * What the builder is sent for this Dockerfile: it applies no ignore file to an archive. As with `docker build`, the one named
 * after the Dockerfile comes first, and then only that one counts.
 */
export async function contextFor(context: BuildContext, dockerfile: string): Promise<BuildContext> {
  const own = tidy(dockerfile)
  const text = await ignoreTextFor(own, (path) => textIn(context, path))
  if (text === null) return context
  const ignores = readDockerignore(text)
  const entries = context.entries.filter(({ path }) => path === own || !ignores(path))
  return assembled(entries, context.ignored + context.entries.length - entries.length)
}

const ignoreTextFor = async (
  dockerfile: string | undefined,
  textOf: (path: string) => Promise<string | null>,
): Promise<string | null> =>
  (dockerfile === undefined ? null : await textOf(ignoreFileOf(tidy(dockerfile)))) ??
  (await textOf('.dockerignore'))

/** What is in a folder of it. @param place with `/` at its end */
export const partOf = ({ entries, ignored }: BuildContext, place: string): BuildContext =>
  assembled(
    entries.flatMap((entry) =>
      entry.path.startsWith(place) ? [{ ...entry, path: entry.path.slice(place.length) }] : [],
    ),
    ignored,
  )

const ignoreFileOf = (dockerfile: string): string => `${dockerfile}.dockerignore`

/** The text of a file in it; null where there is none, or a link. */
export async function textIn({ entries }: BuildContext, path: string): Promise<string | null> {
  const found = entries.find((each) => each.path === path)
  if (found?.content.kind !== 'file') return null
  const pieces: Uint8Array[] = []
  for await (const piece of found.content.read()) pieces.push(piece)
  return decodeTextFile(Buffer.concat(pieces))
}

/** With the content in memory, for what is deleted at once. Errors: `input.invalid` over 512 MiB. */
export async function inMemory(context: BuildContext): Promise<BuildContext> {
  if (context.bytes > 512 * 1024 ** 2) throw tooMuch('more than 512 MiB')
  const entries: TarEntry[] = []
  for (const entry of context.entries) {
    if (entry.content.kind !== 'file') entries.push(entry)
    else {
      const pieces: Uint8Array[] = []
      for await (const piece of entry.content.read()) pieces.push(piece)
      entries.push(memoryFile(entry.path, Buffer.concat(pieces), entry.mode))
    }
  }
  return assembled(entries, context.ignored)
}

function assembled(entries: readonly TarEntry[], ignored: number): BuildContext {
  const files = entries.filter(({ content }) => content.kind === 'file')
  if (files.length === 0)
    throw new AppError('input.invalid', 'There is nothing to build from: the folder holds no files.', {
      hint: 'Choose the folder that the Dockerfile is in, or see what .dockerignore leaves out.',
      field: 'origin',
    })
  const dockerfiles = files
    .map(({ path }) => path)
    .filter((path) => /(^|\/)(Dockerfile|Containerfile)([.-][^/]*)?$|\.Dockerfile$/i.test(path))
    .filter((path) => !path.endsWith('.dockerignore'))
    .sort((a, b) => depth(a) - depth(b) || a.length - b.length || (a < b ? -1 : 1))
    .slice(0, 50)
  const bytes = files.reduce((sum, { content }) => sum + (content.kind === 'file' ? content.size : 0), 0)
  return { entries, files: files.length, bytes, ignored, dockerfiles }
}

const mayRead = (path: string, entry: Dirent): Promise<boolean> =>
  access(path, entry.isDirectory() ? constants.R_OK | constants.X_OK : constants.R_OK).then(
    () => true,
    () => false,
  )

/** Any Dockerfile may be chosen later; what is not wanted for that one goes in `contextFor`. */
const leavesOut = (text: string): ((path: string) => boolean) => {
  const leaves = readDockerignore(text)
  return (path) => path !== '.dockerignore' && !/(^|\/)[^/]*Dockerfile[^/]*$/i.test(path) && leaves(path)
}

const isAtOrBelow = (path: string, other: string): boolean => path === other || path.startsWith(`${other}/`)
const depth = (path: string): number => path.split('/').length
const tidy = (path: string): string => {
  const parts = path.split('/').filter((part) => part !== '' && part !== '.')
  if (parts.length === 0 || parts.includes('..'))
    throw new AppError('input.invalid', `The file ${path} is outside of the build’s folder.`, {
      field: 'origin',
    })
  return parts.join('/')
}
const bytesOf = ({ text, encoding }: StackFile): Buffer => Buffer.from(text, encoding)
const tooMuch = (what: string): AppError =>
  new AppError('input.invalid', `The build’s folder holds ${what}.`, {
    hint: 'Choose a smaller folder, or leave out what the build does not need with .dockerignore.',
    field: 'origin',
  })

/** @returns whether the build does without this path; asked for every file, as the parents of a match match too */
export function readDockerignore(text: string): (path: string) => boolean {
  const rules = dockerignore({ ignorecase: false }).add(text.replace(/^\uFEFF/, ''))
  return (path) => rules.ignores(path)
}
