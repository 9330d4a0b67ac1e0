// A temporary container that shares a task's processes and network. Its main process only reads Swarmdeck's
// connection to it, so Docker removes the container when that connection ends, even after a crash.
// The shell cannot be the main process: with a TTY, Docker ignores StdinOnce and leaves stdin open.
import { Duplex } from 'node:stream'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Engine } from '#core/docker/engine.ts'
import { parseRecord } from '#core/docker/fieldSchemas.ts'
import { inspectContainer, controlContainer } from '#core/docker/api/containers.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import { createHelper } from '#core/containers/startHelper.ts'

export interface DebugContainer {
  readonly id: string
  /** The `uid:gid` of the task's main process. Linux lets only this user open /proc/1/root. */
  readonly taskUser: string
  /** Closes the connection, which makes Docker remove the container. */
  readonly release: () => void
}

const DEBUG_LABEL = 'swarmdeck.debug-shell'
const ABOUT = 'the debug container'
const HEARTBEAT_INTERVAL_MS = 30_000
/** A node can take hours to notice that a sleeping laptop's connection is dead. */
const HEARTBEAT_TIMEOUT_SECONDS = 300
const START_TIMEOUT_MS = 60_000

const MAIN_SCRIPT = [
  'while read -r key id _; do case $key in Uid:) u=$id;; Gid:) g=$id;; esac; done </proc/1/status',
  'echo "user $u:$g"',
  `while read -r -t ${HEARTBEAT_TIMEOUT_SECONDS} _; do :; done`,
].join('; ')

const strings = z.array(z.string()).nullish()
const limit = z.number().nullish()
/** The privileges and limits of a terminal in the task. Mounts and all other settings are left out. */
const taskContainer = z.object({
  HostConfig: z
    .object({
      CapAdd: strings,
      CapDrop: strings,
      GroupAdd: strings,
      SecurityOpt: strings,
      ReadonlyRootfs: z.boolean().nullish(),
      Memory: limit,
      NanoCpus: limit,
      CpuPeriod: limit,
      CpuQuota: limit,
      PidsLimit: limit,
    })
    .optional(),
})

/** Throws AppError `image.unresolved` if the node has no helper image and cannot pull one. */
export async function startDebugContainer(
  engine: Engine,
  container: string,
  logins: RegistryAuthProvider,
  signal: AbortSignal,
): Promise<DebugContainer> {
  const about = 'the task’s container'
  const inspected = await inspectContainer(engine, container, signal, { about, noTimeout: true })
  const config = {
    Entrypoint: ['sh', '-c', MAIN_SCRIPT],
    User: '65534:65534',
    OpenStdin: true,
    StdinOnce: true,
  }
  const hostConfig = {
    ...parseRecord(taskContainer, inspected, about).HostConfig,
    AutoRemove: true,
    PidMode: `container:${container}`,
    NetworkMode: `container:${container}`,
    LogConfig: { Type: 'none' },
  }
  const options = { config, hostConfig, labels: { [DEBUG_LABEL]: container }, about: ABOUT, logins }
  const helper = await createHelper(
    engine,
    { ...options, purpose: 'debug', needs: 'command', afterCrash: 'letFinish' },
    signal,
  )
  try {
    return await attachAndStart(engine, helper.id, withTimeout(signal, START_TIMEOUT_MS))
  } catch (error) {
    // AutoRemove does not apply to a container that never started.
    await helper[Symbol.asyncDispose]()
    throw error
  }
}

async function attachAndStart(engine: Engine, id: string, signal: AbortSignal): Promise<DebugContainer> {
  const options = { hijack: true, stream: true, stdin: true, stdout: true }
  const stream = await engine.docker.getContainer(id).attach(options)
  if (!(stream instanceof Duplex)) throw new AppError('internal', 'Docker did not return a stream.')
  const heartbeat = setInterval(() => stream.write('\n'), HEARTBEAT_INTERVAL_MS).unref()
  const release = (): void => {
    clearInterval(heartbeat)
    stream.destroy()
  }
  for (const event of ['end', 'close', 'error']) stream.on(event, release)
  try {
    const [taskUser] = await Promise.all([
      readTaskUser(stream, signal),
      controlContainer(engine, id, 'start', signal, { about: ABOUT }),
    ])
    return { id, taskUser, release }
  } catch (error) {
    release()
    throw error
  }
}

function readTaskUser(stream: Duplex, signal: AbortSignal): Promise<string> {
  return new Promise((resolve, reject) => {
    let output = ''
    const onData = (chunk: Buffer): void => {
      output = (output + chunk.toString('latin1')).slice(-100)
      const user = /user (\d+:\d+)\n/.exec(output)?.[1]
      if (user !== undefined) resolve(user)
    }
    const fail = (): void => reject(new AppError('engine.failed', 'The debug container did not start.'))
    stream.on('data', onData).once('close', fail)
    signal.addEventListener('abort', fail, { once: true })
  })
}
