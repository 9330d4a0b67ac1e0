// The network and the global service that try the overlay; made, watched and removed again.
import { z } from 'zod'
import { AppError } from '../../../../../shared/errors.ts'
import type { Engine } from '../../../../core/docker/engine.ts'
import { engineRequest } from '../../../../core/docker/engineRequest.ts'
import { overlayRefusal } from '../../../../core/state/overlayPart.ts'
import { list, listOf, parseRecord, text } from '../../../../core/docker/fields.ts'
import { serveScript } from './overlayScript.ts'
import { retry, waitUntil } from '../../../../core/jobs/waitUntil.ts'

/** By this the test is found again where its run was cut off. */
export const verifyLabel = 'swarmdeck.verify'

export interface TestTask {
  readonly nodeId: string
  readonly containerId: string
  /** Its address in the test's network. */
  readonly address: string
}

const created = z.object({ ID: z.string() })
const network = z.object({ Id: z.string() })
const taskRecord = z.object({
  NodeID: text,
  DesiredState: text,
  CreatedAt: text,
  Status: z.object({
    State: text,
    Err: text,
    ContainerStatus: z.object({ ContainerID: text }).nullish(),
  }),
  NetworksAttachments: list(
    z.object({ Network: z.object({ ID: text }).nullish(), Addresses: list(z.string()) }),
  ),
})
type TaskRecord = z.infer<typeof taskRecord>

export interface TestService {
  readonly serviceId: string
  readonly networkId: string
}

/** POST /networks/create, POST /services/create. DNS round robin, so that it needs no IPVS. */
export async function createTest(
  engine: Engine,
  what: {
    readonly name: string
    readonly image: string
    readonly setupId: string
    /** Of the network. */
    readonly options: Readonly<Record<string, string>>
  },
  signal: AbortSignal,
): Promise<TestService> {
  const { name, image, setupId, options } = what
  const labels = { [verifyLabel]: setupId }
  const networkId = network.parse(
    await engineRequest(
      engine,
      {
        method: 'POST',
        path: '/networks/create',
        body: { Name: name, Driver: 'overlay', Labels: labels, Options: options },
        about: `network ${name}`,
      },
      signal,
    ).catch(async (error: unknown) => {
      throw await overlayRefusal(engine, error, signal)
    }),
  ).Id
  const service = await engineRequest(
    engine,
    {
      method: 'POST',
      path: '/services/create',
      body: {
        Name: name,
        Labels: labels,
        TaskTemplate: {
          ContainerSpec: {
            Image: image,
            Command: ['sh', '-c', serveScript],
            // httpd as the first process does not heed the signal to end: why wait.
            StopGracePeriod: 1_000_000,
            DNSConfig: {},
          },
          RestartPolicy: { Condition: 'on-failure', Delay: 500_000_000, MaxAttempts: 2 },
          Networks: [{ Target: networkId }],
        },
        Mode: { Global: {} },
        EndpointSpec: { Mode: 'dnsrr' },
      },
      about: `service ${name}`,
    },
    signal,
  )
  return { networkId, serviceId: created.parse(service).ID }
}

/**
 * The test's running tasks, one for each of these nodes. GET /tasks, a few times a second.
 * Errors: `image.unresolved` where a node cannot get the image, `engine.failed` where it does not start, `timeout`.
 */
export async function runningTasks(
  engine: Engine,
  test: TestService,
  nodes: ReadonlyMap<string, string>,
  image: string,
  options: {
    readonly withinMs: number
    readonly onCount: (running: number) => void
    /** Throws where one of the nodes is lost: no task will ever start there. */
    readonly stillThere: () => Promise<void>
    /** What the node itself says of the image; null where it cannot be asked, or has it. */
    readonly whyNoImage: (nodeId: string) => Promise<string | null>
  },
  signal: AbortSignal,
): Promise<TestTask[]> {
  const readRunning = async (attempt: number): Promise<TestTask[]> => {
    const tasks = await readTasks(engine, test.serviceId, signal)
    const running = [...nodes.keys()].flatMap((nodeId) => taskOn(tasks, nodeId, test.networkId) ?? [])
    if (running.length === nodes.size) return running
    options.onCount(running.length)
    if (attempt % 4 === 0) await options.stillThere()
    for (const [nodeId, name] of nodes) {
      const failed = givenUp(tasks.filter((task) => task.NodeID === nodeId))
      if (failed !== null)
        throw notRunning(
          name,
          image,
          isMissingImage(failed) ? await options.whyNoImage(nodeId) : null,
          failed,
        )
    }
    return running
  }
  return waitUntil({
    read: readRunning,
    isDone: (running) => running.length === nodes.size,
    intervalMs: 250,
    timeoutMs: options.withinMs,
    timeoutError: (running) => {
      const waiting = [...nodes].filter(([nodeId]) => !running.some((task) => task.nodeId === nodeId))
      const names = waiting.map(([, name]) => name).join(', ')
      return new AppError(
        'timeout',
        `The test’s container did not start on ${names} within ${options.withinMs / 1000} s.`,
        {
          hint: `Look there whether ${image} can be pulled; or turn the test of the network off under Advanced.`,
        },
      )
    },
    signal,
  })
}

async function readTasks(engine: Engine, serviceId: string, signal: AbortSignal): Promise<TaskRecord[]> {
  const filters = JSON.stringify({ service: [serviceId] })
  const about = 'the tasks of the overlay’s test'
  const answer = await engineRequest(
    engine,
    { method: 'GET', path: '/tasks', query: { filters }, about },
    signal,
  )
  return listOf(answer, about).map((each) => parseRecord(taskRecord, each, about))
}

function taskOn(tasks: readonly TaskRecord[], nodeId: string, networkId: string): TestTask | null {
  const task = tasks.find((each) => each.NodeID === nodeId && each.Status.State === 'running')
  const attached = task?.NetworksAttachments.find(({ Network }) => Network?.ID === networkId)
  const address = attached?.Addresses[0]?.split('/')[0]
  const containerId = task?.Status.ContainerStatus?.ContainerID
  if (address === undefined || containerId === undefined || containerId === '') return null
  return { nodeId, containerId, address }
}

/** The reason of the last failure once it was tried three times. */
function givenUp(tasks: readonly TaskRecord[]): string | null {
  const failed = tasks.filter(({ Status }) => Status.State === 'rejected' || Status.State === 'failed')
  if (failed.length < 2 || tasks.some(({ Status }) => Status.State === 'running')) return null
  return failed.at(-1)?.Status.Err ?? ''
}

const isMissingImage = (words: string): boolean =>
  /no such image|pull access denied|manifest|not found|pulling/i.test(words)

function notRunning(name: string, image: string, why: string | null, words: string): AppError {
  if (isMissingImage(words)) {
    return new AppError('image.unresolved', `${name} cannot pull the image ${image}: ${why ?? words}.`, {
      hint: 'Fix that on the node, or name another image with sh, nc and httpd under Advanced, then run again.',
    })
  }
  return new AppError('engine.failed', `The test’s container does not run on ${name}: ${words}.`)
}

/**
 * Removes every test of this set-up, of a run that was cut off as well. A network goes only after its last container:
 * it is tried again for a few seconds.
 */
export async function removeTests(engine: Engine, setupId: string, signal: AbortSignal): Promise<void> {
  const filters = JSON.stringify({ label: [`${verifyLabel}=${setupId}`] })
  const services = await engineRequest(
    engine,
    { method: 'GET', path: '/services', query: { filters }, about: 'the overlay’s test' },
    signal,
  )
  await Promise.all(
    listOf(services, 'the services').map(async (each) => {
      const { ID } = parseRecord(created, each, 'a service')
      await gone(
        engineRequest(engine, { method: 'DELETE', path: `/services/${ID}`, about: 'service' }, signal),
      )
    }),
  )
  const networks = await engineRequest(
    engine,
    { method: 'GET', path: '/networks', query: { filters }, about: 'the overlay’s test' },
    signal,
  )
  await Promise.all(
    listOf(networks, 'the networks').map((each) => {
      const { Id } = parseRecord(network, each, 'a network')
      return removeNetwork(engine, Id, signal)
    }),
  )
}

const removeTries = 50

async function removeNetwork(engine: Engine, id: string, signal: AbortSignal): Promise<void> {
  const request = { method: 'DELETE', path: `/networks/${id}`, about: 'network' } as const
  await retry(() => gone(engineRequest(engine, request, signal)), {
    isRetryable: () => true,
    intervalMs: 250,
    maxAttempts: removeTries,
    signal,
    attemptAfterAbort: true,
  })
}

async function gone(removing: Promise<unknown>): Promise<void> {
  try {
    await removing
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'engine.notFound') throw error
  }
}
