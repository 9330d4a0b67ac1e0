// Recreates share volumes on every node while their services are stopped.
//
// The services are stopped in the same way as a stack. Unlike the replica journal, that covers global services, and
// nothing starts them after a crash, when the nodes may point to different locations. A label on each service
// records the request, so any installation of Swarmdeck can finish it.
import { AppError } from '#shared/errors.ts'
import { RELOCATING_LABEL, shareOf, withLocation } from '#shared/storage/shareLocation.ts'
import { maskOptionValue } from '#shared/storage/volumeOptions.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { withPath } from '#shared/util/json.ts'
import { mountsOf } from '#shared/services/dockerSpec.ts'
import type { AcceptedAction, StepTools } from '#core/actions/acceptedAction.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { formatList } from '#core/actions/previewText.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import { runSteps, runToEnd, type Step } from '#core/actions/steps.ts'
import { createBatchReader } from '#core/actions/watchServiceUpdate.ts'
import type { Engine } from '#core/docker/engine.ts'
import { orNull } from '#core/docker/notFound.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import { rawSpec, readService, type RawService, type RawSpec } from '#core/state/read/rawService.ts'
import { isStoppedSpec, toStartedSpec } from '#core/state/read/stoppedSpec.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { dataAtRiskError } from '../preflight/index.ts'
import { readMountedTasks, toSpecChange, updateServiceSpec } from '../services/index.ts'
import { startStep, stopStep } from '../stacks/index.ts'
import {
  formatUsers,
  MAX_PARALLEL_NODES,
  planRelocation,
  type PlannedVolume,
  type RelocateAction,
  type RelocationPlan,
  type RelocationTools,
  type VolumeUser,
} from './relocationPlan.ts'
import { describeUnreachable } from './relocationPreview.ts'
import { NodeRelocation, POLL_INTERVAL_MS, RELEASE_TIMEOUT_MS } from './nodeRelocation.ts'
import { stallError } from '#core/jobs/timeouts.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'

/** The volumes that this process is recreating. Two runs at once could leave the nodes on different locations. */
const busyVolumes = new Set<string>()

export async function relocateVolumes(
  action: RelocateAction,
  context: ActionContext<RelocationTools>,
): Promise<AcceptedAction> {
  const plan = await planRelocation(action, context)
  if (plan.risks.length > 0 && action.acceptDataLoss !== true) throw dataAtRiskError(plan.risks, false)
  const keys = plan.volumes.map(({ name }) => `${context.tools.connection.id} ${name}`)
  if (keys.some((key) => busyVolumes.has(key)))
    throw new AppError('engine.conflict', 'Another operation is already recreating this volume.', {
      hint: 'Wait for it to finish, or stop it.',
    })
  for (const key of keys) busyVolumes.add(key)
  const relocation = new Relocation(action, plan, context.tools)
  const name = plan.volumes[0]?.name ?? ''
  return {
    target: { kind: 'volume', id: name, name },
    follow: {
      kind: 'steps',
      run: (tools, signal) => runSteps(relocation.listSteps(), relocation, tools, signal),
    },
    warnings: [],
    undo: null,
    isUnchanged: () => relocation.isUnchanged,
    onEnd: () => {
      for (const key of keys) busyVolumes.delete(key)
    },
    action,
  }
}

const MOUNTS = ['TaskTemplate', 'ContainerSpec', 'Mounts']
const NO_COPY = ['VolumeOptions', 'NoCopy']
const OPTIONS = ['VolumeOptions', 'DriverConfig', 'Options']

const createStep = (title: string, work: (signal: AbortSignal, tools: StepTools) => Promise<void>): Step => ({
  title,
  async *run(tools, signal) {
    yield { detail: title }
    try {
      await work(signal, tools)
    } catch (error) {
      if (!signal.aborted) throw error
    }
    return signal.aborted ? { state: 'stopped' } : { state: 'done', detail: '' }
  },
})

class Relocation {
  readonly #plan: RelocationPlan
  readonly #tools: RelocationTools
  readonly #notes = new Set<string>()
  readonly #nodes: readonly NodeRelocation[]
  readonly #readBatch = createBatchReader()
  /** While the volumes are `mixed`, no service may start. */
  #phase: 'testing' | 'stopping' | 'mixed' | 'changed'

  constructor(action: RelocateAction, plan: RelocationPlan, tools: RelocationTools) {
    this.#plan = plan
    this.#tools = tools
    this.#nodes = [...new Set(plan.volumes.flatMap(({ nodes }) => nodes))].map(
      (node) => new NodeRelocation(node, action, plan, tools),
    )
    this.#phase = plan.stops.some(({ unfinished }) => unfinished.length > 0) ? 'mixed' : 'testing'
    if (plan.unreachable.length > 0) this.#notes.add(describeUnreachable(plan))
  }

  listSteps(): Step[] {
    const { stops } = this.#plan
    return [
      this.#testStep(),
      ...stops.map((user) => this.#stopStep(user)),
      this.#releaseStep(),
      this.#recreateStep(),
      this.#updateStep(),
      ...stops.map((user) => this.#startStep(user)),
    ]
  }

  done(): string {
    const results = this.#plan.volumes.map(({ name, location }) => `${name} now uses ${location}`)
    return [formatList(results), ...this.#notes].join('. ')
  }

  get isUnchanged(): boolean {
    return this.#phase === 'testing'
  }

  describeState(): string {
    if (this.#phase === 'changed') return this.done()
    if (this.#phase === 'testing') return 'Nothing was changed'
    if (this.#mayStart()) return 'No volume was changed'
    const { stops } = this.#plan
    return stops.length === 0
      ? 'Run this action again to finish'
      : `${formatUsers(stops)} will stay stopped until you run this action again`
  }

  /** A task that starts on a dead or stale share would block the next attempt. */
  #mayStart(): boolean {
    return (
      this.#phase === 'changed' ||
      (this.#phase === 'stopping' && !this.#nodes.some(({ isBroken }) => isBroken))
    )
  }

  /** Names the node in an error. */
  #onNodes(work: (node: NodeRelocation) => Promise<void>): Promise<void> {
    return forEachConcurrent(this.#nodes, MAX_PARALLEL_NODES, (each) =>
      work(each).catch((error: unknown) => {
        const { hostname } = each.node
        if (!(error instanceof AppError) || error.message.includes(hostname)) throw error
        throw new AppError(error.code, `${hostname}: ${error.message}`, { hint: error.hint, cause: error })
      }),
    )
  }

  #testStep(): Step {
    return createStep('Test the location', async (signal) => {
      await this.#onNodes((node) => node.test(signal))
      await this.#onNodes((node) => node.prepareStop(signal))
    })
  }

  #stopStep({ service, volumes }: VolumeUser): Step {
    const moves = this.#plan.volumes
      .filter(({ name }) => volumes.includes(name))
      .map(({ name, location, options }) => ({
        name,
        location,
        mountOptions: maskOptionValue(options['o'] ?? ''),
      }))
    const step = stopStep(service, this.#tools, (spec) =>
      rawSpec.parse(withPath(spec, ['Labels', RELOCATING_LABEL], JSON.stringify(moves))),
    )
    return {
      title: step.title,
      run: (tools, signal) => {
        if (this.#phase === 'testing') this.#phase = 'stopping'
        return step.run(tools, signal)
      },
    }
  }

  #releaseStep(): Step {
    const graceNs = this.#plan.stops.map(
      ({ raw }) => raw.Spec.TaskTemplate.ContainerSpec?.StopGracePeriod ?? 0,
    )
    const timeoutMs = Math.max(0, ...graceNs) / 1e6 + RELEASE_TIMEOUT_MS
    const service = this.#plan.stops.map(({ raw }) => raw.ID)
    const unreachable = this.#plan.unreachable.filter(({ state }) => state === 'ready')
    return createStep('Wait for the containers to exit', async (signal, tools) => {
      await this.#onNodes((node) => node.release(timeoutMs, (each) => tools.engine(each), signal))
      if (unreachable.length === 0 || service.length === 0) return
      await waitUntil({
        read: async () => readMountedTasks(await tools.engine(signal), { service }, signal),
        isDone: (tasks) =>
          !tasks.some(
            ({ nodeId, state }) =>
              ['starting', 'running'].includes(state) && unreachable.some(({ id }) => id === nodeId),
          ),
        intervalMs: POLL_INTERVAL_MS,
        timeoutMs,
        timeoutError: () => stallError(timeoutMs, 'a task on an unreachable node is still running'),
        signal,
      })
    })
  }

  #recreateStep(): Step {
    return createStep('Recreate the volumes', async (signal, tools) => {
      this.#phase = 'mixed'
      // Record the move first, because a second run may no longer find the old location.
      for (const volume of this.#plan.volumes) this.#moveBackups(volume)
      await this.#onNodes((node) => node.recreate((each) => tools.engine(each), signal))
    })
  }

  #moveBackups({ name, location, options, previous }: PlannedVolume): void {
    const at = (each: typeof options) => ({
      volume: name,
      hostname: '',
      reference: '',
      share: shareOf('local', each) ?? '',
    })
    // An unfinished run may have moved the backups to a location that no node received.
    const abandoned = this.#plan.stops
      .flatMap(({ unfinished }) => unfinished)
      .find((move) => move.name === name && move.location !== location)?.location
    for (const old of [...previous.values(), ...(abandoned ? [withLocation(options, abandoned)] : [])])
      this.#tools.moveBackupHistory({ services: [], source: at(old), target: at(options) })
  }

  #updateMounts(spec: RawSpec): RawSpec {
    const mounts = mountsOf(spec).map((mount) => {
      const volume = this.#plan.volumes.find(({ name }) => name === mount.Source)
      if (volume === undefined) return mount
      const isExternal = mount.VolumeOptions?.DriverConfig?.Options?.['device'] === undefined
      const moved = isExternal ? mount : withPath(mount, OPTIONS, volume.options)
      if (
        mount.VolumeOptions?.NoCopy === true ||
        !this.#nodes.some(({ needsNoCopy }) => needsNoCopy.has(volume.name))
      )
        return moved
      this.#notes.add(
        `The server squashes root, so ${volume.name} is now mounted with nocopy. Add that option to your stack files`,
      )
      return withPath(moved, NO_COPY, true)
    })
    return rawSpec.parse(withPath(spec, MOUNTS, mounts))
  }

  #updateStep(): Step {
    const { users, stacks, fileChange } = this.#plan
    const step = createStep('Update the services', async (signal, tools) => {
      for (const { service } of users) {
        const apply = ({ Spec }: RawService): RawSpec => this.#updateMounts(Spec)
        await runToEnd(
          retryRequest(tools, signal, (engine, each) =>
            orNull(updateServiceSpec(engine, service.id, { apply }, each)),
          ),
        )
        signal.throwIfAborted()
      }
      this.#phase = 'changed'
      const context = { engine: await tools.engine(signal), tools: this.#tools, signal }
      for (const stack of fileChange.stackFile ? stacks : []) {
        const result = await this.#tools.stackFile
          .saveRotation(context, fileChange, stack)
          .catch((error: unknown) => error)
        if (result instanceof Error)
          this.#notes.add(
            `Change the location in the file of ${stack} too. ${errorMessage(result).replace(/\.$/, '')}`,
          )
      }
    })
    return { ...step, id: 'update' }
  }

  #startStep({ service: { id, name }, volumes }: VolumeUser): Step {
    const mayStart = () => this.#mayStart()
    const prepare = async (engine: Engine, signal: AbortSignal): Promise<Step | null> => {
      const raw = await orNull(readService(engine, id, signal))
      if (raw === null || !isStoppedSpec(raw.Spec)) return null
      // The preflight keeps a service that also has local data on its nodes.
      const services = [{ ...toSpecChange(raw, toStartedSpec(raw.Spec)), replacedVolumes: volumes }]
      const pass = await this.#tools.preflight({ services, managesStack: true }, { engine, signal })
      return startStep(normalizeService(raw), pass.willPin(id), this.#readBatch)
    }
    return {
      title: `Start ${name}`,
      needs: ['update'],
      always: true,
      async *run(tools, signal) {
        if (!mayStart()) return { state: 'skipped', detail: 'Not started' }
        const step = yield* retryRequest(tools, signal, prepare)
        if (step === null) return { state: 'stopped' }
        return step.value === null
          ? { state: 'skipped', detail: 'Not stopped' }
          : yield* step.value.run(tools, signal)
      },
    }
  }
}
