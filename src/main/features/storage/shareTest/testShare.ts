// Tests a share on every active node: first the server's port, then mounting, writing and reading.
// Always cleans up, and reports anything that it could not remove.
import { randomBytes } from 'node:crypto'
import { AppError } from '../../../../shared/errors.ts'
import type { Share, ShareFix, ShareTest, ShareTestLine } from '../../../../shared/model/share.ts'
import { capital } from '../../../../shared/text/words.ts'
import { shareOptions } from '../../../../shared/storage/shareOptions.ts'
import type { ActionTools } from '../../../core/actions/tools.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { Slots } from '../../../core/jobs/slots.ts'
import { toAppError } from '../../../core/docker/toAppError.ts'
import type { ClusterState } from '../../../core/state/clusterState.ts'
import { mountFailure, withoutMountPasswords } from '../../../core/state/health/mountInWords.ts'
import { checkShareTarget, containerRunner, describeShareFix, findShareFix } from '../shareTarget.ts'
import {
  removeRemains,
  createJob,
  hasEnded,
  jobTasks,
  removeJobs,
  taskOutput,
  type JobTask,
  type TestJob,
} from './testJob.ts'
import {
  mountPoint,
  outcomeInWords,
  portOf,
  portScript,
  readPort,
  readShare,
  ROOT_SQUASH_NOTE,
  shareScript,
} from './testScript.ts'
import { pause } from '../../../../shared/util/pause.ts'
import { waitUntil } from '../../../core/jobs/waitUntil.ts'

export interface ShareTestParts {
  readonly engine: Engine
  readonly state: ClusterState
  readonly tools: Pick<ActionTools, 'nodeHost' | 'logins'>
  readonly limits?: { readonly portMs: number; readonly mountMs: number }
}
export interface ShareTestInput {
  readonly share: Share
  readonly password: string
  readonly image: string
  readonly nodes?: readonly string[] | undefined
  readonly createFolder?: boolean | undefined
}

/**
 * How long a task may stay in any one state. The limit is per state, because an image pull or a slow share can
 * take a long time while still making progress.
 */
const usual = { portMs: 90_000, mountMs: 75_000 } as const
const everyMs = 300
const removingMs = 30_000
/** Older test objects are leftovers of an interrupted test. */
const oldMs = 10 * 60_000

/** Yields progress, with `ended` set on the last value. If `signal` aborts, it cleans up and returns. */
export async function* testShare(
  { engine, state, tools, limits = usual }: ShareTestParts,
  { share, password, image, nodes: chosen, createFolder }: ShareTestInput,
  signal: AbortSignal,
): AsyncGenerator<ShareTest> {
  const testId = `swarmdeck-share-test-${randomBytes(6).toString('hex')}`
  const all = [...state.nodes.values()].sort((a, b) => a.hostname.localeCompare(b.hostname))
  const wanted = all.filter(({ id }) => chosen === undefined || chosen.includes(id))
  const eligible = wanted.filter((node) => node.state === 'ready' && node.availability === 'active')
  const without = all.filter((node) => !eligible.includes(node)).map(({ id }) => id)
  const lines = new Map<string, ShareTestLine>(
    wanted.map((node) => {
      const isIn = eligible.includes(node)
      const plain = isIn
        ? ''
        : node.state === 'ready'
          ? `The node does not accept tasks: its availability is ${node.availability}`
          : 'The node is not ready'
      const blank = { engine: null, writeBytesPerSecond: null, latencyMs: null }
      const line = { nodeId: node.id, hostname: node.hostname, plain, ...blank }
      return [node.id, { ...line, state: isIn ? 'waiting' : 'done', outcome: isIn ? null : 'not-tried' }]
    }),
  )
  const set = (nodeId: string, change: Partial<ShareTestLine>): void => {
    const line = lines.get(nodeId)
    if (line !== undefined) lines.set(nodeId, { ...line, ...change })
  }
  const settle = (
    nodeId: string,
    outcome: NonNullable<ShareTestLine['outcome']>,
    more: { readonly cause?: string; readonly engine?: string | null } & Partial<ShareTestLine> = {},
  ): void => {
    const { cause = '', engine: words = null, ...figures } = more
    set(nodeId, {
      state: 'done',
      outcome,
      plain: outcomeInWords(outcome, share, cause),
      engine: words === null || words === '' ? null : withoutMountPasswords(words),
      ...figures,
    })
  }
  const open = (): string[] =>
    [...lines.values()].filter((line) => line.state !== 'done').map(({ nodeId }) => nodeId)
  let detail = 'Preparing'
  let leftBehind: readonly string[] = []
  let fix: ShareFix | null = null
  const target = { options: shareOptions(share, password), image, logins: tools.logins }
  const now = (more: Partial<ShareTest> = {}): ShareTest => ({
    detail,
    ended: false,
    lines: [...lines.values()],
    leftBehind: [...leftBehind],
    error: null,
    ...(fix === null ? {} : { fix }),
    ...more,
  })
  const job = (part: Pick<TestJob, 'script' | 'volume'> & { readonly suffix: string }): TestJob => ({
    name: `${testId}-${part.suffix}`,
    testId,
    image,
    script: part.script,
    volume: part.volume,
    without: [...without, ...eligible.map(({ id }) => id).filter((id) => !open().includes(id))],
    registryAuth,
  })
  let registryAuth: string | null = null

  /** Calls `onEnd` for each finished task, and `onTimeout` if a node makes no progress for `limitMs`. */
  async function* runJob(
    given: TestJob,
    limitMs: number,
    onEnd: (task: JobTask) => Promise<void>,
    onLate: (nodeId: string, task: JobTask | undefined) => void,
  ): AsyncGenerator<ShareTest> {
    const serviceId = await createJob(engine, given, signal)
    const missing = new Map(open().map((id) => [id, { state: '', since: Date.now() }]))
    while (!signal.aborted) {
      const tasks = new Map((await jobTasks(engine, serviceId, signal)).map((task) => [task.nodeId, task]))
      for (const [id, { state, since }] of missing) {
        const task = tasks.get(id)
        const stillSince = task === undefined || task.state === state ? since : Date.now()
        if (task !== undefined && hasEnded(task)) {
          missing.delete(id)
          await onEnd(task)
        } else if (Date.now() - stillSince > limitMs) {
          missing.delete(id)
          onLate(id, task)
        } else if (task !== undefined) {
          missing.set(id, { state: task.state, since: stillSince })
          set(id, { state: 'running', plain: stateInWords(task) })
        }
      }
      yield now()
      if (missing.size === 0) return
      await pause(everyMs, signal)
    }
  }

  let failed: AppError | null = null
  let made = false
  try {
    if (eligible.length === 0)
      throw new AppError('input.invalid', 'The test cannot run, because none of these nodes accepts tasks.')
    yield now()
    registryAuth = await tools.logins(image)
    made = true
    await removeJobs(engine, { olderThanMs: oldMs }, signal)
    const port = portOf(share)
    if (port !== null) {
      detail = `Checking whether ${share.server} responds on port ${port}`
      const asking = job({ suffix: 'port', script: portScript(share.server, port), volume: null })
      yield* runJob(
        asking,
        limits.portMs,
        async (task) => {
          if (task.state !== 'complete' && isImageTrouble(task)) {
            settle(task.nodeId, 'no-image', { engine: task.error })
            return
          }
          const answer = readPort(await taskOutput(engine, task.id, signal))
          // Skip the mount only after a timeout, because the kernel would block for minutes.
          if (answer.kind === 'closed' && answer.outcome === 'silent')
            settle(task.nodeId, 'silent', { engine: answer.said })
        },
        (nodeId, task) => settle(nodeId, 'not-tried', { engine: task?.message ?? null }),
      )
    }
    const [reachable] = open()
    if (createFolder === true && reachable !== undefined && !signal.aborted) {
      detail = 'Creating the folder'
      yield now()
      await checkShareTarget(await tools.nodeHost(reachable, signal), { ...target, createFolder }, signal)
    }
    if (open().length > 0 && !signal.aborted) {
      detail = 'Mounting, writing and reading'
      const mounting = job({
        suffix: 'mount',
        script: shareScript(share),
        volume: {
          name: testId,
          options: target.options,
          target: mountPoint,
          readOnly: share.readOnly,
        },
      })
      yield* runJob(
        mounting,
        limits.mountMs,
        async (task) => settleMount(task),
        (nodeId, task) =>
          settle(nodeId, 'failed', {
            cause: `the mount made no progress for ${limits.mountMs / 1000} s`,
            engine: task?.message ?? null,
          }),
      )
    }
    detail = endInWords([...lines.values()])
  } catch (error) {
    failed = toAppError(error, 'the share test')
  } finally {
    // This also runs if the consumer stops iterating early.
    if (made) leftBehind = await clean()
  }
  // After the cleanup, because Swarm restarts a job's failed tasks for as long as the job exists.
  const notFound = [...lines.values()].filter(({ outcome }) => outcome === 'no-such-export')
  if (notFound[0] !== undefined && !signal.aborted) {
    yield now({ detail: 'Checking why the path was not found' })
    fix = await findFix(notFound[0].nodeId)
    if (fix !== null)
      for (const { nodeId } of notFound) set(nodeId, { plain: capital(describeShareFix(fix)) })
  }
  if (signal.aborted) return
  yield now({
    ended: true,
    error: failed?.toData() ?? null,
    ...(failed === null ? {} : { detail: failed.message.replace(/\.$/, '') }),
  })

  async function findFix(nodeId: string): Promise<ShareFix | null> {
    try {
      const host = await tools.nodeHost(nodeId, signal)
      if (host.simulated !== undefined) return null
      return await findShareFix(containerRunner(host, target, signal), target.options)
    } catch {
      // The test's result is valid without a suggestion, and needs no connection to the node.
      return null
    }
  }

  async function settleMount(task: JobTask): Promise<void> {
    if (
      task.state === 'complete' ||
      (task.exitCode !== null && task.exitCode > 0 && mountFailure(task.error) === null)
    ) {
      const result = readShare(await taskOutput(engine, task.id, signal), task.exitCode)
      const { outcome, said, writeBytesPerSecond, latencyMs, rootSquash } = result
      const note = rootSquash === true && outcome === 'ok' ? { rootSquash, plain: ROOT_SQUASH_NOTE } : {}
      settle(task.nodeId, outcome, { engine: said, writeBytesPerSecond, latencyMs, ...note })
      return
    }
    const failure = mountFailure(task.error)
    if (failure !== null) settle(task.nodeId, failure.outcome, { cause: failure.cause, engine: task.error })
    else if (isImageTrouble(task)) settle(task.nodeId, 'no-image', { engine: task.error })
    else
      settle(task.nodeId, 'failed', {
        cause: 'the test container did not run',
        engine: task.error || task.message,
      })
  }

  async function clean(): Promise<readonly string[]> {
    const late = AbortSignal.timeout(removingMs)
    const nodes = eligible.map(({ id, hostname }) => ({ id, hostname }))
    const left: string[] = []
    try {
      await removeJobs(engine, { testId }, late)
    } catch (error) {
      left.push(`The test services could not be removed: ${toAppError(error, 'removing the test').message}`)
    }
    return [...left, ...(await removeFromNodes(tools, nodes, testId, oldMs, signal.aborted ? 4 : 1, late))]
  }
}

const isImageTrouble = ({ error }: JobTask): boolean =>
  /no such image|pull access denied|manifest|repository does not exist|not found: manifest|pulling image/i.test(
    error,
  )

function stateInWords({ state, message }: JobTask): string {
  if (state === 'preparing') return 'Preparing the image and volume'
  if (state === 'starting') return 'Mounting'
  if (state === 'running') return 'Writing and reading'
  return message === '' ? 'Waiting' : message.charAt(0).toUpperCase() + message.slice(1)
}

function endInWords(lines: readonly ShareTestLine[]): string {
  const tried = lines.filter(({ outcome }) => outcome !== 'not-tried')
  const good = tried.filter(({ outcome }) => outcome === 'ok').length
  if (tried.length === 0) return 'No node could be tested'
  if (good === tried.length) return good === 1 ? 'It works on the node' : `It works on all ${good} nodes`
  return good === 0 ? 'It does not work on any node' : `It works on ${good} of ${tried.length} nodes`
}

const together = 8
const againMs = 500
const tries = 14

/**
 * Removes a test's containers and volumes from each node, retrying while containers shut down.
 * @param cleanChecks how many consecutive checks must find nothing. After a stop, a container may still appear.
 * @returns one sentence, without the final period, for each node that has leftovers
 */
async function removeFromNodes(
  tools: Pick<ActionTools, 'nodeHost'>,
  nodes: ReadonlyArray<{ readonly id: string; readonly hostname: string }>,
  testId: string,
  olderThanMs: number,
  looks: number,
  signal: AbortSignal,
): Promise<string[]> {
  const slots = new Slots(together)
  const said = await Promise.all(
    nodes.map(async ({ id, hostname }) => {
      let release = (): void => {}
      try {
        release = await slots.take(signal)
        const host = await tools.nodeHost(id, signal)
        let clean = 0
        await waitUntil({
          read: async () => {
            const found = await removeRemains(await host.engine(signal), testId, olderThanMs, signal)
            clean = found === 0 ? clean + 1 : 0
          },
          isDone: () => clean >= looks,
          intervalMs: againMs,
          maxAttempts: tries,
          signal,
        })
        if (clean >= looks) return null
        return `The empty volume ${testId} remains on ${hostname} because its mount is still in progress. The next test removes it`
      } catch (error) {
        const why = signal.aborted ? 'it did not respond in time' : toAppError(error, hostname).message
        return `The empty volume ${testId} remains on ${hostname} because the node cannot be reached: ${why.replace(/\.$/, '')}`
      } finally {
        release()
      }
    }),
  )
  return said.filter((each) => each !== null)
}
