// A node whose Docker Engine runs in this process, with its disk in a temporary folder. The scripts of a restore run
// in a real `sh`. Other containers run nothing, and the test supplies the result of each `docker exec`.
import { spawnSync } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, posix, relative } from 'node:path'
import { Duplex, Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { extract, pack } from 'tar-stream'
import { onTestFinished } from 'vitest'
import { z } from 'zod'
import { DockerApiError } from '../../demo/dockerApiError.ts'
import { readFilters } from '../../demo/http/filters.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { Host } from '#core/hosts/host.ts'
import { hostScripts } from '../../main/features/storage/replaceData/replaceHostPath.ts'
import { AppError } from '#shared/errors.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { engineAt } from '../engine/fakeEngine.ts'

const strings = z.record(z.string(), z.string()).default({})
const words = z.array(z.string()).default([])
const mount = z.looseObject({
  Type: z.string(),
  Source: z.string().default(''),
  Target: z.string(),
  ReadOnly: z.boolean().default(false),
})
const containerConfig = z.looseObject({
  Image: z.string().default('web:1'),
  User: z.string().optional(),
  Entrypoint: words,
  Cmd: words,
  Env: words,
  Labels: strings,
  HostConfig: z.looseObject({ Mounts: z.array(mount).default([]) }).prefault({}),
})
const volumeConfig = z.object({ Driver: z.string().default('local'), DriverOpts: strings, Labels: strings })
const dialOptions = z.looseObject({ _query: z.looseObject({}).optional(), _body: z.unknown().optional() })

type DialOptions = Parameters<Engine['docker']['modem']['dial']>[0]

export interface FakeContainer {
  readonly name: string
  readonly config: z.infer<typeof containerConfig>
  state: string
  exit?: { readonly code: number; readonly log: string }
}

export interface NodeRequest {
  /** For example, `POST /containers/web/pause`. */
  readonly line: string
  readonly query: Readonly<Record<string, unknown>>
  readonly body: unknown
}

export interface Exec {
  readonly container: FakeContainer
  /** The last word of the command. For restic, the script that it gets on stdin. */
  readonly script: string
  readonly stdin: string
  readonly user?: string | undefined
}

export interface ExecOutput {
  /** The default is 0. Null means that the connection was lost. */
  readonly code?: number | null
  readonly stdout?: string | Buffer
  readonly stderr?: string
}

/** Files by path. */
export type Files = Readonly<Record<string, string>>

export class FakeNode {
  readonly root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'swarmdeck-node-')))
  readonly engine = engineAt(join(this.root, 'unused.sock'))
  readonly host: Host = {
    address: 'root@fake',
    engine: async () => {
      if (this.isReachable) return this.engine
      throw new AppError('link.lost', 'The connection was lost.')
    },
    shell: () => Promise.reject(new AppError('host.noShell', 'This node has no shell.')),
    close: async () => {},
  }
  readonly volumes = new Map<string, z.infer<typeof volumeConfig>>()
  /** By name, which is also the ID. */
  readonly containers = new Map<string, FakeContainer>()
  /** Also has the containers that were removed. */
  readonly created: FakeContainer[] = []
  isReachable = true
  dockerRoot = '/var/lib/docker'
  /** Sees each request first. It can return a response, or throw a `DockerApiError`. */
  intercept: (request: NodeRequest) => unknown = () => undefined
  /** Returns the script to run instead. */
  onScript: (script: string) => string = (script) => script
  /** If set, scripts run as the returned `UID:GID`, as a file server would map them. This needs root. */
  mapUser: ((user: string, container: FakeContainer) => string) | null = null
  shell: readonly [string, ...string[]] = ['sh']
  onExec: (exec: Exec) => ExecOutput = () => ({})
  readonly #execs: Array<{
    container: FakeContainer
    command: string[]
    user?: string | undefined
    code?: number | null
  }> = []
  readonly #fallback: (request: NodeRequest) => unknown

  /** @param fallback responds to the requests for swarm objects */
  constructor(fallback: (request: NodeRequest) => unknown = () => undefined) {
    this.#fallback = fallback
    onTestFinished(() => fs.rmSync(this.root, { recursive: true }))
    this.engine.docker.modem.dial = (options, respond) =>
      void this.#dial(options).then(
        (response) => respond?.(null, response),
        (error: Error) => respond?.(toModemError(error), null),
      )
  }

  /** Returns where a volume or host path is on this computer. An NFS share is in the node's folder `/nas`. */
  pathOf(source: string): string {
    const device = this.volumes.get(source)?.DriverOpts['device']?.replace(/^:/, '/nas')
    const path = source.startsWith('/') ? source : (device ?? `${this.dockerRoot}/volumes/${source}/_data`)
    return join(this.root, posix.normalize(path))
  }

  write(source: string, files: Files): void {
    for (const [name, text] of Object.entries(files)) writeFile(join(this.pathOf(source), name), text)
  }

  read(source: string): Files {
    const folder = this.pathOf(source)
    const paths = fs
      .readdirSync(folder, { recursive: true, withFileTypes: true })
      .flatMap((entry) => (entry.isFile() ? join(entry.parentPath, entry.name) : []))
    return Object.fromEntries(paths.map((path) => [relative(folder, path), fs.readFileSync(path, 'utf8')]))
  }

  addVolume(name: string, config: z.input<typeof volumeConfig> = {}, files: Files = {}): void {
    if (!this.volumes.has(name)) this.volumes.set(name, volumeConfig.parse(config))
    fs.mkdirSync(this.pathOf(name), { recursive: true })
    this.write(name, files)
  }

  /** Like Docker, creates the volumes that do not exist. */
  addContainer(name: string, config: unknown, state = 'running'): FakeContainer {
    const container = { name, config: containerConfig.parse(config), state }
    for (const { Type, Source } of container.config.HostConfig.Mounts)
      if (Type === 'volume' && Source !== '' && !this.volumes.has(Source)) this.addVolume(Source)
    this.containers.set(name, container)
    return container
  }

  async #dial({ method = '', path, options, file, isStream }: DialOptions): Promise<object> {
    const { _query, _body, ...rest } = dialOptions.parse(options ?? {})
    const body = file instanceof Readable ? await buffer(file) : _body
    const line = `${method} ${decodeURIComponent(path.replace(/\?$/, ''))}`
    const request = { line, query: _query ?? rest, body }
    const response = this.intercept(request) ?? (await this.#route(request)) ?? this.#fallback(request)
    if (response === undefined || response === null) throw new DockerApiError(404, `not found: ${line}`)
    return isStream === true && Array.isArray(response)
      ? Readable.from([Buffer.from(JSON.stringify(response))])
      : response
  }

  async #route(request: NodeRequest): Promise<unknown> {
    const { line, query, body } = request
    const [, kind, id = ''] = line.split('/')
    const filters = () => readFilters(toJson(query['filters']), ['label', 'volume'])
    if (line === 'GET /info') return { DockerRootDir: this.dockerRoot }
    if (kind === 'images') return line === 'GET /images/json' ? [{ Id: 'sha256:1' }] : {}
    if (line === 'GET /volumes') {
      const all = [...this.volumes.keys()].flatMap((name) => this.#inspectVolume(name) ?? [])
      return { Volumes: all.filter(({ Labels }) => filters().labels('label', Labels)) }
    }
    if (line === 'POST /volumes/create') {
      this.addVolume(z.object({ Name: z.string() }).parse(body).Name, volumeConfig.parse(body))
      return {}
    }
    if (kind === 'volumes') return line.startsWith('GET') ? this.#inspectVolume(id) : this.#removeVolume(id)
    if (line === 'GET /containers/json')
      return [...this.containers.values()]
        .filter(({ state }) => query['all'] === true || ['running', 'paused'].includes(state))
        .filter(({ config }) => filters().labels('label', config.Labels))
        .filter((each) => filters().some('volume', (name) => mounts(each, name)))
        .map((each) => ({ ...summarize(each), State: each.state }))
    if (line === 'POST /containers/create') return this.#createContainer(request)
    if (kind === 'exec') return this.#routeExec(Number(id), request)
    const container = kind === 'containers' ? this.containers.get(id) : undefined
    return container && this.#routeContainer(container, request)
  }

  #inspectVolume(Name: string) {
    const volume = this.volumes.get(Name)
    const Mountpoint = `${this.dockerRoot}/volumes/${Name}/_data`
    return volume && { Name, Mountpoint, Options: volume.DriverOpts, ...volume }
  }

  #removeVolume(name: string): object | undefined {
    if ([...this.containers.values()].some((each) => mounts(each, name)))
      throw new DockerApiError(409, 'volume is in use')
    if (!this.volumes.delete(name)) return undefined
    fs.rmSync(dirname(this.pathOf(name)), { recursive: true, force: true })
    return {}
  }

  #createContainer({ query, body }: NodeRequest): object {
    for (const { Type, Source } of containerConfig.parse(body).HostConfig.Mounts)
      if (Type === 'bind' && !fs.existsSync(this.pathOf(Source)))
        throw new DockerApiError(400, `bind source path does not exist: ${Source}`)
    const Id = z.string().default(`helper-${this.created.length}`).parse(query['name'])
    this.created.push(this.addContainer(Id, body, 'created'))
    return { Id }
  }

  async #routeContainer(container: FakeContainer, { line, query, body }: NodeRequest): Promise<unknown> {
    const { name, config, state, exit } = container
    const setState = (next: string): object => Object.assign(container, { state: next })
    const path = z.string().default('').parse(query['path'])
    switch (line.replace(`/containers/${name}`, '')) {
      case 'GET /json':
        return {
          ...summarize(container),
          Config: config,
          State: { Status: state, Running: state === 'running', ExitCode: exit?.code ?? 0 },
        }
      case 'DELETE ':
        return this.containers.delete(name) && {}
      case 'POST /start':
        return setState(
          this.#runScript(container, [...config.Entrypoint, ...config.Cmd]) ? 'exited' : 'running',
        )
      case 'POST /stop':
        return setState('exited')
      case 'POST /pause':
        return setState('paused')
      case 'POST /unpause':
        if (state !== 'paused') throw new DockerApiError(409, `Container ${name} is not paused`)
        return setState('running')
      case 'GET /logs':
        return Buffer.from(exit?.log ?? '')
      case 'POST /exec':
        if (state !== 'running') throw new DockerApiError(409, `Container ${name} is not running`)
        return {
          Id: String(
            this.#execs.push({
              container,
              command: containerConfig.parse(body).Cmd,
              user: containerConfig.parse(body).User,
            }) - 1,
          ),
        }
      case 'HEAD /archive':
        return this.#stat(container, path)
      case 'GET /archive':
        return Readable.from([await toTar(this.#readMounted(container, path), posix.basename(path))])
      case 'PUT /archive':
        for (const [file, text] of Object.entries(await fromTar(z.instanceof(Buffer).parse(body))))
          writeFile(this.#resolve(container, posix.join(path, file)), text)
        return {}
      default:
        return undefined
    }
  }

  /** Returns where a path in a container is on this computer. The result is always inside `root`. */
  #resolve({ name, config }: FakeContainer, requested: string): string {
    const path = posix.normalize(requested)
    const [found] = config.HostConfig.Mounts.filter(({ Target }) => isInFolder(path, Target)).sort(
      (a, b) => b.Target.length - a.Target.length,
    )
    return found === undefined || found.Source === ''
      ? join(this.root, 'containers', name, path)
      : join(this.pathOf(found.Source), path.slice(found.Target.length))
  }

  #readMounted(container: FakeContainer, path: string): Files {
    const files = Object.entries(this.read(`/${relative(this.root, this.#resolve(container, path))}`))
    return Object.fromEntries(
      files.filter(([name]) => fs.existsSync(this.#resolve(container, `${path}/${name}`))),
    )
  }

  #stat(container: FakeContainer, path: string): object | undefined {
    const found = fs.statSync(this.#resolve(container, path), { throwIfNoEntry: false })
    if (found === undefined && path !== '/bin/sh') return undefined
    const stat = { name: posix.basename(path), size: found?.size ?? 1, mode: 0o644, linkTarget: '' }
    return { headers: { 'x-docker-container-path-stat': btoa(JSON.stringify(stat)) } }
  }

  #runScript(container: FakeContainer, command: readonly string[], input?: Buffer): boolean {
    const [, , script = '', name, ...args] = command
    if (name !== 'restore' && name !== 'copy') return false
    // The second argument of `resolve` is relative to the first.
    const mapped = args.map((arg, index) =>
      arg.startsWith('/') && !(script === hostScripts.resolve && index === 1)
        ? this.#resolve(container, arg)
        : arg,
    )
    const text = this.onScript(script).replace(' /staging ', ` ${this.#resolve(container, '/staging')} `)
    const { User = '0', Env } = container.config
    const [uid, gid] = this.mapUser?.(User, container).split(':').map(Number) ?? []
    const fakeId = uid === undefined ? '' : `id() { echo ${Number.parseInt(User, 10)}; }\n`
    const words = [...Env, ...this.shell, '-c', fakeId + text, name, ...mapped]
    const { status, stdout, stderr } = spawnSync('env', words, { cwd: this.root, uid, gid, input })
    container.exit = { code: status ?? 137, log: `${String(stdout)}${String(stderr)}` }
    return true
  }

  #routeExec(id: number, { line, query }: NodeRequest): object | undefined {
    const exec = this.#execs[id]
    if (exec === undefined || line.startsWith('GET')) return exec && { ExitCode: exec.code }
    const chunks: Buffer[] = []
    const stream = new Duplex({
      read: () => {},
      write: (chunk: Buffer, _, done) => done(void chunks.push(chunk)),
      final: (done) => {
        const { container, command } = exec
        const input = String(Buffer.concat(chunks))
        const last = exec.command.at(-1) ?? ''
        const script = last.startsWith('read -r script')
          ? String(Buffer.from(input.split('\n')[0] ?? '', 'base64'))
          : last
        const output: ExecOutput = this.#runScript(container, command, Buffer.concat(chunks))
          ? { code: container.exit?.code ?? null, stderr: container.exit?.log ?? '' }
          : this.onExec({ ...exec, script, stdin: input })
        const { code = 0, stdout = '', stderr = '' } = output
        exec.code = code
        stream.push(Buffer.concat([toFrame(1, stdout), toFrame(2, stderr)]))
        stream.push(null)
        done()
      },
    })
    return query['stdin'] === true ? stream : stream.end()
  }
}

const toJson = (value: unknown): string => (typeof value === 'string' ? value : JSON.stringify(value ?? {}))

const mounts = ({ config }: FakeContainer, volume: string): boolean =>
  config.HostConfig.Mounts.some(({ Source }) => Source === volume)

const summarize = ({ name, config }: FakeContainer) => ({
  Id: name,
  Names: [`/${name}`],
  Image: config.Image,
  Created: Date.now() / 1000,
  Labels: config.Labels,
  Mounts: config.HostConfig.Mounts.map(({ Type, Source, Target, ReadOnly }) => ({
    Type,
    ...(Type === 'bind' ? { Source } : { Name: Source }),
    Destination: Target,
    RW: !ReadOnly,
  })),
})

const toModemError = (error: Error): Error =>
  error instanceof DockerApiError
    ? Object.assign(new Error(`(HTTP code ${error.status}) unexpected - ${error.message} `), {
        statusCode: error.status,
        json: { message: error.message },
      })
    : error

function toFrame(stream: number, content: string | Buffer): Buffer {
  const header = Buffer.from([stream, 0, 0, 0, 0, 0, 0, 0])
  header.writeUInt32BE(Buffer.byteLength(content), 4)
  return Buffer.concat([header, Buffer.from(content)])
}

/** A path that ends in a slash creates a folder. */
function writeFile(path: string, text: string): void {
  fs.mkdirSync(path.endsWith('/') ? path : dirname(path), { recursive: true })
  if (!path.endsWith('/')) fs.writeFileSync(path, text)
}

/** Builds the archive of a volume. A path that ends in a slash is a folder. */
export function toTar(files: Files, root = 'volume'): Promise<Buffer> {
  const tar = pack()
  for (const [name, text] of Object.entries({ '': '', ...files }))
    tar.entry({ name: `${root}/${name}`, type: /(?:^|\/)$/.test(name) ? 'directory' : 'file' }, text)
  tar.finalize()
  return buffer(tar)
}

export async function fromTar(archive: Buffer): Promise<Files> {
  const files: Record<string, string> = {}
  const tar = extract()
  tar.end(archive)
  for await (const entry of tar) files[entry.header.name] = String(await buffer(entry))
  return files
}
