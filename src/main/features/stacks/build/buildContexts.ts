// Reads the build contexts of a project from its folder, its commit or its uploaded files, and hashes them.
import { createHash, type Hash } from 'node:crypto'
import { readFile, stat } from 'node:fs/promises'
import { dirname, posix, resolve } from 'node:path'
import type { ProjectRecord } from '../../../../shared/compose/projectRecord.ts'
import { AppError } from '../../../../shared/errors.ts'
import type { StackSource } from '../../../../shared/model/swarm/stack.ts'
import { isAbsoluteLocalPath } from '../../../../shared/text/localPath.ts'
import { stableStringify } from '../../../../shared/util/json.ts'
import {
  isCopiedBy,
  listDockerfileNames,
  readDockerfileStages,
} from '../../../core/compose/dockerfileStages.ts'
import type { ResolvedBuild } from '../../../core/compose/resolveBuilds.ts'
import { withClone } from '../../../core/git/cloneRepository.ts'
import { NO_GIT_INDEX, resolveLinks, type GitIndex } from '../../../core/git/gitIndex.ts'
import type { GitDeps } from '../../../core/git/runGit.ts'
import { expandPath, isInsideFolder } from '../../../core/platform/paths.ts'
import { decodeTextFile } from '../../../core/platform/textFiles.ts'
import {
  applyIgnoreFile,
  contextFromFiles,
  contextFromFolder,
  getSubcontext,
  readDockerfile,
  withFile,
  type BuildContext,
} from '../../images/index.ts'
import { isCrlfScript } from '../files/crlfScripts.ts'

export interface ContextOrigin {
  readonly source: StackSource
  readonly kind: ProjectRecord['origin']
  readonly git: GitDeps
}

export interface BuildInput {
  readonly context: BuildContext
  /** The Dockerfile's path in the context. */
  readonly dockerfile: string
}

/** Throws AppError `input.invalid` if the context or the Dockerfile is missing. */
export type ReadContext = (build: ResolvedBuild) => Promise<BuildInput>

/** Returns the values by ID. Throws AppError `input.invalid` if a file is missing. */
type ReadSecrets = (build: ResolvedBuild) => Promise<Record<string, Buffer>>

/** The name for a Dockerfile that is inline or outside of the context. */
const ADDED_DOCKERFILE = '.swarmdeck.Dockerfile'

/** A context can be read only while `work` runs, because a commit's files are in a temporary clone. */
export async function withContexts<T>(
  { source, kind, git }: ContextOrigin,
  signal: AbortSignal,
  work: (read: ReadContext, readSecrets: ReadSecrets) => Promise<T>,
): Promise<T> {
  const run = (files: ProjectFiles) =>
    work(createReader(files), createSecretReader(files, uploadedFiles(source)))
  if (kind === 'folder' && source.origin !== undefined)
    return run(folderFiles(source.origin.folder, null, NO_GIT_INDEX, signal))
  if (kind !== 'git' || source.git === undefined) return run(uploadedFiles(source))
  const location = { ...source.git, ref: source.git.commit, withSubmodulesAndLfs: true }
  return withClone(location, git, signal, async (target, root, _, index) => {
    const folder = (await stat(target)).isFile() ? dirname(target) : target
    return run(folderFiles(folder, root, index, signal))
  })
}

/** Paths are relative to the project's folder. Both functions return null if the path does not exist. */
interface ProjectFiles {
  readFolder(path: string, dockerfile: string, ignoreText: string | undefined): Promise<BuildContext | null>
  readBytes(path: string): Promise<Buffer | null>
}

const createReader =
  (files: ProjectFiles): ReadContext =>
  async (build) => {
    const readText = async (name: string): Promise<string | undefined> => {
      const bytes = await files.readBytes(isAbsoluteLocalPath(name) ? name : posix.join(build.context, name))
      return bytes === null ? undefined : decodeTextFile(bytes)
    }
    const requested = posix.normalize(build.dockerfile)
    const [, lowercase = requested] = listDockerfileNames(requested)
    const isLowercase = (await readText(requested)) === undefined && (await readText(lowercase)) !== undefined
    const path = isLowercase ? lowercase : requested
    const ignoreText = build.inline === undefined ? await readText(`${requested}.dockerignore`) : undefined
    const isOutside = path.startsWith('../') || isAbsoluteLocalPath(path)
    const dockerfile = build.inline !== undefined || isOutside ? ADDED_DOCKERFILE : path
    let context = await files.readFolder(build.context, dockerfile, ignoreText)
    if (context === null) throw notFoundError(`build context ${build.context}`)
    if (dockerfile === ADDED_DOCKERFILE) {
      const text = build.inline ?? (await readText(path))
      if (text === undefined) throw notFoundError(`Dockerfile ${path}`)
      context = withFile(context, { path: dockerfile, text, encoding: 'utf8' })
    }
    await readDockerfile(context, dockerfile)
    return { context: await applyIgnoreFile(context, dockerfile, ignoreText), dockerfile }
  }

/** A file that is not committed can be added to the stack's files. BuildKit reports an unset secret if it is required. */
const createSecretReader =
  (files: ProjectFiles, added: ProjectFiles): ReadSecrets =>
  async ({ secrets = [] }) => {
    const values: Record<string, Buffer> = {}
    for (const { id, file, value } of secrets) {
      if (value !== undefined) values[id] = Buffer.from(value)
      if (file === undefined) continue
      const bytes = (await files.readBytes(file)) ?? (await added.readBytes(file))
      if (bytes === null)
        throw new AppError('input.invalid', `The file ${file} of the build secret ${id} cannot be read.`, {
          hint: 'Check its path and permissions, or read the secret from a variable with “environment”.',
        })
      values[id] = bytes
    }
    return values
  }

/** @param root the clone, outside of which a commit must not read anything. Null for an admin's own folder. */
function folderFiles(
  folder: string,
  root: string | null,
  index: GitIndex,
  signal: AbortSignal,
): ProjectFiles {
  const locate = async (path: string): Promise<string | null> => {
    const requested = resolve(folder, expandPath(path))
    const found = await resolveLinks(requested, index)
    if (root === null || isInsideFolder(root, found ?? requested)) return found
    throw new AppError('input.invalid', `${path} is outside the repository.`, {
      hint: 'Move the files into the repository, or deploy the project from a folder.',
    })
  }
  return {
    readFolder: async (path, dockerfile, ignoreText) => {
      const found = await locate(path)
      return found === null ? null : contextFromFolder(found, signal, { dockerfile, ignoreText, index })
    },
    readBytes: async (path) => {
      const found = await locate(path)
      return found === null ? null : readFile(found).catch(() => null)
    },
  }
}

function uploadedFiles({ files, compose }: StackSource): ProjectFiles {
  const locate = (path: string): string => posix.join(posix.dirname(compose[0] ?? ''), path, '.')
  return {
    readFolder: async (path) => {
      const prefix = locate(path) === '.' ? '' : `${locate(path)}/`
      const inside = files.filter((file) => file.path.startsWith(prefix))
      return inside.length === 0 ? null : getSubcontext(contextFromFiles(inside), prefix)
    },
    readBytes: async (path) => {
      const file = files.find((each) => each.path === locate(path))
      return file === undefined ? null : Buffer.from(file.text, file.encoding)
    },
  }
}

const notFoundError = (subject: string): AppError =>
  new AppError('input.invalid', `The ${subject} was not found.`, {
    hint: 'Check the path under “build”, and deploy the project from its folder or repository.',
  })

export interface BuildDigest {
  readonly hash: string
  /** Found while hashing, so that the context is read only once. */
  readonly crlfScripts: readonly string[]
  /** By destination of `COPY`, a hash of the copied files. Null if they do not all come from the context. */
  readonly copies: ReadonlyMap<string, string | null>
}

/**
 * Leaves out what differs between checkouts of the same files: times, the group's write permission, and `.git`.
 */
export async function hashBuild(
  { target, args, context: folder }: ResolvedBuild,
  { context, dockerfile }: BuildInput,
  signal: AbortSignal,
): Promise<BuildDigest> {
  const crlfScripts: string[] = []
  const hash = createHash('sha256').update(stableStringify([dockerfile, target ?? '', args]))
  const stages = readDockerfileStages(await readDockerfile(context, dockerfile), target, args)
  const copies = [...Map.groupBy(stages?.copies ?? [], (each) => each.destination)].flatMap(
    ([destination, all]) => {
      const isKnown = all.every(({ sources }) => sources.length > 0 && !sources.join().includes('$'))
      const sources = all.flatMap((each) => each.sources)
      return destination === null
        ? []
        : { destination, sources, isKnown, hash: createHash('sha256').update(destination) }
    },
  )
  for (const { path, mode, content } of context.entries.toSorted((a, b) => (a.path < b.path ? -1 : 1))) {
    signal.throwIfAborted()
    if (/(^|\/)\.git(\/|$)/.test(path)) continue
    const matching = copies.filter(({ sources }) => sources.some((source) => isCopiedBy(source, path)))
    const hashes = [hash, ...matching.map((each) => each.hash)]
    for (const each of hashes) each.update(JSON.stringify([path, mode & 0o755, content]))
    if (content.kind !== 'file') continue
    let isFirstChunk = true
    for await (const chunk of content.read()) {
      if (isFirstChunk && isCrlfScript(path, chunk)) crlfScripts.push(posix.join(folder, path))
      isFirstChunk = false
      for (const each of hashes) each.update(chunk)
    }
  }
  const finish = (each: Hash): string => each.digest('hex').slice(0, 12)
  const byDestination = copies.map(
    (each) => [each.destination, each.isKnown ? finish(each.hash) : null] as const,
  )
  return { hash: finish(hash), crlfScripts, copies: new Map(byDestination) }
}
