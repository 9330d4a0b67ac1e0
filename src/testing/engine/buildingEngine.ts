// A one-node demo swarm that can build. Its image store behaves like containerd's: the ID is the digest, and an image
// disappears with its last tag.
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createServer, request as forward, type IncomingMessage, type ServerResponse } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { gunzipSync } from 'node:zlib'
import { onTestFinished } from 'vitest'
import { z } from 'zod'
import { startDemoEngine } from '../../demo/engine.ts'
import { repositoryOf } from '../../main/core/images/repoDigests.ts'

export interface Build {
  /** The context's files by path. */
  readonly files: ReadonlyMap<string, string>
  readonly query: URLSearchParams
}

const filtersSchema = z.object({ reference: z.array(z.string()).default(['*']) })

export async function startBuildingEngine() {
  const demo = await startDemoEngine({ nodes: 1, services: 0, randomEvents: false, speed: 100 })
  const idsByTag = new Map<string, string>()
  const engine = {
    socketPath: `${demo.socketPath}.build`,
    builds: [] as Build[],
    /** Runs during each build. A rejection fails the build. */
    duringBuild: async (): Promise<unknown> => undefined,
    countImages: () => new Set(idsByTag.values()).size,
  }
  const describe = (Id: string) => {
    const RepoTags = [...idsByTag].flatMap(([tag, id]) => (id === Id ? tag : []))
    const RepoDigests = [...new Set(RepoTags.map((tag) => `${repositoryOf(tag)}@${Id}`))]
    return { Id, Created: 1, RepoTags, RepoDigests, Labels: null }
  }
  const listImages = () => [...new Set(idsByTag.values())].map(describe)

  /** The image depends only on the Dockerfile and on the files that it names. */
  async function build(request: IncomingMessage, response: ServerResponse, query: URLSearchParams) {
    const files = readTar(gunzipSync(await buffer(request)))
    engine.builds.push({ files, query })
    const send = (message: object) => response.write(`${JSON.stringify(message)}\n`)
    try {
      const dockerfile = files.get(query.get('dockerfile') ?? '')
      if (dockerfile === undefined) throw new Error('failed to read dockerfile')
      for (const stream of dockerfile.split('\n')) send({ stream })
      await engine.duringBuild()
      const copied = [...files].filter(([path]) => dockerfile.includes(`COPY ${path} `))
      const ID = `sha256:${createHash('sha256')
        .update(JSON.stringify([dockerfile, copied]))
        .digest('hex')}`
      if (!response.destroyed) idsByTag.set(query.get('t') ?? '', ID)
      send({ aux: { ID } })
    } catch (error) {
      send({ errorDetail: { message: String(error) } })
    }
    response.end()
  }

  function handleImage(
    method: string,
    path: string,
    query: URLSearchParams,
  ): [status: number, body: unknown] {
    if (path === 'json') {
      const { reference } = filtersSchema.parse(JSON.parse(query.get('filters') ?? '{}'))
      const matches = (tag: string) =>
        reference.some((each) => new RegExp(`^${each.replaceAll('*', '.*')}$`).test(repositoryOf(tag)))
      return [200, listImages().filter(({ RepoTags }) => RepoTags.some(matches))]
    }
    const name = path.replace(/\/(json|tag)$/, '')
    const image = listImages().find(({ Id, RepoTags, RepoDigests }) =>
      [Id, ...RepoTags, ...RepoDigests].includes(name),
    )
    if (image === undefined) return [404, { message: `No such image: ${name}` }]
    if (method === 'GET') return [200, image]
    if (method === 'POST') idsByTag.set(query.get('repo') ?? '', image.Id)
    else for (const tag of idsByTag.has(name) ? [name] : image.RepoTags) idsByTag.delete(tag)
    return [method === 'POST' ? 201 : 200, []]
  }

  const server = createServer((request, response) => {
    const { method = 'GET', url = '/' } = request
    const { pathname, searchParams } = new URL(url, 'http://engine')
    const path = decodeURIComponent(pathname).replace(/^\/v[\d.]+/, '')
    if (path === '/build') void build(request, response, searchParams)
    else if (path.startsWith('/images/')) {
      const [status, body] = handleImage(method, path.slice('/images/'.length), searchParams)
      response.writeHead(status, { 'Content-Type': 'application/json' }).end(JSON.stringify(body))
    } else forwardToDemo(request, response)
  })
  function forwardToDemo(request: IncomingMessage, response: ServerResponse): void {
    const { method, url, headers } = request
    const upstream = forward({ socketPath: demo.socketPath, method, path: url, headers }, (answer) => {
      response.writeHead(answer.statusCode ?? 500, answer.headers).flushHeaders()
      answer.on('error', () => response.destroy()).pipe(response)
    })
    request.pipe(upstream.on('error', () => response.destroy()))
    response.on('close', () => upstream.destroy())
  }
  // Without a BuildKit session, a build has no secrets.
  server.on('upgrade', (_, socket) =>
    socket.resume().end('HTTP/1.1 404 Not Found\r\nConnection: close\r\nContent-Length: 0\r\n\r\n'),
  )
  server.keepAliveTimeout = 0
  await once(server.listen(engine.socketPath), 'listening')
  onTestFinished(async () => {
    server.close().closeAllConnections()
    await demo.close()
  })
  return engine
}

function readTar(archive: Buffer): Map<string, string> {
  const files = new Map<string, string>()
  for (let at = 0; archive[at];) {
    const read = (start: number, length: number) => archive.toString('utf8', at + start, at + start + length)
    const size = Number.parseInt(read(124, 12), 8)
    if (read(156, 1) === '0') files.set(read(0, 100).replaceAll('\0', ''), read(512, size))
    at += 512 * (1 + Math.ceil(size / 512))
  }
  return files
}
