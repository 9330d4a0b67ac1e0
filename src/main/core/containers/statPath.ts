// Inspects a path through Docker's archive API, which needs no shell and works on stopped containers.
import { Readable } from 'node:stream'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { Engine } from '../docker/engine.ts'
import { isNotFound } from '../docker/notFound.ts'
import { toAppError } from '../docker/toAppError.ts'

interface Container {
  readonly engine: Engine
  readonly id: string
  readonly name: string
}

/** Docker reports file modes in the format of Go's `os.FileMode`. These bits give the file type. */
const GO_MODE_DIR = 2 ** 31
const GO_MODE_SYMLINK = 2 ** 27
const pathStat = z.object({
  name: z.string(),
  size: z.number(),
  mode: z.number(),
  mtime: z.string().default(''),
  linkTarget: z.string().nullish(),
})

const statHeader = z.object({ 'x-docker-container-path-stat': z.string() })

export interface PathStat {
  readonly path: string
  readonly kind: 'file' | 'folder'
  readonly bytes: number
}

/**
 * Returns the type and size of a path in the container, following symlinks. Throws AppError `engine.notFound` if the
 * path does not exist. The archive API also reports paths in a tmpfs mount or /proc as missing.
 */
export async function statPath(container: Container, path: string, signal: AbortSignal): Promise<PathStat> {
  let current = path
  for (let links = 0; links < 40; links += 1) {
    const { name, size, mode, linkTarget } = await requestStat(container, current, signal)
    const isLink = mode % (GO_MODE_SYMLINK * 2) >= GO_MODE_SYMLINK
    if (!isLink) return { path: current, kind: mode >= GO_MODE_DIR ? 'folder' : 'file', bytes: size }
    if (!linkTarget || linkTarget === current)
      throw new AppError('engine.notFound', `The link ${name} in ${container.name} is broken.`)
    current = linkTarget
  }
  throw new AppError('engine.invalid', `${path} in ${container.name} is a symbolic link loop.`)
}

/** Does not follow a link. Only a regular file has content. Throws like `statPath`. */
export async function readPathTime(container: Container, path: string, signal: AbortSignal) {
  const { size, mode, mtime, linkTarget } = await requestStat(container, path, signal)
  return { modifiedMs: Date.parse(mtime), hasContent: size > 0 && mode < GO_MODE_DIR && !linkTarget }
}

async function requestStat({ engine, id, name }: Container, path: string, signal: AbortSignal) {
  let response: unknown
  try {
    response = await engine.docker.getContainer(id).infoArchive({ path, abortSignal: signal })
  } catch (error) {
    throw toPathError(error, name, path)
  }
  // Drain the response so that its connection can be reused.
  if (response instanceof Readable) response.resume()
  const headers =
    typeof response === 'object' && response !== null && 'headers' in response ? response.headers : null
  const stat = statHeader.safeParse(headers).data?.['x-docker-container-path-stat'] ?? ''
  const text = Buffer.from(stat, 'base64').toString('utf8')
  return pathStat.parse(JSON.parse(text || 'null'))
}

/**
 * Builds a "not found" error that names the path. Docker provides no error message, because a response to a
 * HEAD request has no body.
 */
function toPathError(error: unknown, name: string, path: string): AppError {
  const appError = toAppError(error, `${path} in ${name}`)
  return isNotFound(appError)
    ? new AppError('engine.notFound', `${path} does not exist in ${name}.`, { cause: error })
    : appError
}
