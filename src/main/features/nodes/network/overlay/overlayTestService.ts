// Creates, watches and removes the network and services that the overlay test uses.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import {
  removeLeftoverServices,
  runTemporaryService,
  type TemporaryService,
  type TemporaryTask,
} from '#core/containers/temporaryService.ts'
import { createNetwork, listRawNetworks, removeNetwork } from '#core/docker/api/networks.ts'
import { orNull } from '#core/docker/notFound.ts'
import { explainOverlayError } from '#core/state/overlayCheck.ts'
import { parseRecord } from '#core/docker/fieldSchemas.ts'
import { inspectServiceById } from '#core/docker/api/services.ts'
import { backendScript, HTTP_PORT, serveScript } from './overlayTestScript.ts'
import { retry, waitUntil } from '#core/jobs/waitUntil.ts'
import { isPoolOverlapError } from '#shared/network/addresses.ts'
import { classifyPullFailure, isPullFailure } from '#core/images/pullFailure.ts'

/** Label used to find services and networks left behind by an interrupted test. */
export const verifyLabel = 'swarmdeck.verify'

export interface TestTask {
  readonly nodeId: string
  readonly containerId: string
  /** The task's address in the test network. */
  readonly address: string
}

const networkRef = z.object({ Id: z.string() })

export interface TestService extends TemporaryService {
  readonly networkId: string
}

/**
 * The service uses DNS round robin instead of a virtual IP, so the test also works on kernels without IPVS.
 * The caller must call `removeTestServices` afterward, which removes the network.
 */
export async function runTestService<T>(
  engine: Engine,
  spec: {
    readonly name: string
    readonly image: string
    readonly setupId: string
    /** Driver options for the network. */
    readonly options: Readonly<Record<string, string>>
  },
  work: (test: TestService) => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  const { name, image, setupId, options } = spec
  const labels = { [verifyLabel]: setupId }
  const networkId = networkRef.parse(
    await createNetwork(
      engine,
      { Name: name, Driver: 'overlay', Labels: labels, Options: options },
      signal,
    ).catch(async (error: unknown) => {
      throw await explainOverlayError(engine, error, signal)
    }),
  ).Id
  const serviceSpec = {
    Name: name,
    Labels: labels,
    TaskTemplate: buildTaskTemplate(image, serveScript, networkId),
    Mode: { Global: {} },
    EndpointSpec: { Mode: 'dnsrr' },
  }
  return runTemporaryService(
    // If the removal fails, `removeTestServices` tries again and reports the error.
    { engine, spec: serviceSpec, about: `service ${name}`, onRemoveError: () => {} },
    (service) => work({ ...service, networkId }),
    signal,
  )
}

const buildTaskTemplate = (image: string, script: string, networkId: string) => ({
  ContainerSpec: {
    Image: image,
    Command: ['sh', '-c', script],
    // PID 1 ignores the stop signal, so a grace period would only waste time.
    StopGracePeriod: 1_000_000,
    DNSConfig: {},
  },
  RestartPolicy: { Condition: 'on-failure', Delay: 500_000_000, MaxAttempts: 2 },
  Networks: [{ Target: networkId }],
})

/** The node already has the image when the wait starts. */
const BACKEND_TIMEOUT_MS = 30_000

const serviceEndpoint = z.object({
  Endpoint: z.object({ VirtualIPs: z.array(z.object({ NetworkID: z.string(), Addr: z.string() })) }),
})

/**
 * Runs a service that has a virtual IP and, unless `port` is null, a published port. It has one task, because
 * each task takes an address from the user's ingress network.
 */
export function runMeshBackend<T>(
  engine: Engine,
  spec: {
    readonly name: string
    readonly image: string
    readonly setupId: string
    readonly networkId: string
    readonly node: { readonly nodeId: string; readonly name: string }
    readonly port: number | null
  },
  work: (waitForVirtualIp: () => Promise<string>) => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  const { name, image, setupId, networkId, node, port } = spec
  const published = { Protocol: 'tcp', TargetPort: HTTP_PORT, PublishedPort: port, PublishMode: 'ingress' }
  const serviceSpec = {
    Name: name,
    Labels: { [verifyLabel]: setupId },
    TaskTemplate: {
      ...buildTaskTemplate(image, backendScript, networkId),
      Placement: { Constraints: [`node.id==${node.nodeId}`] },
    },
    Mode: { Replicated: { Replicas: 1 } },
    EndpointSpec: { Mode: 'vip', Ports: port === null ? [] : [published] },
  }
  const waitForVirtualIp = async (service: TemporaryService): Promise<string> => {
    const nodes = new Map([[node.nodeId, node.name]])
    await waitForTestTasks({ ...service, networkId }, nodes, image, { timeoutMs: BACKEND_TIMEOUT_MS }, signal)
    const { Endpoint } = parseRecord(serviceEndpoint, await inspectServiceById(engine, name, signal), name)
    const address = Endpoint.VirtualIPs.find(({ NetworkID }) => NetworkID === networkId)?.Addr.split('/')[0]
    if (address === undefined) throw new AppError('engine.failed', 'The test service has no virtual IP.')
    return address
  }
  return runTemporaryService(
    { engine, spec: serviceSpec, about: `service ${name}`, onRemoveError: () => {} },
    (service) => work(() => waitForVirtualIp(service)),
    signal,
  )
}

/**
 * Polls until a test task is running on each of the nodes.
 * Throws AppError `image.unresolved` if a node cannot pull the image, `engine.failed` if a task
 * fails to start, and `timeout` if the tasks take too long.
 */
export async function waitForTestTasks(
  test: TestService,
  nodes: ReadonlyMap<string, string>,
  image: string,
  options: {
    readonly timeoutMs: number
    readonly onCount?: (running: number) => void
    /** Throws if a node has gone down, because its task would never start. */
    readonly checkNodes?: () => Promise<void>
    /**
     * Pulls the image directly on the node to find out why the pull fails. Returns the error message, or null
     * if the pull succeeds or the node is unreachable.
     */
    readonly explainPullFailure?: (nodeId: string) => Promise<string | null>
  },
  signal: AbortSignal,
): Promise<TestTask[]> {
  const readRunning = async (attempt: number): Promise<TestTask[]> => {
    const tasks = await test.readTasks({ about: 'the tasks of the overlay test', noTimeout: true })
    const running = [...nodes.keys()].flatMap(
      (nodeId) => findRunningTask(tasks, nodeId, test.networkId) ?? [],
    )
    if (running.length === nodes.size) return running
    options.onCount?.(running.length)
    if (attempt % 4 === 0) await options.checkNodes?.()
    for (const [nodeId, name] of nodes) {
      const failed = findRepeatedFailure(tasks.filter((task) => task.nodeId === nodeId))
      if (failed !== null)
        throw createStartError(
          name,
          image,
          isPullFailure(failed) ? ((await options.explainPullFailure?.(nodeId)) ?? null) : null,
          failed,
        )
    }
    return running
  }
  return waitUntil({
    read: readRunning,
    isDone: (running) => running.length === nodes.size,
    intervalMs: 250,
    timeoutMs: options.timeoutMs,
    timeoutError: (running) => {
      const waiting = [...nodes].filter(([nodeId]) => !running.some((task) => task.nodeId === nodeId))
      const names = waiting.map(([, name]) => name).join(', ')
      return new AppError(
        'timeout',
        `The test container did not start on ${names} within ${options.timeoutMs / 1000} s.`,
        {
          hint: `Check that the nodes can pull ${image}, or turn off the network test under “Advanced”.`,
        },
      )
    },
    signal,
  })
}

function findRunningTask(
  tasks: readonly TemporaryTask[],
  nodeId: string,
  networkId: string,
): TestTask | null {
  const task = tasks.find((each) => each.nodeId === nodeId && each.state === 'running')
  const address = task?.addresses.get(networkId)
  const containerId = task?.containerId ?? null
  return address === undefined || containerId === null ? null : { nodeId, containerId, address }
}

/** Returns the last error once at least two tasks have failed and none is running. */
function findRepeatedFailure(tasks: readonly TemporaryTask[]): string | null {
  const failed = tasks.filter(({ phase }) => phase === 'failed')
  if (failed.length < 2 || tasks.some(({ state }) => state === 'running')) return null
  return failed.at(-1)?.error ?? ''
}

function createStartError(name: string, image: string, reason: string | null, message: string): AppError {
  if (isPullFailure(message)) {
    const engine = reason ?? message
    const cause = classifyPullFailure(engine)?.cause ?? engine.replace(/\.$/, '')
    return new AppError('image.unresolved', `${name} cannot pull the image ${image}: ${cause}.`, {
      details: { engine },
      hint: 'Fix the problem on the node and try again, or choose another image under “Advanced”. The image must include sh, nc and httpd.',
    })
  }
  if (isPoolOverlapError(message)) {
    return new AppError('engine.failed', `The test network overlaps a local Docker network on ${name}.`, {
      hint: 'Run “docker network ls” to find the local network, then recreate that network with a subnet outside the swarm’s address pool.',
    })
  }
  return new AppError('engine.failed', `The test container failed to start on ${name}: ${message}.`)
}

/**
 * Removes all test services and networks that are labeled with `setupId`, including those of interrupted
 * runs. Docker refuses to remove a network until its last container is gone, so that request is retried.
 */
export async function removeTestServices(
  engine: Engine,
  setupId: string,
  signal: AbortSignal,
): Promise<void> {
  const label = `${verifyLabel}=${setupId}`
  const options = { about: 'the overlay test', noTimeout: true }
  await removeLeftoverServices(engine, { ...options, label }, signal)
  const networks = await listRawNetworks(engine, signal, { ...options, filters: { label: [label] } })
  await Promise.all(
    networks.map((each) => removeTestNetwork(engine, parseRecord(networkRef, each, 'a network').Id, signal)),
  )
}

const MAX_REMOVE_ATTEMPTS = 50

async function removeTestNetwork(engine: Engine, id: string, signal: AbortSignal): Promise<void> {
  await retry(() => orNull(removeNetwork(engine, id, signal, { about: 'network' })), {
    isRetryable: () => true,
    intervalMs: 250,
    maxAttempts: MAX_REMOVE_ATTEMPTS,
    signal,
    attemptAfterAbort: true,
  })
}
