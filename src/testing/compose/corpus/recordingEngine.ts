// A fake Docker daemon that accepts stack deploys. It stores created objects and records every write request.
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'

/** `path` does not include the API version prefix. */
export interface RecordedRequest {
  readonly method: string
  readonly path: string
  readonly query: Readonly<Record<string, string>>
  readonly body: unknown
  /** The X-Registry-Auth header, if sent. */
  readonly auth?: string
}

export interface RecordingEngine {
  /** The value for `docker -H`. */
  readonly host: string
  readonly requests: readonly RecordedRequest[]
  /** The images whose digests the client has requested. */
  readonly lookups: readonly string[]
  list(kind: Kind): readonly unknown[]
  /** Simulates a manual restart by changing the service's ForceUpdate counter. */
  restart(service: string): void
  /** Clears the recorded requests and lookups but keeps the objects. */
  clearRecording(): void
  close(): Promise<void>
}

type Json = Record<string, unknown>
interface StoredObject {
  readonly ID: string
  readonly kind: Kind
  version: number
  spec: Json
  previous?: Json
}
type Kind = 'networks' | 'secrets' | 'configs' | 'services'
const kinds: readonly Kind[] = ['networks', 'secrets', 'configs', 'services']

export interface RecordingOptions {
  /** The highest supported API version, such as `1.41`. */
  readonly apiVersion: string
  /** Names of objects that exist before the deploy. */
  readonly existing?: Readonly<Partial<Record<Kind, readonly string[]>>>
  /** Maps image references, as the CLI sends them, to digests. Lookups of other images fail. */
  readonly digests?: Readonly<Record<string, string>>
}

/** Listens on a free port of 127.0.0.1 until closed. */
export async function recordingEngine(options: RecordingOptions): Promise<RecordingEngine> {
  const objects: StoredObject[] = []
  let requests: RecordedRequest[] = []
  let lookups: string[] = []
  const store = (kind: Kind, spec: Json): StoredObject => {
    // IDs are derived from names, so that recordings do not depend on creation order.
    const object: StoredObject = { ID: `${kind.slice(0, -1)}-id-of-${nameOf(spec)}`, kind, version: 10, spec }
    objects.push(object)
    return object
  }
  for (const kind of kinds) {
    for (const name of options.existing?.[kind] ?? []) {
      store(kind, {
        Name: name,
        Labels: {},
        ...(kind === 'networks' ? { Scope: 'swarm', Driver: 'overlay' } : {}),
      })
    }
  }

  const server = createServer((request, response) => {
    void handleRequest(request, response)
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const address = server.address()
  const port = typeof address === 'object' && address !== null ? address.port : 0
  return {
    host: `tcp://127.0.0.1:${port}`,
    get requests() {
      return requests
    },
    get lookups() {
      return lookups
    },
    list: (kind) => structuredClone(objects.filter((each) => each.kind === kind).map(toApiObject)),
    restart: (service) => {
      const object = objects.find((each) => each.kind === 'services' && nameOf(each.spec) === service)
      const template = object?.spec['TaskTemplate']
      if (object === undefined || !isJson(template)) return
      object.spec = { ...object.spec, TaskTemplate: { ...template, ForceUpdate: 3 } }
      object.version += 1
    },
    clearRecording: () => {
      requests = []
      lookups = []
    },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve())
        server.closeAllConnections()
      }),
  }

  async function handleRequest(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const url = new URL(request.url ?? '/', 'http://engine')
    const path = url.pathname.replace(/^\/v\d+\.\d+/, '')
    const body = await bodyOf(request)
    const respond = (status: number, value: unknown): void => {
      response.writeHead(status, {
        'content-type': 'application/json',
        'api-version': options.apiVersion,
        ostype: 'linux',
        'docker-experimental': 'false',
        swarm: 'active/manager',
      })
      response.end(typeof value === 'string' ? value : JSON.stringify(value))
    }
    if (request.method !== 'GET' && request.method !== 'HEAD') {
      const auth = request.headers['x-registry-auth']
      requests.push({
        method: request.method ?? '',
        path,
        query: Object.fromEntries(url.searchParams),
        body,
        ...(typeof auth === 'string' ? { auth } : {}),
      })
      return change(path, body, respond)
    }
    return read(path, url, respond)
  }

  function read(path: string, url: URL, respond: (status: number, value: unknown) => void): void {
    if (path === '/_ping') return respond(200, 'OK')
    if (path === '/version') {
      return respond(200, {
        Version: 'recording',
        ApiVersion: options.apiVersion,
        MinAPIVersion: '1.24',
        Os: 'linux',
      })
    }
    if (path === '/info') {
      return respond(200, {
        ID: 'recording',
        Swarm: { LocalNodeState: 'active', ControlAvailable: true, NodeID: 'n1' },
      })
    }
    if (path.startsWith('/distribution/')) {
      const image = decodeURIComponent(path.slice('/distribution/'.length).replace(/\/json$/, ''))
      lookups.push(image)
      const digest = options.digests?.[image]
      if (digest === undefined) return respond(404, { message: `no such image: ${image}` })
      return respond(200, {
        Descriptor: { mediaType: 'application/vnd.oci.image.index.v1+json', digest, size: 1 },
        Platforms: [
          { architecture: 'amd64', os: 'linux' },
          { architecture: 'arm', os: 'linux', variant: 'v7' },
        ],
      })
    }
    const [, first = '', reference] = path.split('/')
    const kind = kinds.find((each) => each === first)
    if (kind === undefined) return respond(404, { message: 'page not found' })
    const all = objects.filter((each) => each.kind === kind)
    if (reference === undefined) return respond(200, all.filter(matching(url)).map(toApiObject))
    const object = all.find(
      (each) => each.ID === reference || nameOf(each.spec) === decodeURIComponent(reference),
    )
    return object === undefined
      ? respond(404, { message: `${kind.slice(0, -1)} ${reference} not found` })
      : respond(200, toApiObject(object))
  }

  function change(path: string, body: unknown, respond: (status: number, value: unknown) => void): void {
    const [, first = '', reference = '', verb] = path.split('/')
    const kind = kinds.find((each) => each === first)
    if (kind === undefined) return respond(404, { message: 'page not found' })
    const spec = isJson(body) ? body : {}
    if (reference === 'create') {
      const object = store(kind, spec)
      return respond(201, kind === 'networks' ? { Id: object.ID } : { ID: object.ID })
    }
    const object = objects.find(
      (each) => each.ID === reference || nameOf(each.spec) === decodeURIComponent(reference),
    )
    if (object === undefined) return respond(404, { message: `${reference} not found` })
    if (verb === 'update') {
      object.previous = object.spec
      object.spec = spec
      object.version += 1
      return respond(200, {})
    }
    objects.splice(objects.indexOf(object), 1)
    return respond(200, {})
  }
}

const nameOf = (spec: Json): string => (typeof spec['Name'] === 'string' ? spec['Name'] : '')
const isJson = (value: unknown): value is Json =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

const toApiObject = (object: StoredObject): Json =>
  object.kind === 'networks'
    ? { ...object.spec, Id: object.ID, Scope: 'swarm' }
    : {
        ID: object.ID,
        Version: { Index: object.version },
        CreatedAt: '2026-01-01T00:00:00Z',
        UpdatedAt: '2026-01-01T00:00:00Z',
        Spec: object.spec,
        ...(object.previous === undefined ? {} : { PreviousSpec: object.previous }),
      }

/** Implements Docker's `name` (as a prefix match) and `label` filters. */
function matching(url: URL): (object: StoredObject) => boolean {
  const filters: unknown = JSON.parse(url.searchParams.get('filters') ?? '{}')
  const filterValues = (key: string): string[] => {
    const value = isJson(filters) ? filters[key] : undefined
    if (Array.isArray(value)) return value.filter((each) => typeof each === 'string')
    return isJson(value) ? Object.keys(value) : []
  }
  const names = filterValues('name')
  const labels = filterValues('label')
  return (object) => {
    const objectLabels = isJson(object.spec['Labels']) ? object.spec['Labels'] : {}
    return (
      (names.length === 0 || names.some((name) => nameOf(object.spec).startsWith(name))) &&
      labels.every((label) => {
        const [key = '', value] = label.split('=')
        return value === undefined ? key in objectLabels : objectLabels[key] === value
      })
    )
  }
}

async function bodyOf(request: IncomingMessage): Promise<unknown> {
  let text = ''
  request.setEncoding('utf8')
  for await (const chunk of request) text += String(chunk)
  if (text === '') return null
  const value: unknown = JSON.parse(text)
  return value
}
