// An in-process image registry. It implements the part of OCI Distribution 1.1 that `docker push` and
// `docker pull` use. Nodes reach the registry through their SSH connection, so nothing needs to be installed
// on them. All blobs are stored in one folder, and each file is named after its digest.
import { createHash, randomBytes, randomUUID, timingSafeEqual } from 'node:crypto'
import { createReadStream, createWriteStream, existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rename, rm, stat, utimes, writeFile } from 'node:fs/promises'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { join } from 'node:path'
import type { Duplex } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { z } from 'zod'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { toSocket } from '../platform/toSocket.ts'
import { tryParseJson } from '../platform/tryParseJson.ts'

export interface ImageRegistry {
  /** Every push and pull requires these credentials, because any user on a node can reach the SSH tunnel. */
  readonly login: { readonly username: string; readonly password: string }
  /**
   * Serves HTTP requests on the socket.
   * @param isSkipped selects blobs that must not cross this socket: a push finds them present, and a pull cannot
   * download them. Do not skip blobs in a push from the classic image store, which would write wrong sizes.
   */
  readonly serve: (socket: Duplex, isSkipped?: (digest: string) => boolean) => void
  /** Returns the sizes of an image's layers and configuration by digest, or null if its manifest is unknown. */
  readonly listBlobs: (manifestDigest: string) => Promise<ReadonlyMap<string, number> | null>
  /** Returns the digests of an image's layers, from the base up. Empty if its manifest is unknown. */
  readonly listLayers: (manifestDigest: string) => Promise<readonly string[]>
  readonly hasBlob: (digest: string) => Promise<boolean>
}

const descriptor = z.object({ digest: z.string(), size: z.number().default(0) })
const manifest = z.object({
  config: descriptor.optional(),
  layers: z.array(descriptor).default([]),
  manifests: z.array(descriptor).default([]),
  mediaType: z.string().optional(),
})
const DIGEST_PATTERN = /^sha256:[0-9a-f]{64}$/
/** Blobs that go unused for this long are deleted, and uploaded again when needed. */
const RETENTION_MS = 14 * 24 * 60 * 60_000
const NOT_FOUND = { status: 404, code: 'NOT_FOUND' }
const MAX_MANIFEST_BYTES = 4 * 1024 * 1024

export async function createImageRegistry(folder: string): Promise<ImageRegistry> {
  const uploads = join(folder, 'uploads')
  await mkdir(uploads, { recursive: true })
  const login = { username: 'swarmdeck', password: randomBytes(24).toString('base64url') }
  const expected = Buffer.from(
    `Basic ${Buffer.from(`${login.username}:${login.password}`).toString('base64')}`,
  )
  const tags = new Map<string, string>()
  const skippedBlobs = new WeakMap<Duplex, (digest: string) => boolean>()
  const blob = (digest: string): string => join(folder, digest.slice('sha256:'.length))
  const sizeOf = (digest: string): Promise<number | null> =>
    DIGEST_PATTERN.test(digest) ? touchAndGetSize(blob(digest)) : Promise.resolve(null)

  async function prune(): Promise<void> {
    // Delete only old uploads. A recent upload may be in progress in another process that shares the data folder.
    await removeUnused(uploads, DAY_MS)
    await removeUnused(folder)
    for (const [tag, digest] of tags) if (!existsSync(blob(digest))) tags.delete(tag)
  }
  await prune()

  const server = createServer((request, response) => {
    handleRequest(request, response).catch((error: unknown) => {
      // It is too late for an error status, so drop the connection to signal the failure.
      if (response.headersSent) {
        response.destroy()
        return
      }
      const { status, code } = isRegistryError(error) ? error : { status: 500, code: 'UNKNOWN' }
      response.writeHead(status, { 'Content-Type': 'application/json' })
      response.end(JSON.stringify({ errors: [{ code, message: String(error) }] }))
    })
  })
  // Disable the timeout, because large layers can take a long time on a slow connection.
  server.requestTimeout = 0

  async function handleRequest(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const authorization = Buffer.from(request.headers.authorization ?? '')
    if (authorization.length !== expected.length || !timingSafeEqual(authorization, expected)) {
      response.setHeader('WWW-Authenticate', 'Basic realm="swarmdeck"')
      throw { status: 401, code: 'UNAUTHORIZED' }
    }
    response.setHeader('Docker-Distribution-Api-Version', 'registry/2.0')
    const url = new URL(request.url ?? '/', 'http://registry')
    const [, name = '', kind = '', rest = ''] =
      /^\/v2\/([a-z0-9/._-]+)\/(manifests|blobs)\/(.*)$/.exec(url.pathname) ?? []
    if (url.pathname === '/v2/') return response.end('{}')
    if (name === '') throw NOT_FOUND
    const method = request.method ?? ''
    if (kind === 'manifests') return await manifests(request, response, method, `${name}:${rest}`, rest)
    if (rest.startsWith('uploads')) return await upload(request, response, method, name, url)
    if (skippedBlobs.get(request.socket)?.(rest) === true) {
      if (method !== 'HEAD') throw NOT_FOUND
      return response.writeHead(200, { 'Content-Length': 0 }).end()
    }
    const size = await sizeOf(rest)
    if (size === null || (method !== 'GET' && method !== 'HEAD')) throw NOT_FOUND
    response.writeHead(200, {
      'Content-Type': 'application/octet-stream',
      'Content-Length': size,
      'Docker-Content-Digest': rest,
    })
    return method === 'HEAD' ? response.end() : await pipeline(createReadStream(blob(rest)), response)
  }

  async function manifests(
    request: IncomingMessage,
    response: ServerResponse,
    method: string,
    tag: string,
    reference: string,
  ): Promise<unknown> {
    if (method === 'PUT') {
      const chunks: Uint8Array[] = []
      let length = 0
      for await (const chunk of request) {
        if (!(chunk instanceof Uint8Array)) continue
        length += chunk.length
        if (length > MAX_MANIFEST_BYTES) throw { status: 413, code: 'MANIFEST_INVALID' }
        chunks.push(chunk)
      }
      const bytes = Buffer.concat(chunks)
      const digest = `sha256:${createHash('sha256').update(bytes).digest('hex')}`
      if (DIGEST_PATTERN.test(reference) && reference !== digest)
        throw { status: 400, code: 'DIGEST_INVALID' }
      await writeFile(blob(digest), bytes)
      tags.set(tag, digest)
      // The process may never restart. A file that cannot be deleted now must not fail the push.
      await prune().catch(() => {})
      response.writeHead(201, { 'Docker-Content-Digest': digest, Location: `/v2/manifests/${digest}` })
      return response.end()
    }
    const digest = tags.get(tag) ?? reference
    if ((await sizeOf(digest)) === null) throw NOT_FOUND
    const bytes = await readFile(blob(digest))
    const { mediaType = 'application/vnd.oci.image.manifest.v1+json' } = manifest.parse(
      JSON.parse(bytes.toString()),
    )
    response.writeHead(200, {
      'Content-Type': mediaType,
      'Content-Length': bytes.length,
      'Docker-Content-Digest': digest,
    })
    return response.end(method === 'HEAD' ? undefined : bytes)
  }

  /** POST starts an upload, PATCH appends to it, and PUT completes it with the digest. */
  async function upload(
    request: IncomingMessage,
    response: ServerResponse,
    method: string,
    name: string,
    url: URL,
  ): Promise<unknown> {
    const id = method === 'POST' ? randomUUID() : (url.pathname.split('/').at(-1) ?? '')
    if (!/^[0-9a-f-]{36}$/.test(id)) throw NOT_FOUND
    const path = join(uploads, id)
    if (method === 'POST') await writeFile(path, '')
    const before = await stat(path).catch(() => null)
    if (before === null) throw NOT_FOUND
    await pipeline(request, createWriteStream(path, { flags: 'a' }))
    const { size } = await stat(path)
    const digest = url.searchParams.get('digest')
    if (digest === null) {
      response.writeHead(202, {
        Location: `/v2/${name}/blobs/uploads/${id}`,
        Range: `0-${Math.max(0, size - 1)}`,
        'Docker-Upload-UUID': id,
      })
      return response.end()
    }
    const hash = createHash('sha256')
    await pipeline(createReadStream(path), hash)
    if (digest !== `sha256:${hash.digest('hex')}`) {
      await rm(path)
      throw { status: 400, code: 'DIGEST_INVALID' }
    }
    await rename(path, blob(digest))
    response.writeHead(201, { Location: `/v2/${name}/blobs/${digest}`, 'Docker-Content-Digest': digest })
    return response.end()
  }

  const readManifest = async (digest: string) =>
    (await sizeOf(digest)) === null
      ? undefined
      : manifest.safeParse(tryParseJson(await readFile(blob(digest), 'utf8'))).data

  /** In an index, the image comes before its attestations. */
  async function listLayers(digest: string): Promise<string[]> {
    const { manifests: [first] = [], layers = [] } = (await readManifest(digest)) ?? {}
    return first === undefined ? layers.map((each) => each.digest) : listLayers(first.digest)
  }

  async function listBlobs(digest: string): Promise<Map<string, number> | null> {
    const data = await readManifest(digest)
    if (data === undefined) return null
    const blobs = [...data.layers, ...(data.config === undefined ? [] : [data.config])]
    const sizes = new Map(blobs.map((each) => [each.digest, each.size]))
    for (const child of data.manifests) {
      const childSizes = await listBlobs(child.digest)
      if (childSizes === null) return null
      for (const entry of childSizes) sizes.set(...entry)
    }
    return sizes
  }

  return {
    login,
    serve: (channel, isSkipped) => {
      const socket = toSocket(channel)
      if (isSkipped !== undefined) skippedBlobs.set(socket, isSkipped)
      server.emit('connection', socket)
    },
    listBlobs,
    listLayers,
    hasBlob: async (digest) => (await sizeOf(digest)) !== null,
  }
}

/** Returns the file's size and marks it as recently used, or returns null if it does not exist. */
async function touchAndGetSize(path: string): Promise<number | null> {
  try {
    const { size, mtimeMs } = await stat(path)
    const now = new Date()
    if (now.getTime() - mtimeMs > DAY_MS) await utimes(path, now, now)
    return size
  } catch {
    return null
  }
}

async function removeUnused(folder: string, maxAgeMs = RETENTION_MS): Promise<void> {
  for (const name of await readdir(folder)) {
    const path = join(folder, name)
    // Another process that shares the folder may have deleted the file.
    const stats = await stat(path).catch(() => null)
    if (stats !== null && stats.isFile() && Date.now() - stats.mtimeMs > maxAgeMs)
      await rm(path, { force: true })
  }
}

interface RegistryError {
  readonly status: number
  readonly code: string
}
const isRegistryError = (error: unknown): error is RegistryError =>
  typeof error === 'object' && error !== null && 'status' in error && 'code' in error
