// Rolls back the services that an automatic deploy changed. The rollback is skipped if it could harm data or
// restore the wrong version.
import { isDeepStrictEqual } from 'node:util'
import { upgradesItsData } from '#shared/databases/databasePorts.ts'
import { AppError } from '#shared/errors.ts'
import { runsToCompletion, type Service } from '#shared/model/swarm/service.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { runToEnd, watch } from '#core/actions/steps.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { watchServiceUpdate } from '#core/actions/watchServiceUpdate.ts'
import { rawService, type RawSpec } from '#core/state/read/rawService.ts'
import { listRawServices } from '#core/state/read/rawServices.ts'
import { rollbackService } from '../services/index.ts'
import type { RollBack } from './checkSitesAfterDeploy.ts'
import type { SpecChange } from '#core/actions/proposal.ts'
import { assertAccepted, createPreflightContext, runPreflight } from '../preflight/index.ts'

const REQUEST_TIMEOUT_MS = 100_000

/**
 * Returns the parts of a spec that identify the deployed version. Replicas and placement are ignored, because
 * autoscaling and temporary placement constraints change them without a deploy.
 */
const versionOf = ({ Labels, TaskTemplate }: RawSpec) => [Labels, { ...TaskTemplate, Placement: null }]
const isSameVersion = (a: RawSpec, b: RawSpec): boolean => isDeepStrictEqual(versionOf(a), versionOf(b))

export async function prepareRollback(
  services: readonly Service[],
  cluster: StepTools,
  tools: ActionTools,
  prepareSignal: AbortSignal,
): Promise<RollBack> {
  // Exclude jobs and databases. A rollback would run a job again. A database may already have upgraded its
  // data files.
  const ids = services
    .filter((each) => !runsToCompletion(each) && each.database === undefined && !upgradesItsData(each))
    .map(({ id }) => id)
  const read = async (signal: AbortSignal) =>
    ids.length === 0
      ? []
      : (await listRawServices(await cluster.engine(signal), ids, signal)).map((each) =>
          rawService.parse(each),
        )
  const originals = new Map((await read(prepareSignal)).map(({ ID, Spec }) => [ID, Spec]))

  return async (stop) => {
    const signal = withTimeout(stop, REQUEST_TIMEOUT_MS)
    const changes = (await read(signal)).flatMap(
      ({ ID: id, Spec: spec, PreviousSpec: previous }): SpecChange[] => {
        const original = originals.get(id)
        if (original === undefined || isSameVersion(original, spec)) return []
        if (!previous || !isSameVersion(original, previous))
          throw new AppError('engine.conflict', `${spec.Name} was changed again after this deploy.`)
        return [
          {
            id,
            name: spec.Name,
            before: spec,
            after: previous,
            restarts: true,
            isRollback: true,
            mayMove: true,
          },
        ]
      },
    )
    if (changes.length === 0)
      throw new AppError('operation.failed', 'None of the changed services can be rolled back safely.')
    const engine = await cluster.engine(signal)
    const context = { ...(await createPreflightContext({ engine, tools, signal })), isUnattended: true }
    assertAccepted((await runPreflight({ services: changes, skipsFiles: true }, context)).problems, {
      isRule: true,
    })
    const started = []
    for (const { id, name } of changes) {
      const { follow } = await rollbackService(engine, { kind: 'service.rollback', service: id }, signal)
      started.push({ name, follower: watchServiceUpdate(id, 'rollback' in follow && follow.rollback) })
    }
    for (const { name, follower } of started) {
      const outcome = await runToEnd(watch(cluster, stop, follower))
      if (outcome?.state !== 'converged')
        throw new AppError(
          'operation.failed',
          `${name}: ${outcome?.detail ?? 'Docker is still rolling back'}`,
        )
    }
    return changes.map(({ name }) => name)
  }
}
