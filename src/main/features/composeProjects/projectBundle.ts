// Collects a Compose project's files. Swarmdeck keeps this bundle until `compose.up` uploads it to the host.
import { join, dirname, normalize } from 'node:path/posix'
import { AppError } from '#shared/errors.ts'
import { parseComposeRoot } from '#shared/yaml/parseComposeRoot.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { loadFiles, variablesOf } from '#core/compose/load/loadFiles.ts'
import { parseMount } from '#core/compose/load/mountSpec.ts'
import { substitute } from '#core/compose/load/substituteVariables.ts'
import type { Lookup } from '#core/compose/load/variables.ts'
import { contextFromFolder, readDockerfile, findBaseImages } from '../images/index.ts'
import { createFileEntry, type TarEntry } from '#core/docker/tar.ts'
import { modeForContent } from '#core/platform/fileModes.ts'
import { findReferencedFiles } from '../stacks/index.ts'
import { isRecord, listOf, recordOf } from '#shared/util/json.ts'
import { isFile } from '#core/platform/processes.ts'

/**
 * The name of the archive entry that lists writable mount paths, one per line. This entry is not included
 * in the file count.
 */
export const mountsFile = '.swarmdeck.mounts'
/** The name of the archive entry that lists `ProjectBundle.keptPaths`, one per line. */
export const keepListFile = '.swarmdeck.stays'

export interface ProjectBundle {
  readonly entries: readonly TarEntry[]
  /** The Compose files, in merge order. */
  readonly compose: readonly string[]
  /** Extra variables. They may be secret, so they must only be sent over stdin. */
  readonly env: Readonly<Record<string, string>>
  /** Variables that the Compose files use but that have neither a default nor a provided value. */
  readonly unset: readonly string[]
  /**
   * Paths that the Compose files refer to but that are not in this upload. The host must keep its existing
   * files at these paths.
   * If only Compose files are uploaded, this is `['.']`, which keeps everything.
   */
  readonly keptPaths: readonly string[]
  readonly profiles: readonly string[]
  /** The images to pull. Includes the base images of the Dockerfiles in the uploaded folder. */
  readonly images: readonly string[]
  /**
   * Dockerfile paths, relative to the project folder. They are not checked for existence. An inline
   * Dockerfile, or one outside the project, is listed as `.`.
   */
  readonly dockerfiles: readonly string[]
  readonly files: number
  readonly bytes: number
  /** Number of files and whole folders excluded by .dockerignore. */
  readonly ignored: number
}

/**
 * Throws AppError `input.invalid` if a path is outside the project folder, a variable name is
 * invalid, a Compose file is missing or the folder cannot be read.
 * @param folder a local folder to upload for builds and relative mounts. If `source` has a file with the same
 * path, the file from `source` is used.
 */
export async function createProjectBundle(
  source: StackSource,
  folder: string | undefined,
  signal: AbortSignal,
): Promise<ProjectBundle> {
  for (const name of Object.keys(source.env)) {
    if (!/^[A-Za-z_][A-Za-z0-9_]*$/.test(name))
      throw new AppError('input.invalid', `${name} is not a valid variable name.`, {
        field: 'source.env',
      })
  }
  const entries = new Map<string, TarEntry>()
  const { needed, written, images, builds } = findReferences(source)
  let ignored = 0
  let ignoredFiles = new Set<string>()
  if (folder !== undefined) {
    const writableFolders = written.filter((path) => !isFile(join(folder, path)))
    const alwaysIncluded = [...needed, ...written].filter((path) => !writableFolders.includes(path))
    const context = await contextFromFolder(folder, signal, {
      alwaysInclude: alwaysIncluded,
      except: writableFolders,
    })
    ignored = context.ignored
    for (const { dockerfile, args } of builds)
      images.push(...findBaseImages(await readDockerfile(context, dockerfile).catch(() => ''), args))
    for (const entry of context.entries) entries.set(entry.path, toUnpackableEntry(entry))
    // `source.files` can contain small bind-mounted files that .dockerignore excludes. Do not upload those
    // files.
    const isIgnored = (path: string): boolean =>
      !entries.has(path) &&
      writableFolders.some(
        (each) => path.startsWith(`${each}/`) && entries.get(each)?.content.kind !== 'link',
      ) &&
      isFile(join(folder, path))
    ignoredFiles = new Set(source.files.map(({ path }) => toProjectPath(path)).filter(isIgnored))
  }
  for (const { path, text, encoding } of source.files) {
    const normalized = toProjectPath(path)
    if (ignoredFiles.has(normalized)) continue
    const content = Buffer.from(text, encoding)
    entries.set(normalized, createFileEntry(normalized, content, modeForContent(content)))
  }
  const compose = source.compose.map(toProjectPath)
  const missing = compose.find((path) => !entries.has(path))
  if (missing !== undefined)
    throw new AppError('input.invalid', `The file ${missing} was not provided.`, {
      field: 'source.compose',
    })
  const all = [...entries.values()]
  const sizes = all.map(({ content }) => (content.kind === 'file' ? content.size : 0))
  const isComposeOnly = folder === undefined && all.length === compose.length
  const dotEnvs = ['.env', normalizePath(join(dirname(compose[0] ?? ''), '.env'))]
  const isSent = (referencedPath: string): boolean =>
    all.some(({ path }) => path === referencedPath || path.startsWith(`${referencedPath}/`))
  const keptPaths = isComposeOnly
    ? ['.']
    : [...new Set([...needed, ...written, ...dotEnvs])].filter((path) => !isSent(path))
  return {
    entries: [...all, createPathListEntry(mountsFile, written), createPathListEntry(keepListFile, keptPaths)],
    keptPaths,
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
 * Finds the paths and images that the Compose files refer to. Referenced files are uploaded even if
 * .dockerignore excludes them. Writable mounted folders are the exception: they may contain data from local
 * containers, so .dockerignore still applies.
 */
function findReferences(source: StackSource): {
  needed: string[]
  written: string[]
  images: string[]
  builds: Build[]
} {
  const { files, compose } = source
  const { lookup } = variablesOf(source)
  const baseFolder = dirname(compose[0] ?? '')
  const texts = new Map(files.map(({ path, text }) => [normalize(path), text]))
  const queue = compose.map((path) => ({ path: normalize(path), from: baseFolder }))
  const needed = new Set<string>()
  const written = new Set<string>()
  const images: string[] = []
  const builds: Build[] = []
  for (const { path, from } of queue) {
    needed.add(path)
    const text = texts.get(path) ?? ''
    const references = findReferencedFiles(text)
    for (const each of references.files) needed.add(normalizePath(join(from, each)))
    for (const each of mountsOf(text, lookup))
      (each.isWritable ? written : needed).add(normalizePath(join(from, each.source)))
    const imageSources = findImageSources(text, lookup)
    images.push(...imageSources.images)
    for (const each of imageSources.builds) builds.push({ ...each, dockerfile: join(from, each.dockerfile) })
    for (const each of references.compose) {
      const included = normalizePath(join(from, each))
      // Paths in an included file are relative to that file's folder.
      if (!queue.some((other) => other.path === included))
        queue.push({ path: included, from: dirname(included) })
    }
  }
  const isInside = (path: string): boolean => path !== '.' && !/^\.\.(\/|$)/.test(path)
  return { needed: [...needed].filter(isInside), written: [...written].filter(isInside), images, builds }
}

const createPathListEntry = (name: string, paths: readonly string[]): TarEntry =>
  createFileEntry(name, Buffer.from(paths.map((path) => (path === '.' ? '.\n' : `./${path}\n`)).join('')))

const normalizePath = (path: string): string => normalize(path).replace(/\/$/, '')

/**
 * Makes the entry readable by its owner. Throws if its path contains a line break, because the unpack script
 * reads one path per line.
 */
function toUnpackableEntry(entry: TarEntry): TarEntry {
  if (entry.path.includes('\n'))
    throw new AppError('input.invalid', `The name ${JSON.stringify(entry.path)} contains a line break.`, {
      hint: 'Rename it, or leave it out with .dockerignore.',
      field: 'folder',
    })
  return { ...entry, mode: entry.mode | (entry.content.kind === 'folder' ? 0o700 : 0o400) }
}

/** Normalizes a relative path. Throws if it points outside the project folder. */
function toProjectPath(path: string): string {
  const segments = path.split('/').filter((segment) => segment !== '' && segment !== '.')
  if (path.startsWith('/') || segments.length === 0 || segments.includes('..') || /[\0\n\\]/.test(path))
    throw new AppError('input.invalid', `The file ${path} is outside of the project’s folder.`, {
      hint: 'Move the file into the project’s folder and refer to it by a relative path.',
      field: 'source.files',
    })
  return segments.join('/')
}

interface Mount {
  /** The host path as written in the Compose file, with variables substituted. */
  readonly source: string
  readonly isWritable: boolean
}

/**
 * Returns relative bind mounts only. Does not throw for an invalid file, because Compose reports the error
 * later.
 */
function mountsOf(text: string, lookup: Lookup): Mount[] {
  // On the host, PWD is the project folder.
  const interpolate = (value: unknown): string =>
    substitute(typeof value === 'string' || value === true ? String(value) : '', (name) =>
      name === 'PWD' ? '.' : lookup(name),
    ).text
  const root = parseComposeRoot(text)
  const volumes = Object.values(recordOf(root['services'] ?? root)).flatMap((service) =>
    listOf(recordOf(service)['volumes']),
  )
  return volumes.flatMap((volume) => {
    const { type, source, isReadOnly } = isRecord(volume)
      ? {
          type: volume['type'],
          source: interpolate(volume['source']),
          isReadOnly: /^true$/i.test(interpolate(volume['read_only'])),
        }
      : parseShortMount(interpolate(volume))
    const isRelativeBind = type === 'bind' && source !== '' && !/^[/~]|^[A-Za-z]:|[\0\n]/.test(source)
    return isRelativeBind ? [{ source, isWritable: !isReadOnly }] : []
  })
}

function parseShortMount(text: string): { type: string; source: string; isReadOnly: boolean } {
  const mount = parseMount(text)
  if ('problem' in mount) return { type: '', source: '', isReadOnly: false }
  return { type: mount.type, source: mount.source ?? '', isReadOnly: mount.read_only === true }
}

interface ImageSources {
  readonly images: readonly string[]
  readonly builds: readonly Build[]
}

interface Build {
  /** The path relative to the Compose file, or `.` if the Dockerfile is inline or outside the project. */
  readonly dockerfile: string
  readonly args: Readonly<Record<string, string>>
}

/**
 * Lists the images and builds of a Compose file. Does not throw for an invalid file, because Compose reports
 * the error later.
 */
function findImageSources(text: string, lookup: Lookup): ImageSources {
  const interpolate = (value: unknown): string =>
    typeof value === 'string' || typeof value === 'number' ? substitute(String(value), lookup).text : ''
  const root = parseComposeRoot(text)
  const services = Object.values(recordOf(root['services'] ?? root)).map(recordOf)
  return {
    images: services.map(({ image }) => interpolate(image)).filter((image) => image !== ''),
    builds: services.flatMap(({ build }) => {
      if (typeof build !== 'string' && !isRecord(build)) return []
      const {
        context,
        dockerfile,
        dockerfile_inline: inline,
        args,
      } = typeof build === 'string' ? { context: build } : build
      const folder = interpolate(context)
      const rawArgs = isRecord(args)
        ? Object.entries(args).map(([name, value]) =>
            value === null ? name : `${name}=${interpolate(value)}`,
          )
        : listOf(args).map(interpolate)
      // A build argument without a value uses the variable with the same name. If that is unset, the
      // Dockerfile's default applies.
      const pairs = rawArgs.flatMap((each) => {
        const [name = '', value = lookup(name)] = each.split(/=(.*)/s)
        return value === undefined ? [] : [[name, value] as const]
      })
      return {
        dockerfile:
          inline !== undefined || isExternalContext(folder)
            ? '.'
            : join(folder, interpolate(dockerfile) || 'Dockerfile'),
        args: Object.fromEntries(pairs),
      }
    }),
  }
}

/** Matches absolute paths and repository URLs. */
const isExternalContext = (context: string): boolean =>
  /^(\/|[a-z][a-z+-]*:\/\/|git@|github\.com\/)/.test(context)
