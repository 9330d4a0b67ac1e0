// Reads the build contexts of a project from its folder, its commit or its uploaded files.
import { readFile, stat } from 'node:fs/promises'
import { dirname, posix, resolve } from 'node:path'
import type { ProjectRecord } from '#shared/compose/projectRecord.ts'
import { AppError } from '#shared/errors.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { isAbsoluteLocalPath } from '#shared/text/localPath.ts'
import { listDockerfileNames } from '#core/compose/dockerfileStages.ts'
import type { ResolvedBuild } from '#core/compose/resolveBuilds.ts'
import { withClone } from '#core/git/cloneRepository.ts'
import { NO_GIT_INDEX, resolveLinks, type GitIndex } from '#core/git/gitIndex.ts'
import type { GitDeps } from '#core/git/runGit.ts'
import { expandPath, isInsideFolder } from '#core/platform/paths.ts'
import { decodeTextFile } from '#core/platform/textFiles.ts'
import {
  applyIgnoreFile,
  contextFromFiles,
  contextFromFolder,
  getSubcontext,
  readContextFile,
  readDockerfile,
  withFile,
  type BuildContext,
} from '../../images/index.ts'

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
    let dockerfile = build.inline !== undefined || isOutside ? ADDED_DOCKERFILE : path
    let context = await files.readFolder(build.context, dockerfile, ignoreText)
    if (context === null) throw notFoundError(`build context ${build.context}`)
    // A link can lead to a file that is ignored, or outside of the context.
    if ((await readContextFile(context, dockerfile)) === null && (await readText(path)) !== undefined)
      dockerfile = ADDED_DOCKERFILE
    if (dockerfile === ADDED_DOCKERFILE) {
      const text = build.inline ?? (await readText(path))
      if (text === undefined) throw notFoundError(`Dockerfile ${path}`)
      context = withFile(context, { path: dockerfile, text, encoding: 'utf8' }, true)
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
