// Tests a network share on every active node. It checks the server's port, then mounts the share and
// writes and reads a file.
// Always cleans up, and reports anything that it could not remove.
import { randomBytes } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import type { Share, ShareFix, ShareTest, ShareTestLine } from '#shared/model/data/networkShare.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { capitalize } from '#shared/text/strings.ts'
import { shareOptions } from '#shared/storage/shareOptions.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import {
  removeLeftoverServices,
  runTemporaryServiceWithProgress,
  type TemporaryService,
} from '#core/containers/temporaryService.ts'
import type { Engine } from '#core/docker/engine.ts'
import { Semaphore } from '#core/jobs/semaphore.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { parseMountFailure, withoutMountPasswords } from '#core/state/health/mountFailure.ts'
import {
  checkShareMount,
  containerRunner,
  describeShareFix,
  findShareFix,
} from '../mounts/checkShareMount.ts'
import {
  createJobSpec,
  hasFinished,
  readJobTasks,
  removeLeftovers,
  testLabel,
  type TestJob,
} from './testJob.ts'
import {
  mountPoint,
  describeOutcome,
  portOf,
  portScript,
  parsePortOutput,
  parseShareOutput,
  parseOwner,
  shareScript,
} from './testScript.ts'
import { pause } from '#shared/util/pause.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'
import { isPullFailure } from '#core/images/pullFailure.ts'

export interface ShareTestDeps {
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
const defaultLimits = { portMs: 90_000, mountMs: 75_000 } as const
const POLL_INTERVAL_MS = 300
const CLEANUP_TIMEOUT_MS = 30_000
/** Test services, containers and volumes older than this are treated as leftovers of an interrupted test. */
const LEFTOVER_AGE_MS = 10 * 60_000

/** Yields progress updates. The last update has `ended` set. If `signal` aborts, the test cleans up and stops. */
export async function* testShare(
  { engine, state, tools, limits = defaultLimits }: ShareTestDeps,
  { share, password, image, nodes: selectedNodeIds, createFolder }: ShareTestInput,
  signal: AbortSignal,
): AsyncGenerator<ShareTest> {
  const testId = `swarmdeck-share-test-${randomBytes(6).toString('hex')}`
  const all = [...state.nodes.values()].sort((a, b) => a.hostname.localeCompare(b.hostname))
  const selectedNodes = all.filter(({ id }) => selectedNodeIds === undefined || selectedNodeIds.includes(id))
  const eligible = selectedNodes.filter((node) => node.state === 'ready' && node.availability === 'active')
  const excluded = all.filter((node) => !eligible.includes(node)).map(({ id }) => id)
  const lines = new Map<string, ShareTestLine>(
    selectedNodes.map((node) => {
      const isEligible = eligible.includes(node)
      const plain = isEligible
        ? ''
        : node.state === 'ready'
          ? `The node does not accept tasks: its availability is ${node.availability}`
          : 'The node is not ready'
      const blank = { engine: null, writeBytesPerSecond: null, latencyMs: null }
      const line = { nodeId: node.id, hostname: node.hostname, plain, ...blank }
      return [
        node.id,
        { ...line, state: isEligible ? 'waiting' : 'done', outcome: isEligible ? null : 'not-tried' },
      ]
    }),
  )
  /** The folder's owner, if the server denied access to root. */
  let owner: string | null = null
  /** The user of the current job. Null for root. */
  let user: string | null = null
  const updateLine = (nodeId: string, change: Partial<ShareTestLine>): void => {
    const line = lines.get(nodeId)
    if (line !== undefined) lines.set(nodeId, { ...line, ...change })
  }
  const recordOutcome = (
    nodeId: string,
    outcome: NonNullable<ShareTestLine['outcome']>,
    more: { readonly cause?: string; readonly engine?: string | null } & Partial<ShareTestLine> = {},
  ): void => {
    const { cause = '', engine: rawError = null, ...metrics } = more
    updateLine(nodeId, {
      state: 'done',
      outcome,
      plain: describeOutcome(outcome, share, cause, user),
      engine: rawError === null || rawError === '' ? null : withoutMountPasswords(rawError),
      ...metrics,
    })
  }
  const pendingNodes = (): string[] =>
    [...lines.values()].filter((line) => line.state !== 'done').map(({ nodeId }) => nodeId)
  let detail = 'Preparing'
  let leftBehind: readonly string[] = []
  let fix: ShareFix | null = null
  const target = { options: shareOptions(share, password), image, logins: tools.logins }
  const snapshot = (more: Partial<ShareTest> = {}): ShareTest => ({
    detail,
    ended: false,
    lines: [...lines.values()],
    leftBehind: [...leftBehind],
    error: null,
    ...(fix === null ? {} : { fix }),
    ...more,
  })
  const buildJob = (part: Pick<TestJob, 'script' | 'volume'> & { readonly suffix: string }): TestJob => ({
    name: `${testId}-${part.suffix}`,
    testId,
    image,
    script: part.script,
    user,
    volume: part.volume,
    excludedNodes: [
      ...excluded,
      ...eligible.map(({ id }) => id).filter((id) => !pendingNodes().includes(id)),
    ],
  })
  let registryAuth: string | undefined
  let removeFailure: string | null = null
  const onRemoveError = (error: unknown): void => {
    removeFailure = `The test services could not be removed: ${toAppError(error, 'removing the test').message}`
  }

  /** Calls `onEnd` for each finished task, and `onTimeout` if a node makes no progress for `limitMs`. */
  function runJob(
    testJob: TestJob,
    limitMs: number,
    onEnd: (nodeId: string, task: Task, readOutput: () => Promise<string>) => Promise<void>,
    onTimeout: (nodeId: string, task: Task | undefined) => void,
  ): AsyncGenerator<ShareTest> {
    const options = {
      engine,
      spec: createJobSpec(testJob),
      about: 'the share test',
      registryAuth,
      onRemoveError,
    }
    return runTemporaryServiceWithProgress(options, watchJob, signal)

    async function* watchJob(service: TemporaryService): AsyncGenerator<ShareTest> {
      const unfinished = new Map(pendingNodes().map((id) => [id, { state: '', since: Date.now() }]))
      while (!signal.aborted) {
        const tasks = await readJobTasks(service)
        for (const [id, { state, since }] of unfinished) {
          const task = tasks.get(id)
          const unchangedSince = task === undefined || task.state === state ? since : Date.now()
          if (task !== undefined && hasFinished(task)) {
            unfinished.delete(id)
            await onEnd(id, task, async () => (await service.readOutput(task.id)).join('\n'))
          } else if (Date.now() - unchangedSince > limitMs) {
            unfinished.delete(id)
            onTimeout(id, task)
          } else if (task !== undefined) {
            unfinished.set(id, { state: task.state, since: unchangedSince })
            updateLine(id, { state: 'running', plain: describeTaskState(task) })
          }
        }
        yield snapshot()
        if (unfinished.size === 0) return
        await pause(POLL_INTERVAL_MS, signal)
      }
    }
  }

  let failed: AppError | null = null
  let needsCleanup = false
  try {
    if (eligible.length === 0)
      throw new AppError('input.invalid', 'The test cannot run, because none of these nodes accepts tasks.')
    yield snapshot()
    registryAuth = (await tools.logins(image)) ?? undefined
    needsCleanup = true
    await removeOldJobs(engine, signal)
    const port = portOf(share)
    if (port !== null) {
      detail = `Checking whether ${share.server} responds on port ${port}`
      const portJob = buildJob({ suffix: 'port', script: portScript(share.server, port), volume: null })
      yield* runJob(
        portJob,
        limits.portMs,
        async (nodeId, task, readOutput) => {
          if (task.state !== 'complete' && isPullFailure(task.error ?? '')) {
            recordOutcome(nodeId, 'no-image', { engine: task.error })
            return
          }
          const portResult = parsePortOutput(await readOutput())
          // Skip the mount test if the port check timed out, because mounting would block for minutes.
          if (portResult.kind === 'closed' && portResult.outcome === 'silent')
            recordOutcome(nodeId, 'silent', { engine: portResult.message })
        },
        (nodeId, task) => recordOutcome(nodeId, 'not-tried', { engine: task?.message ?? null }),
      )
    }
    const [reachableNodeId] = pendingNodes()
    if (createFolder === true && reachableNodeId !== undefined && !signal.aborted) {
      detail = 'Creating the folder'
      yield snapshot()
      await checkShareMount(
        await tools.nodeHost(reachableNodeId, signal),
        { ...target, createFolder },
        signal,
      )
    }
    for (const suffix of ['mount', 'owner']) {
      if (pendingNodes().length === 0 || signal.aborted) break
      user = owner
      detail = 'Mounting, writing and reading'
      const mountJob = buildJob({
        suffix,
        script: shareScript(share),
        volume: {
          name: testId,
          options: target.options,
          target: mountPoint,
          readOnly: share.readOnly,
        },
      })
      yield* runJob(mountJob, limits.mountMs, recordMountOutcome, (nodeId, task) =>
        recordOutcome(nodeId, 'failed', {
          cause: `the mount made no progress for ${limits.mountMs / 1000} s`,
          engine: task?.message ?? null,
        }),
      )
    }
    detail = summarizeResults([...lines.values()])
  } catch (error) {
    failed = toAppError(error, 'the share test')
  } finally {
    // This also runs if the consumer stops iterating early.
    if (needsCleanup) leftBehind = await cleanUp()
  }
  // Remove the test job before investigating a missing path. As long as the job exists, Swarm keeps
  // restarting its failed tasks.
  const notFound = [...lines.values()].filter(({ outcome }) => outcome === 'no-such-export')
  if (notFound[0] !== undefined && !signal.aborted) {
    yield snapshot({ detail: 'Checking why the path was not found' })
    fix = await findFix(notFound[0].nodeId)
    if (fix !== null)
      for (const { nodeId } of notFound) updateLine(nodeId, { plain: capitalize(describeShareFix(fix)) })
  }
  if (signal.aborted) return
  yield snapshot({
    ended: true,
    error: failed?.toData() ?? null,
    ...(failed === null ? {} : { detail: failed.message.replace(/\.$/, '') }),
  })

  async function findFix(nodeId: string): Promise<ShareFix | null> {
    try {
      const host = await tools.nodeHost(nodeId, signal)
      if (host.simulated !== undefined) return null
      const fix = await findShareFix(containerRunner(host, target, signal), target.options)
      return fix?.kind === 'not-writable' ? null : fix
    } catch {
      // Suggesting a fix is optional, so an unreachable node must not fail the test.
      return null
    }
  }

  async function recordMountOutcome(
    nodeId: string,
    task: Task,
    readOutput: () => Promise<string>,
  ): Promise<void> {
    const error = task.error ?? ''
    if (
      task.state === 'complete' ||
      (task.exitCode !== null && task.exitCode > 0 && parseMountFailure(error) === null)
    ) {
      const output = await readOutput()
      const result = parseShareOutput(output, task.exitCode)
      const { outcome, message, writeBytesPerSecond, latencyMs, rootSquash } = result
      const isDenied = share.kind === 'nfs' && (outcome === 'not-writable' || outcome === 'not-readable')
      if (isDenied && user === null) {
        owner ??= parseOwner(output)
        // The node stays pending, so the next job tests it as the owner.
        if (owner !== null) return
      }
      const note = outcome === 'ok' && (rootSquash === true || user !== null) ? { rootSquash: true } : {}
      recordOutcome(nodeId, outcome, { engine: message, writeBytesPerSecond, latencyMs, ...note })
      return
    }
    const failure = parseMountFailure(error)
    if (failure !== null) recordOutcome(nodeId, failure.outcome, { cause: failure.cause, engine: task.error })
    else if (isPullFailure(error)) recordOutcome(nodeId, 'no-image', { engine: task.error })
    else
      recordOutcome(nodeId, 'failed', {
        cause: 'the test container did not run',
        engine: error || task.message,
      })
  }

  async function cleanUp(): Promise<readonly string[]> {
    const timeout = abortAfter(CLEANUP_TIMEOUT_MS)
    const nodes = eligible.map(({ id, hostname }) => ({ id, hostname }))
    return [
      ...(removeFailure === null ? [] : [removeFailure]),
      ...(await removeFromNodes(tools, nodes, testId, LEFTOVER_AGE_MS, signal.aborted ? 4 : 1, timeout)),
    ]
  }
}

const removeOldJobs = (engine: Engine, signal: AbortSignal): Promise<void> =>
  removeLeftoverServices(
    engine,
    {
      label: testLabel,
      about: 'the share tests',
      noTimeout: true,
      isLeftover: (createdAt) => Date.now() - Date.parse(createdAt) >= LEFTOVER_AGE_MS,
    },
    signal,
  )

function describeTaskState({ state, message }: Task): string {
  if (state === 'preparing') return 'Preparing the image and volume'
  if (state === 'starting') return 'Mounting'
  if (state === 'running') return 'Writing and reading'
  return message === '' ? 'Waiting' : message.charAt(0).toUpperCase() + message.slice(1)
}

function summarizeResults(lines: readonly ShareTestLine[]): string {
  const tested = lines.filter(({ outcome }) => outcome !== 'not-tried')
  const passedCount = tested.filter(({ outcome }) => outcome === 'ok').length
  if (tested.length === 0) return 'No node could be tested'
  if (passedCount === tested.length)
    return passedCount === 1
      ? 'The share works on the tested node'
      : `The share works on ${passedCount === 2 ? 'both' : `all ${passedCount}`} nodes`
  const readOnlyCount = tested.filter(({ outcome }) => outcome === 'read-only').length
  if (passedCount + readOnlyCount === tested.length)
    return `The share is read-only${passedCount === 0 ? '' : ` on ${readOnlyCount} of ${tested.length} nodes`}`
  return passedCount === 0
    ? 'The share does not work on any node'
    : `The share works on ${passedCount} of ${tested.length} nodes`
}

const CLEANUP_CONCURRENCY = 8
const RETRY_DELAY_MS = 500
const MAX_ATTEMPTS = 14

/**
 * Removes a test's containers and volumes from each node, retrying while containers shut down.
 * @param cleanChecks how many consecutive checks must find no leftovers. A canceled test needs several
 * checks, because Swarm may still start a container after the first one.
 * @returns one sentence, without the final period, for each node that has leftovers
 */
async function removeFromNodes(
  tools: Pick<ActionTools, 'nodeHost'>,
  nodes: ReadonlyArray<{ readonly id: string; readonly hostname: string }>,
  testId: string,
  olderThanMs: number,
  cleanChecks: number,
  signal: AbortSignal,
): Promise<string[]> {
  const slots = new Semaphore(CLEANUP_CONCURRENCY)
  const messages = await Promise.all(
    nodes.map(async ({ id, hostname }) => {
      let release = (): void => {}
      try {
        release = await slots.acquire(signal)
        const host = await tools.nodeHost(id, signal)
        let emptyChecks = 0
        await waitUntil({
          read: async () => {
            const found = await removeLeftovers(await host.engine(signal), testId, olderThanMs, signal)
            emptyChecks = found === 0 ? emptyChecks + 1 : 0
          },
          isDone: () => emptyChecks >= cleanChecks,
          intervalMs: RETRY_DELAY_MS,
          maxAttempts: MAX_ATTEMPTS,
          signal,
        })
        if (emptyChecks >= cleanChecks) return null
        return `The empty volume ${testId} remains on ${hostname} because the node is still trying to mount it. The next test will remove the volume`
      } catch (error) {
        const reason = signal.aborted ? 'it did not respond in time' : toAppError(error, hostname).message
        return `The empty volume ${testId} remains on ${hostname} because the node cannot be reached: ${reason.replace(/\.$/, '')}`
      } finally {
        release()
      }
    }),
  )
  return messages.filter((each) => each !== null)
}
