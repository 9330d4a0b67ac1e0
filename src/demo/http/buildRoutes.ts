// Simulates builds without running any instruction. All nodes share one store of built images, which behaves like
// containerd's: the ID is the digest, and an image disappears with its last tag.
import { createHash } from 'node:crypto'
import { posix } from 'node:path'
import type { Readable } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { extract } from 'tar-stream'
import { SIMULATED_BUILD } from '#shared/swarm/demoNode.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { DockerApiError } from '../dockerApiError.ts'
import { digestOf } from '../random.ts'
import type { Cluster } from '../swarm/cluster.ts'
import type { Route, RouteContext } from './router.ts'

export interface DemoBuild {
  /** The checksums of the context's files by path. */
  readonly files: ReadonlyMap<string, string>
  readonly query: URLSearchParams
}

const BUILD_MS = 2500

export const buildRoutes: readonly Route[] = [
  { method: 'POST', path: '/build', handle: build },
  { method: 'GET', path: '/images/**/json', handle: (call) => ({ json: requireImage(call) }) },
  {
    method: 'POST',
    path: '/images/**/tag',
    handle: (call) => {
      const tag = [call.query.get('repo'), call.query.get('tag')].filter(Boolean).join(':')
      call.simulation.cluster.builtImages.set(tag, requireImage(call).Id)
      return { status: 201 }
    },
  },
  {
    method: 'POST',
    path: '/images/**/push',
    handle: ({ params, query }) => ({
      json: { aux: { Digest: digestOf(`${params[0]}:${query.get('tag')}`) } },
    }),
  },
]

export const listBuiltImages = ({ builtImages, swarm }: Cluster) =>
  [...Map.groupBy(builtImages.keys(), (tag) => builtImages.get(tag) ?? '')].map(([Id, RepoTags]) => ({
    Id,
    RepoTags,
    RepoDigests: [...new Set(RepoTags.map((tag) => `${tag.replace(/:[^/:]*$/, '')}@${Id}`))],
    Created: Math.floor(Date.parse(swarm.createdAt) / 1000) + 40 * 86_400,
    Size: 64_000_000,
    SharedSize: 0,
  }))

export const findBuiltImage = (cluster: Cluster, name: string) =>
  listBuiltImages(cluster).find(({ Id, RepoTags, RepoDigests }) =>
    [Id, ...RepoTags, ...RepoDigests].includes(name),
  )

function requireImage({ simulation, params: [name = ''] }: RouteContext) {
  const image = findBuiltImage(simulation.cluster, name)
  if (image === undefined) throw new DockerApiError(404, `No such image: ${name}`)
  return image
}

async function build({ simulation: { cluster, onBuild }, request, response, query }: RouteContext) {
  const { files, dockerfile } = await readContext(request, query.get('dockerfile') ?? 'Dockerfile')
  const send = (message: object) => response.write(`${JSON.stringify(message)}\n`)
  try {
    if (dockerfile === '') throw new Error('failed to read dockerfile')
    for (const stream of [SIMULATED_BUILD, ...dockerfile.split('\n')]) send({ stream })
    await (onBuild?.({ files, query }) ?? new Promise<void>((done) => cluster.clock.after(BUILD_MS, done)))
    // As with Docker, the image depends only on the Dockerfile, its arguments and the files that it copies.
    const sources = [...dockerfile.matchAll(/^\s*(?:COPY|ADD)\s(.*)\s\S+\s*$/gim)].flatMap(([, list = '']) =>
      list
        .split(/[\s",[\]]+/)
        .flatMap((each) => (each === '' ? [] : posix.join('/', each).replace(/\*.*/, ''))),
    )
    const copied = [...files].filter(([path]) => sources.some((each) => `/${path}`.startsWith(each)))
    const ID = digestOf(JSON.stringify([dockerfile, query.get('target'), query.get('buildargs'), copied]))
    if (!response.destroyed) cluster.builtImages.set(query.get('t') ?? '', ID)
    send({ aux: { ID } })
  } catch (error) {
    send({ errorDetail: { message: errorMessage(error) } })
  }
  response.end()
  return 'streamed' as const
}

/** Keeps only checksums, because a user's folder can be large. */
async function readContext(archive: Readable, dockerfilePath: string) {
  const files = new Map<string, string>()
  let dockerfile = ''
  const tar = extract()
  const gunzip = createGunzip()
  for (const each of [archive, gunzip]) each.on('error', () => tar.destroy())
  archive.pipe(gunzip).pipe(tar)
  for await (const entry of tar) {
    const hash = createHash('sha256')
    for await (const chunk of entry) {
      if (!Buffer.isBuffer(chunk)) continue
      hash.update(chunk)
      if (entry.header.name === dockerfilePath) dockerfile += String(chunk)
    }
    if (entry.header.type === 'file') files.set(entry.header.name, hash.digest('hex'))
  }
  return { files, dockerfile }
}
