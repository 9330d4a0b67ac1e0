// Waits for a new version to start. If it fails, explains why from its listening ports or its last log lines.
import type { AppRecord } from '../../../shared/apps/appRecord.ts'
import { AppError } from '../../../shared/errors.ts'
import type { StepTools } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { followService } from '../../core/actions/followService.ts'
import type { Follower } from '../../core/actions/sighting.ts'
import { watch, type Glimpse } from '../../core/actions/steps.ts'
import { isPath } from './healthCheck.ts'
import { lastWords } from './linesOf.ts'
import { portFinding, watchPort, type PortFinding } from './watchPort.ts'

export interface NewVersion {
  readonly service: { readonly id: string; readonly name: string }
  readonly image: string
  readonly check: Pick<AppRecord, 'port' | 'healthCheck'>
  /** The service was just created. For an existing service, a failure is followed until Docker has rolled back. */
  readonly isNew: boolean
}

/** `finding` describes a problem with the app's port. */
export type Start =
  | { readonly state: 'runs'; readonly finding: PortFinding | null }
  | { readonly state: 'failed'; readonly finding: PortFinding | null; readonly error: AppError }
  | { readonly state: 'superseded'; readonly detail: string }
  | { readonly state: 'stopped' }

export async function* followVersion(
  { service, image, check, isNew }: NewVersion,
  around: StepTools,
  tools: Pick<ActionTools, 'nodeHost'>,
  ending: AbortSignal,
): AsyncGenerator<Glimpse, Start> {
  // An empty health check marks an app that serves no requests.
  const port = check.healthCheck === '' ? null : check.port
  const ports = watchPort({ id: service.id, image, port }, around, tools)
  const follower = followService(service.id, false)
  const look: Follower['look'] = async (...around) => {
    const seen = await follower.look(...around)
    const { done, total } = seen.progress ?? { done: 0, total: 0 }
    if (seen.state !== 'running' || done === total || !ports.failsCheck) return seen
    const finding = port === null ? null : portFinding(ports.found, port)
    return { ...seen, detail: `${seen.detail}. ${finding?.text ?? checkedSoFar(check)}` }
  }
  try {
    const until = isNew ? AbortSignal.any([ending, ports.isElsewhere]) : ending
    const ended = yield* watch(around, until, { ...follower, look })
    if (ending.aborted) return { state: 'stopped' }
    if (ended?.state === 'superseded') return { state: 'superseded', detail: ended.detail }
    if (ended?.state === 'converged') await ports.settled(ending)
    const finding = port === null ? null : portFinding(ports.found, port)
    if (ended?.state === 'converged') return { state: 'runs', finding }
    if (finding !== null) {
      const error = new AppError('engine.failed', `${finding.text}.`, { hint: portHint(finding) })
      return { state: 'failed', finding, error }
    }
    const why = ended?.detail ?? 'failed to start'
    const said = await lastWords(await around.engine(ending), service.id, ending)
    yield { detail: why, log: said }
    const output = said.length === 0 ? '' : `Last output: ${said.join(' ⏎ ').slice(-600)}`
    const error = /unhealthy container/.test(why)
      ? new AppError('engine.failed', `${service.name} fails its health check: ${checked(check)}.`, {
          hint: `Fix the app, or change the health check in its settings. ${output}`.trimEnd(),
        })
      : new AppError('engine.failed', `${service.name}: ${why}.`, output === '' ? {} : { hint: output })
    return { state: 'failed', finding, error }
  } finally {
    ports.stop()
  }
}

/** If the app has no health check configured, the failing check must be the image's. */
function checked({ healthCheck, port }: NewVersion['check']): string {
  if (healthCheck === undefined) return 'the check built into its image'
  return isPath(healthCheck)
    ? `GET ${healthCheck} on port ${port} has not succeeded`
    : `“${healthCheck}” has failed`
}

function checkedSoFar(check: NewVersion['check']): string {
  const { healthCheck = 'port' } = check
  if (healthCheck === 'port') return 'The health check has not passed yet'
  return `${checked(check)} ${isPath(healthCheck) ? 'yet' : 'so far'}`
}

const portHint = ({ instead }: PortFinding): string =>
  instead === null
    ? 'Set the port that the app listens on. If it serves no requests, leave its health check empty.'
    : `Set its port to ${instead}.`
