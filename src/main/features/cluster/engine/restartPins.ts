// Keeps services with their data while Docker restarts on a manager. Without a temporary pin, Swarm would start
// them on another node with empty volumes.
import { writtenLocalData } from '#shared/model/swarm/service.ts'
import { isPinned } from '#shared/swarm/dataPin.ts'
import { TASK_ID_LABEL } from '#shared/util/dockerLabels.ts'
import { getPath } from '#shared/util/json.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { PinJournal } from '#core/actions/actionTools.ts'
import type { Step, StepProgress } from '#core/actions/steps.ts'
import { listContainers } from '#core/docker/api/containers.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import { orNull } from '#core/docker/notFound.ts'
import { isTransientError } from '#core/jobs/retryPolicy.ts'
import { pollAttempts, retryWithProgress } from '#core/jobs/waitUntil.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { readService } from '#core/state/read/rawService.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { locateData, readMountedTasks } from '../../services/index.ts'
import { checkPin, pinService, removePin } from '../../storage/index.ts'

/** Longer than the managers need to notice that a node is down. */
const TIMEOUT_MS = 60_000
const POLL_INTERVAL_MS = 1000

const readNodes = async (engine: Engine, signal: AbortSignal) =>
  new Map((await listNodes(engine, signal)).map((node) => [node.id, node]))

/** @param getEngine returns the manager's own engine, because the cluster's connection may still be locked */
export function createRestartPins(
  getEngine: (signal: AbortSignal) => Promise<Engine>,
  journal: PinJournal | undefined,
) {
  /** Service names by ID. */
  const pinned = new Map<string, string>()
  let nodeId = ''

  async function addPins(signal: AbortSignal): Promise<void> {
    if (journal === undefined) return
    const engine = await getEngine(signal)
    const membership = await readMembership(engine, signal)
    if (!membership.manager || membership.nodeId === null) return
    nodeId = membership.nodeId
    const nodes = await readNodes(engine, signal)
    if (nodes.size === 1) return
    const tasks = await readMountedTasks(engine, { node: [nodeId] }, signal)
    for (const id of new Set(
      tasks.flatMap(({ serviceId, mounts }) => (mounts.length > 0 ? serviceId : [])),
    )) {
      // Another step or operation has pinned this service, and will release it.
      if (!pinned.has(id) && journal.get(id) !== null) continue
      const raw = await orNull(readService(engine, id, signal))
      if (raw === null) continue
      const { name, mode, data, constraints } = normalizeService(raw)
      if (mode.kind !== 'replicated' || mode.replicas === 0) continue
      if (writtenLocalData(data).length === 0 || isPinned(constraints, nodes)) continue
      const history = await readMountedTasks(engine, { service: [id] }, signal)
      const dataNodes = locateData(history)?.nodes ?? []
      if (!dataNodes.includes(nodeId) || !history.some(({ shouldRun }) => shouldRun)) continue
      pinned.set(id, name)
      await pinService(engine, id, dataNodes, { nodes, journal }, signal)
    }
  }

  async function removePinsOfRunning(signal: AbortSignal): Promise<void> {
    if (journal === undefined) return
    const engine = await getEngine(signal)
    const nodes = await readNodes(engine, signal)
    const tasks = await readMountedTasks(engine, { node: [nodeId] }, signal)
    const running = new Set(
      (await listContainers(engine, signal)).map((each) => getPath(each, 'Labels', TASK_ID_LABEL)),
    )
    // The managers list a stopped task as running until its node reports back. Its replacement still needs the pin.
    const stale = tasks.filter(
      ({ id, state, shouldRun }) => shouldRun && state === 'running' && !running.has(id),
    )
    for (const id of pinned.keys()) {
      if (stale.some(({ serviceId }) => serviceId === id)) continue
      const pin = journal.get(id)
      if (pin !== null) {
        if ((await checkPin(engine, pin, nodes, signal)).state !== 'running') continue
        await removePin(engine, pin, journal, signal)
      }
      pinned.delete(id)
    }
  }

  return {
    add: (signal: AbortSignal) =>
      retryWithProgress<void, StepProgress>(() => addPins(signal), {
        isRetryable: isTransientError,
        intervalMs: POLL_INTERVAL_MS,
        timeoutMs: TIMEOUT_MS,
        signal,
        toProgress: () => ({ detail: 'Waiting for the swarm' }),
      }),
    /** A service that is slow to start keeps its pin, which is removed in the background once it runs. */
    releaseAfter: (step: Step): Step => ({
      ...step,
      async *run(tools, stop) {
        try {
          return yield* step.run(tools, stop)
        } finally {
          if (pinned.size > 0) {
            yield { detail: 'Waiting for the services with local data to start' }
            const signal = withTimeout(stop, TIMEOUT_MS)
            for await (const _ of pollAttempts({ intervalMs: POLL_INTERVAL_MS, signal })) {
              await removePinsOfRunning(signal).catch(() => {})
              if (pinned.size === 0) break
            }
          }
          for (const id of pinned.keys()) journal?.releaseLater(id)
          for (const name of pinned.values()) {
            const detail = `${name} stays pinned to its data until it is running`
            yield { detail, log: [detail] }
          }
        }
      },
    }),
  }
}
