// Container routes for processes, files and lifecycle.
import type { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { extract, pack, type Pack } from 'tar-stream'
import { filesOf, type DemoFiles } from '../containerFiles.ts'
import type { DemoTask } from '../swarmObjectSchemas.ts'
import { DockerApiError } from '../dockerApiError.ts'
import type { Cluster } from '../swarm/cluster.ts'
import { failTask } from '../swarm/taskLifecycle.ts'
import { containerLoad } from '../swarm/resourceUsage.ts'
import type { RouteResponse, RouteContext, Route } from './router.ts'
import {
  isHelperContainer,
  createHelperContainer,
  createHelperArchive,
  helperContainerBodySchema,
  statHelperPath,
  receiveHelperArchive,
  setHelperContainerState,
} from './helperContainers.ts'
import { listLocalTasks, createLabeledVolumes, volumeMountsOf } from './volumeRoutes.ts'

export const containerRoutes: readonly Route[] = [
  { method: 'GET', path: '/containers/*/top', handle: top },
  { method: 'GET', path: '/containers/*/changes', handle: listChanges },
  { method: 'GET', path: '/containers/*/archive', handle: sendArchive },
  { method: 'PUT', path: '/containers/*/archive', handle: receiveArchive },
  {
    method: 'POST',
    path: '/containers/create',
    handle: async ({ simulation, body, localNode, query }) => {
      const container = await body(helperContainerBodySchema)
      createLabeledVolumes(simulation.cluster, localNode, container.HostConfig?.Mounts)
      return {
        status: 201,
        json: { Id: createHelperContainer(container, localNode, query.get('name')), Warnings: [] },
      }
    },
  },
  {
    method: 'POST',
    path: '/containers/*/start',
    handle: ({ params: [id = ''] }) => {
      if (setHelperContainerState(id, 'start')) return { status: 204 }
      throw new DockerApiError(404, `No such container: ${id}`)
    },
  },
  {
    method: 'POST',
    path: '/containers/*/stop',
    handle: (call) =>
      setHelperContainerState(call.params[0] ?? '', 'stop') ? { status: 204 } : exitContainer(call, 143),
  },
  { method: 'POST', path: '/containers/*/pause', handle: (call) => setPaused(call, true) },
  { method: 'POST', path: '/containers/*/unpause', handle: (call) => setPaused(call, false) },
  { method: 'POST', path: '/containers/*/kill', handle: (call) => exitContainer(call, 137) },
]

function findLocalTask({ simulation: { cluster }, localNode, params }: RouteContext): DemoTask {
  const [id = ''] = params
  const task = listLocalTasks(cluster, localNode).find(({ containerId }) => containerId?.startsWith(id))
  if (task === undefined) throw new DockerApiError(404, `No such container: ${id}`)
  return task
}

function runningTask(call: RouteContext): DemoTask {
  const task = findLocalTask(call)
  if (task.state !== 'running')
    throw new DockerApiError(409, `container ${call.params[0] ?? ''} is not running`)
  return task
}

const getContainerFiles = (call: RouteContext): DemoFiles => {
  const task = findLocalTask(call)
  const { cluster } = call.simulation
  return filesOf(task, cluster.services.get(task.serviceId)?.Spec.Name ?? task.serviceId)
}

/** Like Docker, it omits the files in volumes. */
function listChanges(call: RouteContext): RouteResponse {
  const volumes = volumeMountsOf(findLocalTask(call))
  const paths = [...getContainerFiles(call).written].filter(
    (path) => !volumes.some(({ Target }) => path.startsWith(`${Target}/`)),
  )
  return { json: paths.map((Path) => ({ Path, Kind: 1 })) }
}

/** Go's `fs.ModeDir` bit. */
const GO_MODE_DIR = 2 ** 31

async function sendArchive(call: RouteContext): Promise<'streamed'> {
  const { request, response, query } = call
  const [id = ''] = call.params
  if (isHelperContainer(id) && request.method === 'HEAD') {
    const stat = Buffer.from(JSON.stringify(statHelperPath(query.get('path') ?? '/')))
    response.writeHead(200, { 'X-Docker-Container-Path-Stat': stat.toString('base64') }).end()
    return 'streamed'
  }
  if (isHelperContainer(id)) {
    response.writeHead(200, { 'Content-Type': 'application/x-tar' })
    for await (const chunk of createHelperArchive(id, new Date(call.simulation.cluster.clock.now())))
      response.write(chunk)
    response.end()
    return 'streamed'
  }
  const files = getContainerFiles(call)
  const path = files.resolve(query.get('path') ?? '/')
  const file = files.get(path)
  if (file === undefined)
    throw new DockerApiError(404, `Could not find the file ${path} in container ${call.params[0] ?? ''}`)
  const name = path.slice(path.lastIndexOf('/') + 1) || '/'
  const stat = {
    name,
    size: file.content.length,
    mode: file.mode + (file.kind === 'folder' ? GO_MODE_DIR : 0),
    mtime: new Date(file.modifiedMs).toISOString(),
    linkTarget: '',
  }
  response.writeHead(200, {
    'Content-Type': 'application/x-tar',
    'X-Docker-Container-Path-Stat': Buffer.from(JSON.stringify(stat)).toString('base64'),
  })
  if (request.method === 'HEAD') {
    response.end()
    return 'streamed'
  }
  for await (const chunk of packFiles(files, path)) response.write(chunk)
  response.end()
  return 'streamed'
}

export function packFiles(files: DemoFiles, path: string): Pack {
  const archive = pack()
  const base = path === '/' ? '' : path.slice(0, path.lastIndexOf('/') + 1)
  for (const each of [path, ...files.listRecursive(path)]) {
    const file = files.get(each)
    if (file === undefined) continue
    const { kind, mode, uid, gid, modifiedMs, content, target } = file
    const header = { name: each.slice(base.length) || '/', mode, uid, gid, mtime: new Date(modifiedMs) }
    if (kind === 'folder') archive.entry({ ...header, type: 'directory' })
    else if (kind === 'link') archive.entry({ ...header, type: 'symlink', linkname: target })
    else archive.entry(header, content)
  }
  archive.finalize()
  return archive
}

async function receiveArchive(call: RouteContext): Promise<RouteResponse> {
  if (isHelperContainer(call.params[0] ?? '')) {
    await receiveHelperArchive(call.request)
    return {}
  }
  const files = getContainerFiles(call)
  const folder = files.resolve(call.query.get('path') ?? '/')
  if (files.list(folder) === null) throw new DockerApiError(404, `Could not find the file ${folder}`)
  await extractFiles(files, folder, call.request)
  return {}
}

export async function extractFiles(files: DemoFiles, folder: string, archive: Readable): Promise<void> {
  const tar = extract()
  archive.on('error', () => tar.destroy())
  archive.pipe(tar)
  for await (const entry of tar) {
    const { name, mode, uid, gid, mtime, type } = entry.header
    const common = { uid, gid, modifiedMs: mtime.getTime(), target: '' }
    const path = files.resolve(`${folder}/${name}`)
    for (
      let exitContainer = path.indexOf('/', 1);
      exitContainer !== -1;
      exitContainer = path.indexOf('/', exitContainer + 1)
    ) {
      const parent = path.slice(0, exitContainer)
      if (files.get(parent) === undefined)
        files.put(parent, { ...common, kind: 'folder', mode: 0o755, content: Buffer.alloc(0) })
    }
    files.put(path, {
      ...common,
      kind: type === 'directory' ? 'folder' : 'file',
      mode,
      content: await buffer(entry),
    })
  }
}

function setPaused(call: RouteContext, isPaused: boolean): RouteResponse {
  const id = runningTask(call).containerId ?? ''
  const { pausedContainerIds } = call.simulation.cluster
  if (isPaused) pausedContainerIds.add(id)
  else pausedContainerIds.delete(id)
  return { status: 204 }
}

function exitContainer(call: RouteContext, code: number): RouteResponse {
  failTask(call.simulation.cluster, runningTask(call), code, `task: non-zero exit (${code})`)
  return { status: 204 }
}

/** Implements `docker top`. Ignores `ps_args` and always returns the columns that Swarmdeck requests. */
function top(call: RouteContext): RouteResponse {
  const { cluster } = call.simulation
  const task = runningTask(call)
  const { cpuSeconds, memoryUsed } = containerLoad(cluster, task)
  const seconds = Math.round((cluster.clock.now() - (task.startedMs ?? task.createdMs)) / 1000)
  return {
    json: {
      Titles: ['PID', 'UID', 'RSS', 'ELAPSED', 'TIME', 'COMMAND'],
      Processes: programsOf(cluster, task).map(([command, uid, share], index) => [
        String(task.pid + index * 7),
        String(uid),
        String(Math.round((memoryUsed * share) / 1024)),
        String(Math.max(0, seconds - index)),
        formatCpuTime(cpuSeconds * share),
        command,
      ]),
    },
  }
}

type Program = readonly [command: string, uid: number, share: number]

/** An image that is not listed here shows a single generic server process. */
const PROGRAMS_BY_IMAGE: ReadonlyArray<readonly [image: RegExp, programs: readonly Program[]]> = [
  [
    /postgres/,
    [
      ['postgres', 70, 0.3],
      ['postgres: checkpointer', 70, 0.06],
      ['postgres: background writer', 70, 0.04],
      ['postgres: walwriter', 70, 0.05],
      ['postgres: autovacuum launcher', 70, 0.02],
      ['postgres: auth auth 10.0.3.9(41822) idle', 70, 0.24],
      ['postgres: auth auth 10.0.3.9(41830) SELECT', 70, 0.29],
    ],
  ],
  [/redis/, [['redis-server *:6379', 999, 1]]],
  [/traefik/, [['traefik traefik --providers.swarm=true --entrypoints.web.address=:80', 0, 1]]],
  [/prometheus/, [['/bin/prometheus --config.file=/etc/prometheus/prometheus.yml', 65_534, 1]]],
  [
    /shop\/(?:web|api)/,
    [
      ['node --max-old-space-size=700 dist/server.js', 1000, 0.95],
      ['node dist/healthcheck.js', 1000, 0.05],
    ],
  ],
]

function programsOf(cluster: Cluster, task: DemoTask): readonly Program[] {
  const image = task.spec.ContainerSpec?.Image ?? ''
  const name = cluster.services.get(task.serviceId)?.Spec.Name?.split('_').at(-1) ?? 'server'
  return PROGRAMS_BY_IMAGE.find(([pattern]) => pattern.test(image))?.[1] ?? [[`/app/${name}`, 1000, 1]]
}

/** The time format of `ps`: `[DD-]hh:mm:ss`. */
function formatCpuTime(seconds: number): string {
  const whole = Math.floor(seconds)
  const params = [Math.floor(whole / 3600) % 24, Math.floor(whole / 60) % 60, whole % 60]
  const days = Math.floor(whole / 86_400)
  return `${days === 0 ? '' : `${days}-`}${params.map((part) => String(part).padStart(2, '0')).join(':')}`
}
