// Runs restic on a node, in a temporary container. Each script arrives on stdin together with the keys, so neither
// appears in a command line, in `docker inspect`, in Docker's events or on the node's disk.
import { AppError } from '#shared/errors.ts'
import { pinnedImage } from '#shared/imageTags.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { execStream } from '#core/docker/containerExec.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { controlContainer } from '#core/docker/api/containers.ts'
import type { Host } from '#core/hosts/host.ts'
import { createScratchName, removeContainer } from '#core/containers/scratchContainers.ts'
import { startHelper } from '#core/containers/startHelper.ts'
import type { Repository } from './repository.ts'
import { createRetryLimit, toResticError, type ResticFailure } from './resticErrors.ts'

export const RESTIC_IMAGE = pinnedImage('restic/restic')

export type ResticNode = Pick<SwarmNode, 'id' | 'hostname'>
export type ResticTools = Pick<ActionTools, 'nodeHost' | 'logins'>

export interface ResticOptions {
  readonly node: ResticNode
  readonly tools: ResticTools
  /** The `UID:GID` that reads the files. The default is root. */
  readonly user?: string | undefined
  /** Additions to the container's `HostConfig`. */
  readonly volumes?: { readonly Mounts: readonly object[] } | { readonly VolumesFrom: readonly string[] }
}

/** The container removes itself after this time without a command, for example if Swarmdeck has crashed. */
const IDLE_TIMEOUT_SECONDS = 15 * 60
const STOP_TIMEOUT_SECONDS = 5
const CLOSE_TIMEOUT_MS = 20_000
const UNUSED_GID = 65_533
const MAX_STDERR_CHARS = 16_000

/** On a stop, restic gets SIGINT, so that it removes its lock. */
const MAIN_SCRIPT = `trap 'killall -INT restic; while pidof restic; do sleep 0.1; done; exit' TERM
idle=0
while [ $idle -lt ${IDLE_TIMEOUT_SECONDS} ]; do
  sleep 5 & wait $!
  if pidof restic || rm /dev/shm/used; then idle=0; else idle=$((idle + 5)); fi
done`

/** Runs the script in the first line of stdin. The rest of stdin is the script's input. */
const LOADER = ['sh', '-c', 'read -r script && eval "$(echo "$script" | base64 -d)"']

/** restic retries requests itself, and reports each retry. */
const PREAMBLE = `: >/dev/shm/used
export LC_ALL=C RESTIC_PROGRESS_FPS=1
restic() { command restic -o s3.bucket-lookup=path -o s3.retries=1 "$@"; }`

/** Returns the first line of stdin for `LOADER`. */
async function encodeScript(repository: Repository, script: string): Promise<Buffer> {
  const variables = Object.entries(await repository.env).map(
    ([name, value]) => `${name}=${shellQuote(value)}`,
  )
  const text = [`export ${variables.join(' ')}`, PREAMBLE, script].join('\n')
  return Buffer.from(`${Buffer.from(text).toString('base64')}\n`)
}

export class ResticContainer {
  readonly node: ResticNode
  readonly host: Host
  readonly name: string
  #unfinishedScripts = 0

  private constructor(node: ResticNode, host: Host, name: string) {
    this.node = node
    this.host = host
    this.name = name
  }

  /** Throws AppError `image.unresolved` if the node cannot pull the image. */
  static async start(
    { node, tools, user, volumes }: ResticOptions,
    signal: AbortSignal,
  ): Promise<ResticContainer> {
    const host = await tools.nodeHost(node.id, signal)
    const name = createScratchName()
    const [uid, gid] = user?.split(':') ?? []
    const config = {
      // With another primary group, that user's processes on the node cannot read the keys from restic's memory.
      ...(user && { User: uid === '0' ? user : `${uid}:${UNUSED_GID}`, Env: ['HOME=/tmp'] }),
      Entrypoint: ['sh', '-c', MAIN_SCRIPT],
      // restic writes the hostname into its locks. See `removeDeadLocks`.
      Hostname: `${name}.${node.id}`,
    }
    const hostConfig = {
      // The container reaches the storage like the node itself, whatever the firewall does with Docker's bridge.
      NetworkMode: 'host',
      UsernsMode: 'host',
      SecurityOpt: ['label=disable'],
      LogConfig: { Type: 'none' },
      AutoRemove: true,
      ...(user && { GroupAdd: [gid] }),
      ...volumes,
    }
    const about = `the restic container on ${node.hostname}`
    const options = { name, image: RESTIC_IMAGE, config, hostConfig, about, logins: tools.logins }
    try {
      await startHelper(host, { ...options, purpose: 'backup', needs: 'command' }, signal)
      return new ResticContainer(node, host, name)
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== 'image.unresolved') throw error
      throw new AppError(error.code, error.message, {
        hint: `Run “docker pull ${RESTIC_IMAGE}” on ${node.hostname}, or load the image there. Incremental backups need it.`,
        cause: error,
      })
    }
  }

  /**
   * Yields the stdout of a shell script in which `restic` uses the repository, and returns its result. The stderr
   * in the result names the user's files: pass it only to `toError`.
   * @param stdin the script's input, which stays open until this promise resolves
   */
  async *tryStream(
    repository: Repository,
    script: string,
    signal: AbortSignal,
    stdin?: Promise<Buffer>,
  ): AsyncGenerator<Buffer, ResticFailure> {
    const line = await encodeScript(repository, script)
    async function* input(): AsyncGenerator<Buffer> {
      yield line
      if (stdin !== undefined) yield await stdin
    }
    const stop = new AbortController()
    const isHopeless = createRetryLimit()
    let stderr = ''
    const onStderr = (text: string): void => {
      stderr = (stderr + text).slice(-MAX_STDERR_CHARS)
      if (text.split('\n').some(isHopeless)) stop.abort()
    }
    this.#unfinishedScripts += 1
    try {
      const options = { input: input(), onStderr, signal: AbortSignal.any([signal, stop.signal]) }
      const { code } = yield* execStream(await this.host.engine(signal), this.name, LOADER, options)
      if (code === null) throw new AppError('link.lost', `The connection to ${this.node.hostname} was lost.`)
      this.#unfinishedScripts -= 1
      return { code, stderr }
    } catch (error) {
      signal.throwIfAborted()
      if (stop.signal.aborted) return { code: null, stderr }
      throw toAppError(error, `restic on ${this.node.hostname}`)
    }
  }

  /** Like `tryStream`, but throws after the last chunk if the script failed. */
  async *stream(repository: Repository, script: string, signal: AbortSignal): AsyncGenerator<Buffer> {
    const result = yield* this.tryStream(repository, script, signal)
    if (result.code !== 0) throw this.toError(repository, result)
  }

  /** Passes each line of stdout to `onLine`, and returns the result without throwing if the script failed. */
  async run(
    repository: Repository,
    script: string,
    signal: AbortSignal,
    onLine: (line: string) => void = () => {},
    stdin?: Promise<Buffer>,
  ): Promise<ResticFailure> {
    const output = this.tryStream(repository, script, signal, stdin)
    const decoder = new TextDecoder()
    let rest = ''
    for (let next = await output.next(); ; next = await output.next()) {
      if (next.done === true) return next.value
      const lines = (rest + decoder.decode(next.value, { stream: true })).split('\n')
      rest = lines.pop() ?? ''
      for (const each of lines) onLine(each)
    }
  }

  toError({ destination }: Repository, failure: ResticFailure): AppError {
    return toResticError(failure, { destination, node: this.node.hostname })
  }

  /** Never throws. If the node is unreachable, the container removes itself later. */
  async close(): Promise<void> {
    const signal = abortAfter(CLOSE_TIMEOUT_MS)
    try {
      const engine = await this.host.engine(signal)
      if (this.#unfinishedScripts > 0) {
        await controlContainer(engine, this.name, 'stop', signal, {
          query: { t: STOP_TIMEOUT_SECONDS },
          about: 'restic',
        })
        // Wait for the removal, because the caller may remove a volume next.
        await controlContainer(engine, this.name, 'wait', signal, {
          query: { condition: 'removed' },
          about: 'restic',
        })
      } else await removeContainer(engine, this.name, signal)
    } catch {
      // The container is already gone, or will be.
    }
  }

  [Symbol.asyncDispose] = (): Promise<void> => this.close()
}
