// A Compose project's files, held until compose.up sends them to the machine they are meant for.
import { statSync } from 'node:fs'
import { join, dirname, normalize } from 'node:path/posix'
import { AppError } from '../../../shared/errors.ts'
import type { StackSource } from '../../../shared/model/stack.ts'
import { loadFiles, variablesOf } from '../../core/compose/load/loadFiles.ts'
import { parseMount } from '../../core/compose/load/mountSpec.ts'
import { substitute } from '../../core/compose/load/template.ts'
import type { Lookup } from '../../core/compose/load/variables.ts'
import { contextOfFolder, dockerfileIn, imagesUsed } from '../images/index.ts'
import { memoryFile, type TarEntry } from '../../core/docker/tar.ts'
import { modeForContent } from '../../core/platform/fileModes.ts'
import { topOf, referredFiles } from '../stacks/index.ts'
import { isRecord, listOf, recordOf } from '../../../shared/util/json.ts'

/** In the archive: what services may write to, a path a line. Not among the files that are counted. */
export const mountsFile = '.swarmdeck.mounts'
/** Beside it, the same way: `stays`. */
export const staysFile = '.swarmdeck.stays'

/** What `compose.up` sends and starts. */
export interface Project {
  readonly entries: readonly TarEntry[]
  /** Which of the files are merged, in this order. */
  readonly compose: readonly string[]
  /** Variables given beside the files. They may be secret: only ever sent over stdin. */
  readonly env: Readonly<Record<string, string>>
  /** Names of those that the Compose files are filled in with, and that neither they nor what is sent gives a value. */
  readonly unset: readonly string[]
  /**
   * Files and folders that the Compose files name and of which nothing is sent: what was sent of them before stays. `.` where
   * there is nothing but Compose files, which say nothing of what was beside them.
   */
  readonly stays: readonly string[]
  readonly profiles: readonly string[]
  /** What is pulled for it, also for builds in the folder. */
  readonly images: readonly string[]
  /** Those of its builds, from its folder; they may be there from before, or nowhere. `.` as in `Build`. */
  readonly dockerfiles: readonly string[]
  readonly files: number
  readonly bytes: number
  /** Files and whole folders that .dockerignore left out. */
  readonly ignored: number
}

/**
 * @param folder of this machine, sent whole beside the files (which win); for builds and relative mounts
 * Errors: `input.invalid` for paths that leave the folder, names of variables that no shell takes, a folder that cannot be read.
 */
export async function projectOf(
  source: StackSource,
  folder: string | undefined,
  signal: AbortSignal,
): Promise<Project> {
  for (const name of Object.keys(source.env)) {
    if (!/^[A-Za-z_][A-Za-z0-9_]*$/.test(name))
      throw new AppError('input.invalid', `${name} cannot be the name of a variable.`, {
        field: 'source.env',
      })
  }
  const entries = new Map<string, TarEntry>()
  const { needed, written, images, builds } = usedBy(source)
  let ignored = 0
  let ignoredFiles = new Set<string>()
  if (folder !== undefined) {
    const folders = written.filter((path) => !isFile(join(folder, path)))
    const kept = [...needed, ...written].filter((path) => !folders.includes(path))
    const context = await contextOfFolder(folder, signal, { kept, but: folders })
    ignored = context.ignored
    for (const { dockerfile, args } of builds)
      images.push(...imagesUsed(await dockerfileIn(context, dockerfile).catch(() => ''), args))
    for (const entry of context.entries) entries.set(entry.path, unpackable(entry))
    // Reading a Compose file brings its small mounts along, whatever .dockerignore says.
    const hasLeft = (path: string): boolean =>
      !entries.has(path) &&
      folders.some((each) => path.startsWith(`${each}/`) && entries.get(each)?.content.kind !== 'link') &&
      isFile(join(folder, path))
    ignoredFiles = new Set(source.files.map(({ path }) => insidePath(path)).filter(hasLeft))
  }
  for (const { path, text, encoding } of source.files) {
    const tidy = insidePath(path)
    if (ignoredFiles.has(tidy)) continue
    const content = Buffer.from(text, encoding)
    entries.set(tidy, memoryFile(tidy, content, modeForContent(content)))
  }
  const compose = source.compose.map(insidePath)
  const missing = compose.find((path) => !entries.has(path))
  if (missing !== undefined)
    throw new AppError('input.invalid', `The file ${missing} is not among the given ones.`, {
      field: 'source.compose',
    })
  const all = [...entries.values()]
  const sizes = all.map(({ content }) => (content.kind === 'file' ? content.size : 0))
  const isBare = folder === undefined && all.length === compose.length
  const dotEnvs = ['.env', inFolder(join(dirname(compose[0] ?? ''), '.env'))]
  const isSent = (named: string): boolean =>
    all.some(({ path }) => path === named || path.startsWith(`${named}/`))
  const stays = isBare
    ? ['.']
    : [...new Set([...needed, ...written, ...dotEnvs])].filter((path) => !isSent(path))
  return {
    entries: [...all, listFile(mountsFile, written), listFile(staysFile, stays)],
    stays,
    unset: loadFiles(source).variables.list.flatMap(({ name, from }) => (from === 'missing' ? [name] : [])),
    compose,
    env: source.env,
    profiles: source.profiles,
    images,
    dockerfiles: [...new Set(builds.map(({ dockerfile }) => dockerfile))],
    files: all.filter(({ content }) => content.kind === 'file').length,
    bytes: sizes.reduce((sum, size) => sum + size, 0),
    ignored,
  }
}

/**
 * What the Compose files mount, read or have pulled. .dockerignore is about builds, and a service needs its files all the same;
 * but for folders that services write to: what is in them here is of the containers here.
 */
function usedBy(source: StackSource): {
  needed: string[]
  written: string[]
  images: string[]
  builds: Build[]
} {
  const { files, compose } = source
  const { lookup } = variablesOf(source)
  const first = dirname(compose[0] ?? '')
  const texts = new Map(files.map(({ path, text }) => [normalize(path), text]))
  const waiting = compose.map((path) => ({ path: normalize(path), from: first }))
  const needed = new Set<string>()
  const written = new Set<string>()
  const images: string[] = []
  const builds: Build[] = []
  for (const { path, from } of waiting) {
    needed.add(path)
    const text = texts.get(path) ?? ''
    const referred = referredFiles(text)
    for (const each of referred.files) needed.add(inFolder(join(from, each)))
    for (const each of mountsOf(text, lookup))
      (each.isWritable ? written : needed).add(inFolder(join(from, each.source)))
    const pulled = pulledBy(text, lookup)
    images.push(...pulled.images)
    for (const each of pulled.builds) builds.push({ ...each, dockerfile: join(from, each.dockerfile) })
    for (const each of referred.compose) {
      const its = inFolder(join(from, each))
      // What an included file names begins at its own folder.
      if (!waiting.some((other) => other.path === its)) waiting.push({ path: its, from: dirname(its) })
    }
  }
  const isInside = (path: string): boolean => path !== '.' && !/^\.\.(\/|$)/.test(path)
  return { needed: [...needed].filter(isInside), written: [...written].filter(isInside), images, builds }
}

const listFile = (name: string, paths: readonly string[]): TarEntry =>
  memoryFile(name, Buffer.from(paths.map((path) => (path === '.' ? '.\n' : `./${path}\n`)).join('')))

function isFile(path: string): boolean {
  try {
    return statSync(path).isFile()
  } catch {
    return false
  }
}

const inFolder = (path: string): string => normalize(path).replace(/\/$/, '')

/** The list of what was sent has a path a line, and its owner must get into what is unpacked. */
function unpackable(entry: TarEntry): TarEntry {
  if (entry.path.includes('\n'))
    throw new AppError('input.invalid', `The name of ${JSON.stringify(entry.path)} has a line break in it.`, {
      hint: 'Rename it, or leave it out with .dockerignore.',
      field: 'folder',
    })
  return { ...entry, mode: entry.mode | (entry.content.kind === 'folder' ? 0o700 : 0o400) }
}

/** Relative and without `..`; a path that leaves the project's folder is refused. */
function insidePath(path: string): string {
  const parts = path.split('/').filter((part) => part !== '' && part !== '.')
  if (path.startsWith('/') || parts.length === 0 || parts.includes('..') || /[\0\n\\]/.test(path))
    throw new AppError('input.invalid', `The file ${path} is outside of the project’s folder.`, {
      hint: 'Move it into the folder, and name it by its path from there.',
      field: 'source.files',
    })
  return parts.join('/')
}

// What the services of a Compose file mount from beside it, and whether they may write there.

interface Mount {
  /** As written, with its variables filled in. */
  readonly source: string
  readonly isWritable: boolean
}

/** Relative ones only. Never throws: Compose itself says what is wrong with a file. */
function mountsOf(text: string, lookup: Lookup): Mount[] {
  // On the machine it is the folder that the files are sent to.
  const filled = (value: unknown): string =>
    substitute(typeof value === 'string' || value === true ? String(value) : '', (name) =>
      name === 'PWD' ? '.' : lookup(name),
    ).text
  const top = topOf(text)
  const volumes = Object.values(recordOf(top['services'] ?? top)).flatMap((service) =>
    listOf(recordOf(service)['volumes']),
  )
  return volumes.flatMap((volume) => {
    const { type, source, isReadOnly } = isRecord(volume)
      ? {
          type: volume['type'],
          source: filled(volume['source']),
          isReadOnly: /^true$/i.test(filled(volume['read_only'])),
        }
      : shortMount(filled(volume))
    const isBeside = type === 'bind' && source !== '' && !/^[/~]|^[A-Za-z]:|[\0\n]/.test(source)
    return isBeside ? [{ source, isWritable: !isReadOnly }] : []
  })
}

function shortMount(text: string): { type: string; source: string; isReadOnly: boolean } {
  const mount = parseMount(text)
  if ('fault' in mount) return { type: '', source: '', isReadOnly: false }
  return { type: mount.type, source: mount.source ?? '', isReadOnly: mount.read_only === true }
}

// Which images a Compose file has pulled: those that services name, and those that what they build begins from.

interface Pulled {
  readonly images: readonly string[]
  readonly builds: readonly Build[]
}

interface Build {
  /** From the folder of the file; `.` where it is in the Compose file itself, or not in the project. */
  readonly dockerfile: string
  readonly args: Readonly<Record<string, string>>
}

/** Never throws: Compose itself says what is wrong with a file. */
function pulledBy(text: string, lookup: Lookup): Pulled {
  const filled = (value: unknown): string =>
    typeof value === 'string' || typeof value === 'number' ? substitute(String(value), lookup).text : ''
  const top = topOf(text)
  const services = Object.values(recordOf(top['services'] ?? top)).map(recordOf)
  return {
    images: services.map(({ image }) => filled(image)).filter((image) => image !== ''),
    builds: services.flatMap(({ build }) => {
      if (typeof build !== 'string' && !isRecord(build)) return []
      const {
        context,
        dockerfile,
        dockerfile_inline: inline,
        args,
      } = typeof build === 'string' ? { context: build } : build
      const folder = filled(context)
      const given = isRecord(args)
        ? Object.entries(args).map(([name, value]) => (value === null ? name : `${name}=${filled(value)}`))
        : listOf(args).map(filled)
      // One without a value has that of the variable of its name, else the Dockerfile's default.
      const pairs = given.flatMap((each) => {
        const [name = '', value = lookup(name)] = each.split(/=(.*)/s)
        return value === undefined ? [] : [[name, value] as const]
      })
      return {
        dockerfile:
          inline !== undefined || isElsewhere(folder)
            ? '.'
            : join(folder, filled(dockerfile) || 'Dockerfile'),
        args: Object.fromEntries(pairs),
      }
    }),
  }
}

/** Other folders of the machine, and repositories. */
const isElsewhere = (context: string): boolean => /^(\/|[a-z][a-z+-]*:\/\/|git@|github\.com\/)/.test(context)
