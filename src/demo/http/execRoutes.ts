// Exec routes. Terminals and `service.exec` commands run in a simulated shell. The routes also simulate
// Swarmdeck's helper scripts, which find the foreground program, close a shell or stop a command.
import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { z } from 'zod'
import { SHELL_HANDSHAKE_OSC } from '#shared/text/shellHandshake.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { pathInContainer } from '#shared/model/swarm/secretOrConfig.ts'
import { getPath, listOf, textOf } from '#shared/util/json.ts'
import type { DemoTask } from '../swarmObjectSchemas.ts'
import { hash32 } from '../random.ts'
import { DockerApiError } from '../dockerApiError.ts'
import { DemoShell } from '../shell.ts'
import type { Cluster } from '../swarm/cluster.ts'
import type { RouteContext, Route } from './router.ts'
import {
  databaseOutput,
  getDebuggedContainer,
  getHelperVolume,
  isHelperContainer,
  moveOutput,
  removeHelperContainer,
} from './helperContainers.ts'
import { filesOf, filesOfVolume } from '../containerFiles.ts'
import { isFileScript, runFileScript } from './fileScripts.ts'

interface Exec {
  readonly id: string
  readonly pid: number
  /** Null for a standalone container. */
  readonly task: DemoTask | null
  /** The volume or host path that a helper container mounts. */
  readonly volume: string
  readonly command: readonly string[]
  readonly user: string
  readonly tty: boolean
  /** True in a debug container, which has a shell even if `task` has none. */
  readonly isDebug: boolean
  readonly workdir: string
  /** The value of `SWARMDECK_COMMAND`, which `service.exec` sets so that it can find and stop the command later. */
  readonly mark: string | undefined
  shell: DemoShell | null
  running: boolean
  exitCode: number | null
}

const execs = new WeakMap<Cluster, Map<string, Exec>>()
const execsOf = (cluster: Cluster): Map<string, Exec> => {
  const execsById = execs.get(cluster) ?? new Map<string, Exec>()
  execs.set(cluster, execsById)
  return execsById
}

const execBodySchema = z.looseObject({
  Cmd: z.array(z.string()).min(1),
  Tty: z.boolean().default(false),
  User: z.string().default(''),
  WorkingDir: z.string().default(''),
  Env: z.array(z.string()).default([]),
})

export const execRoutes: readonly Route[] = [
  {
    method: 'POST',
    path: '/containers/*/exec',
    handle: async ({ simulation: { cluster }, params, body }) => {
      const debugged = getDebuggedContainer(params[0] ?? '')
      const reference = debugged ?? params[0] ?? ''
      const task = [...cluster.tasks.values()].find(
        ({ containerId }) => containerId !== null && containerId.startsWith(reference),
      )
      if (task === undefined && !isHelperContainer(reference))
        throw new DockerApiError(404, `No such container: ${reference}`)
      if (task !== undefined && task.state !== 'running')
        throw new DockerApiError(409, `container ${reference} is not running`)
      const { Cmd, Tty, User, WorkingDir, Env } = await body(execBodySchema)
      const all = execsOf(cluster)
      const pid = 100 + all.size
      const id = [1, 2, 3, 4, 5, 6, 7, 8]
        .map((salt) =>
          hash32(`${task?.id ?? reference} ${pid}`, salt)
            .toString(16)
            .padStart(8, '0'),
        )
        .join('')
      const mark = Env.find((each) => each.startsWith('SWARMDECK_COMMAND='))?.split('=')[1]
      const initialState = {
        mark,
        workdir: WorkingDir || '/app',
        shell: null,
        running: false,
        exitCode: null,
      }
      all.set(id, {
        id,
        pid,
        task: task ?? null,
        volume: getHelperVolume(reference),
        command: Cmd,
        user: User || 'root',
        tty: Tty,
        isDebug: debugged !== undefined,
        ...initialState,
      })
      return { status: 201, json: { Id: id } }
    },
  },
  {
    method: 'POST',
    path: '/exec/*/start',
    handle: async (call) => {
      const exec = find(call.simulation.cluster, call.params[0] ?? '')
      if (exec.mark !== undefined && exec.task !== null) return startCommand(call, exec, exec.task)
      if (isFileScript(exec.command)) {
        const frames = await execFileScript(call.simulation.cluster, exec, Buffer.alloc(0))
        call.response.writeHead(200, { 'Content-Type': 'application/vnd.docker.raw-stream' }).end(frames)
        return 'streamed'
      }
      const secret = readSecret(exec)
      const output =
        secret ?? databaseOutput(exec.command.join(' ')) ?? Buffer.from(runHelperScript(call, exec))
      call.response.writeHead(200, { 'Content-Type': 'application/vnd.docker.raw-stream' })
      call.response.end(toFrame(output))
      // Any other command exits with 127 (command not found).
      exec.exitCode = secret !== null || exec.command[0] === 'sh' ? 0 : 127
      return 'streamed'
    },
  },
  { method: 'POST', path: '/exec/*/resize', handle: () => ({ status: 200 }) },
  {
    method: 'GET',
    path: '/exec/*/json',
    handle: ({ simulation, params }) => {
      const { id, running, exitCode, pid, task } = find(simulation.cluster, params[0] ?? '')
      return {
        json: {
          ID: id,
          Running: running,
          ExitCode: exitCode,
          Pid: pid,
          ContainerID: task?.containerId ?? '',
        },
      }
    },
  },
]

async function execFileScript(cluster: Cluster, exec: Exec, input: Buffer): Promise<Buffer> {
  const { task, volume, command } = exec
  if (task !== null && !hasShell(task)) {
    exec.exitCode = 127
    return toFrame(Buffer.from(programNotFound('sh')))
  }
  const files =
    task === null
      ? filesOfVolume(cluster, volume, command[4] ?? '')
      : filesOf(task, cluster.services.get(task.serviceId)?.Spec.Name ?? task.serviceId)
  const { code = 0, stdout = '', stderr = '' } = await runFileScript(files, command, input)
  exec.exitCode = code
  return Buffer.concat([toFrame(Buffer.from(stdout)), toFrame(Buffer.from(stderr), 'stderr')])
}

/** Simulates `cat` on a mounted secret. The output is a placeholder that is derived from the secret's name. */
function readSecret({ task, command: [program, path] }: Exec): Buffer | null {
  if (program !== 'cat' || task === null || !hasShell(task)) return null
  const secret = listOf(task.spec.ContainerSpec?.Secrets).find(
    (each) => pathInContainer('secret', { target: textOf(getPath(each, 'File', 'Name')), mode: 0 }) === path,
  )
  return secret === undefined ? null : Buffer.from(`value of ${textOf(getPath(secret, 'SecretName'))}`)
}

function startCommand(
  { simulation: { cluster }, response }: RouteContext,
  exec: Exec,
  task: DemoTask,
): 'streamed' {
  const { command, user, workdir } = exec
  const print = (text: string): void => void response.write(toFrame(Buffer.from(text)))
  const onEnd = (code: number): void => {
    exec.running = false
    exec.exitCode = code
    response.end()
  }
  response.writeHead(200, { 'Content-Type': 'application/vnd.docker.raw-stream' }).flushHeaders()
  exec.running = true
  if (command[0] === 'sh' && !hasShell(task)) {
    print(programNotFound('sh'))
    onEnd(127)
    return 'streamed'
  }
  const serviceName = cluster.services.get(task.serviceId)?.Spec.Name ?? task.serviceId
  const script = command[0] === 'sh' ? (command.at(-1) ?? '') : shellLine(command)
  const name = `${serviceName}.${task.slotKey}`
  exec.shell = new DemoShell({ task, name, serviceName, user, script, folder: workdir, print, onEnd })
  return 'streamed'
}

function toFrame(output: Buffer, stream: 'stdout' | 'stderr' = 'stdout'): Buffer {
  if (output.length === 0) return output
  const head = Buffer.from([stream === 'stdout' ? 1 : 2, 0, 0, 0, 0, 0, 0, 0])
  head.writeUInt32BE(output.length, 4)
  return Buffer.concat([head, output])
}

function find(cluster: Cluster, id: string): Exec {
  const exec = execsOf(cluster).get(id)
  if (exec === undefined) throw new DockerApiError(404, `No such exec instance: ${id}`)
  return exec
}

/** Simulates the helper scripts that inspect or stop a shell in the same container. */
function runHelperScript({ simulation }: RouteContext, { task, command }: Exec): string {
  const script = command.join(' ')
  const commandExec = [...execsOf(simulation.cluster).values()].find(
    ({ mark }) => mark !== undefined && script.includes(mark),
  )
  if (commandExec !== undefined && task !== null) {
    if (!hasShell(task)) return ''
    commandExec.shell?.end(143)
    return 'stopped\n'
  }
  const pid = Number(/\/proc\/(\d+)\/stat/.exec(script)?.[1])
  const shellExec = [...execsOf(simulation.cluster).values()].find(
    (each) => each.task === task && each.pid === pid,
  )
  const shell = shellExec?.shell ?? null
  if (shell === null) return ''
  if (script.includes('kill -HUP')) {
    shell.end(129)
    return ''
  }
  const { program } = shell
  return program === null ? '' : `${program}\n`
}

/** An exec without a TTY consumes its input and then exits. */
function consumeInput(exec: Exec, socket: Duplex): void {
  socket.write(UPGRADE_RESPONSE)
  socket.resume()
  socket.once('end', () => {
    exec.exitCode = 0
    socket.end(toFrame(databaseOutput(exec.command.join(' ')) ?? moveOutput(exec.command)))
  })
}

/** A debug container reports the task's user, and is removed when its input ends. */
function holdDebugContainer(id: string, socket: Duplex): void {
  socket.write(UPGRADE_RESPONSE)
  socket.write(toFrame(Buffer.from('user 0:0\n')))
  socket.resume().once('end', () => socket.end())
  socket.once('close', () => removeHelperContainer(id))
}

const UPGRADE_RESPONSE =
  'HTTP/1.1 101 UPGRADED\r\nContent-Type: application/vnd.docker.raw-stream\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n'

/** Images that match this pattern are simulated as distroless, so they have no shell. */
const distrolessImagePattern = /\/checkout[:@]/
const hasShell = (task: DemoTask): boolean =>
  !distrolessImagePattern.test(task.spec.ContainerSpec?.Image ?? '')

const programNotFound = (program: string): string =>
  `OCI runtime exec failed: exec failed: unable to start container process: exec: "${program}": executable file not found in $PATH: unknown\r\n`

/** Hijacks the HTTP connection for an interactive exec, as Docker does. */
export function startTerminal(
  cluster: Cluster,
  request: IncomingMessage,
  socket: Duplex,
  head: Buffer,
): void {
  socket.on('error', () => socket.destroy())
  // Since Node.js 26, the request has the body. In an older Electron, the body precedes the input.
  const bodyBytes =
    Number.parseInt(process.versions.node, 10) < 26 ? Number(request.headers['content-length'] ?? 0) : 0
  request.resume()
  const attached = /\/containers\/([^/]+)\/attach/.exec(request.url ?? '')?.[1]
  if (attached !== undefined) return holdDebugContainer(attached, socket)
  const id = /\/exec\/([^/]+)\/start$/.exec(request.url ?? '')?.[1] ?? ''
  const exec = execsOf(cluster).get(id)
  if (exec !== undefined && isFileScript(exec.command)) {
    const chunks = [head]
    socket.write(UPGRADE_RESPONSE)
    socket.on('data', (chunk: Buffer) => chunks.push(chunk))
    socket.once('end', () => {
      const input = Buffer.concat(chunks).subarray(bodyBytes)
      execFileScript(cluster, exec, input).then(
        (frames) => socket.end(frames),
        () => socket.destroy(),
      )
    })
    return
  }
  if (exec !== undefined && !exec.tty) return consumeInput(exec, socket)
  if (exec === undefined || exec.task === null) {
    // This includes a BuildKit session, so a build sends its context as an archive.
    const message = JSON.stringify({ message: 'page not found' })
    socket.end(
      `HTTP/1.1 404 Not Found\r\nConnection: close\r\nContent-Type: application/json\r\nContent-Length: ${message.length}\r\n\r\n${message}`,
    )
    return
  }
  socket.write(UPGRADE_RESPONSE)
  const { task, user, command } = exec
  const service = cluster.services.get(task.serviceId)?.Spec.Name ?? task.serviceId
  exec.running = true
  const onEnd = (code: number): void => {
    exec.running = false
    exec.exitCode = code
    socket.end()
  }
  if (!hasShell(task) && !exec.isDebug) {
    socket.write(programNotFound(command[0] ?? ''))
    return onEnd(127)
  }
  const [, , script = '', , mark = '', requestedShell = ''] = command
  if (script.includes(`]${SHELL_HANDSHAKE_OSC};`)) {
    const shell = requestedShell || '/bin/ash'
    socket.write(
      `\x1b]${SHELL_HANDSHAKE_OSC};${mark};${exec.pid};0;${shell};${user};/dev/pts/0;/bin/ash /bin/sh\x07`,
    )
  }
  exec.shell = new DemoShell({
    task,
    name: `${service}.${task.slotKey}`,
    serviceName: service,
    user,
    print: (text) => void socket.write(text),
    onEnd,
  })
  let remainingBytes = bodyBytes
  const onData = (chunk: Buffer): void => {
    const typed = chunk.subarray(Math.min(remainingBytes, chunk.length))
    remainingBytes -= chunk.length - typed.length
    exec.shell?.type(typed.toString('utf8'))
  }
  onData(head)
  socket.on('data', onData)
}
