// Switches a service to another volume, without changing the rest of its spec.
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { AppError } from '#shared/errors.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import type { ActionTools, StackFileResult } from '#core/actions/actionTools.ts'
import { formatList } from '#core/actions/previewText.ts'
import { watchServiceUpdate } from '#core/actions/watchServiceUpdate.ts'
import { readTasks } from '#core/actions/readTasks.ts'
import type { PollStatus } from '#core/actions/progressPoller.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import { watch, type StepProgress, type Outcome, type Step } from '#core/actions/steps.ts'
import type { Engine } from '#core/docker/engine.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import { readService, type RawSpec } from '#core/state/read/rawService.ts'
import { updateServiceSpec } from '../../services/index.ts'
import { readServiceMounts } from '../mounts/serviceMounts.ts'
import type { VolumeSpec } from '../volumes/volumeApi.ts'
import { nodeReference } from '#shared/swarm/nodeIdentity.ts'
import { mountsOf, type MountSpec } from '#shared/services/dockerSpec.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'

export interface VolumeMove {
  readonly from: string
  readonly to: VolumeSpec
  /** Adds `nocopy` to the mounts. */
  readonly noCopy?: boolean
  /** New placement constraints for the service. Set if the new volume is on another node. */
  readonly constraints?: readonly string[]
  /** IDs of the nodes that have the new volume. Defaults to the nodes that satisfy `constraints`. */
  readonly nodeIds?: readonly string[]
}

/** Reads the stack file before the volume is switched. Returns a function that saves the change to that file. */
export type PrepareFileSave = (
  engine: Engine,
  signal: AbortSignal,
) => Promise<(specs: readonly [RawSpec, RawSpec]) => Promise<StackFileResult>>

export function moveServiceStep(
  { id, name }: { readonly id: string; readonly name: string },
  move: VolumeMove,
  onDone: (fileWarnings: readonly string[], hostWarnings: readonly string[]) => void,
  prepareSave: PrepareFileSave,
  rules: Pick<ActionTools, 'followMove' | 'followMoveOnHost'>,
): Step {
  return {
    title: `Move ${name}`,
    async *run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      let fileResult: StackFileResult = { warnings: [] }
      // `saveFile` and `originalSpec` are declared outside the request callback so that retries reuse their
      // values.
      let saveFile: Awaited<ReturnType<PrepareFileSave>> | undefined
      let originalSpec: RawSpec | undefined
      try {
        const started = yield* retryRequest(tools, signal, async (engine, requestSignal) => {
          saveFile ??= await prepareSave(engine, requestSignal)
          const { Spec: current } = await readService(engine, id, requestSignal)
          const before = (originalSpec ??= current)
          if (mountsVolume(current, move.from)) await switchVolume(engine, id, move, requestSignal)
          return before
        })
        if (started === null) return { state: 'stopped' }
        if (saveFile !== undefined && mountsVolume(started.value, move.from))
          fileResult = await saveFile([started.value, movedSpec(started.value, move)])
      } catch (error) {
        if (!isNotFound(error)) throw error
        return { state: 'skipped', detail: 'The service has been removed' }
      }
      let result: PollStatus | null = null
      try {
        // Do not wait for jobs. They can take hours, or depend on a service that is still stopped.
        result = yield* watch(tools, signal, watchServiceUpdate(id, false, { skipJob: true }))
      } finally {
        fileResult.onEnd?.(
          result?.state ?? 'detached',
          result?.detail ?? 'Swarmdeck stopped tracking the update before it finished',
        )
      }
      // Point the backup rules at the new volume, unless the service was rolled back to the old volume.
      const { changedRules, hostWarnings } =
        result?.state === 'rolledBack'
          ? { changedRules: [], hostWarnings: [] }
          : await updateBackupRules(move, result?.state === 'converged', rules, tools)
      if (changedRules.length > 0)
        yield {
          detail: 'Updating backup rules',
          log: [`Updated the backup rules ${formatList(changedRules)}`],
        }
      if (hostWarnings.length > 0) yield { detail: 'Updating backup rules', log: [...hostWarnings] }
      if (result === null) return { state: 'stopped' }
      if (result.state === 'converged') {
        onDone(fileResult.warnings, hostWarnings)
        return { state: 'done', detail: [result.detail, ...fileResult.warnings].join('. ') }
      }
      if (result.state === 'superseded') return { state: 'skipped', detail: result.detail }
      throw new AppError('engine.failed', `${name} is not running with the new volume. ${result.detail}.`, {
        hint:
          result.state === 'rolledBack'
            ? `The service was rolled back and uses ${move.from} again.`
            : 'Check the service, then roll it back or correct the new volume’s options.',
      })
    },
  }
}

const USAGE_TIMEOUT_MS = 15_000

/** Points the backup rules at the new volume. */
async function updateBackupRules(
  { from, to, constraints, nodeIds }: VolumeMove,
  isComplete: boolean,
  { followMove, followMoveOnHost }: Pick<ActionTools, 'followMove' | 'followMoveOnHost'>,
  tools: StepTools,
): Promise<{ changedRules: readonly string[]; hostWarnings: readonly string[] }> {
  const all = [...tools.state().nodes.values()]
  const nodes = all
    .filter(
      (node) =>
        nodeIds?.includes(node.id) ?? (constraints !== undefined && meetsConstraints(node, constraints)),
    )
    .map((node) => ({
      id: node.id,
      hostname: node.hostname,
      reference: nodeReference(node, tools.state().nodes),
    }))
  const isOldInUse = async (): Promise<boolean> => {
    const signal = abortAfter(USAGE_TIMEOUT_MS)
    const engine = await tools.engine(signal)
    const users = (await readServiceMounts(engine, signal)).get(from) ?? []
    if (users.length === 0 || from !== to.name) return users.length > 0
    // The old and new volumes have the same name, so tell them apart by node. Tasks outside the destination
    // nodes use the old volume.
    const filters = { service: users.map(({ id }) => id), 'desired-state': ['running'] }
    const tasks = await readTasks(engine, filters, signal)
    return tasks.some(({ nodeId }) => nodeId !== null && !nodes.some(({ id }) => id === nodeId))
  }
  // If the check fails, assume that the old volume is still in use, so that both volumes are backed up.
  const isInUse = !isComplete || (await isOldInUse().catch(() => true))
  const move = { from, to: to.name, nodes, isOldInUse: isInUse }
  return { changedRules: followMove(move), hostWarnings: (await followMoveOnHost?.(move)) ?? [] }
}

function hasPlainDriver({ VolumeOptions }: MountSpec): boolean {
  const { Name, Options } = VolumeOptions?.DriverConfig ?? {}
  return (Name || 'local') === 'local' && Object.keys(Options ?? {}).length === 0
}

export function movedSpec(spec: RawSpec, { from, to, noCopy, constraints }: VolumeMove): RawSpec {
  const isPlain = to.driver === 'local' && Object.keys(to.options).length === 0
  const moved = mountsOf(spec).map((each) => {
    if (each.Type !== 'volume' || each.Source !== from) return each
    // Keep the mount unchanged if only the node changes.
    if (to.name === from && isPlain && hasPlainDriver(each)) return each
    const { DriverConfig: _, Labels: __, ...otherOptions } = each.VolumeOptions ?? {}
    const options = {
      ...otherOptions,
      ...(noCopy === true && { NoCopy: true }),
      ...(isPlain ? {} : { DriverConfig: { Name: to.driver, Options: to.options } }),
      ...(Object.keys(to.labels).length === 0 ? {} : { Labels: to.labels }),
    }
    const { VolumeOptions: ___, ...rest } = each
    return {
      ...rest,
      Source: to.name,
      ...(Object.keys(options).length === 0 ? {} : { VolumeOptions: options }),
    }
  })
  return {
    ...spec,
    TaskTemplate: {
      ...spec.TaskTemplate,
      ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, Mounts: moved },
      ...(constraints === undefined
        ? {}
        : { Placement: { ...spec.TaskTemplate.Placement, Constraints: [...constraints] } }),
    },
  }
}

const mountsVolume = (spec: RawSpec, volume: string): boolean =>
  mountsOf(spec).some(({ Type, Source }) => Type === 'volume' && Source === volume)

async function switchVolume(
  engine: Engine,
  id: string,
  move: VolumeMove,
  signal: AbortSignal,
): Promise<void> {
  await updateServiceSpec(
    engine,
    id,
    {
      apply: ({ Spec: spec }) => {
        if (!mountsVolume(spec, move.from))
          throw new AppError('engine.conflict', `${spec.Name} no longer mounts ${move.from}.`)
        return movedSpec(spec, move)
      },
    },
    signal,
  )
}
