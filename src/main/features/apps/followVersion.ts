// Follows the service of a new version until it runs, and says why it does not: by its port, else by its last output.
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
  /** Nothing ran there before: else the engine rolls back by itself, and the version is followed until it has. */
  readonly isNew: boolean
}

/** `finding`: what is wrong with its port. */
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
  // An app that takes no requests says so by having no check.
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
    const why = ended?.detail ?? 'it does not start'
    const said = await lastWords(await around.engine(ending), service.id, ending)
    yield { detail: why, log: said }
    const output = said.length === 0 ? '' : `Its last output: ${said.join(' ⏎ ').slice(-600)}`
    const error = /unhealthy container/.test(why)
      ? new AppError('engine.failed', `${service.name} fails its health check: ${checked(check)}.`, {
          hint: `Correct the app, or the health check in its settings. ${output}`.trimEnd(),
        })
      : new AppError('engine.failed', `${service.name}: ${why}.`, output === '' ? {} : { hint: output })
    return { state: 'failed', finding, error }
  } finally {
    ports.stop()
  }
}

/** What a health check found. Without one of the app's own, it is that of the image. */
function checked({ healthCheck, port }: NewVersion['check']): string {
  if (healthCheck === undefined) return 'the one that its image brings'
  return isPath(healthCheck)
    ? `GET ${healthCheck} on port ${port} gets no good answer`
    : `“${healthCheck}” fails`
}

function checkedSoFar(check: NewVersion['check']): string {
  const { healthCheck = 'port' } = check
  if (healthCheck === 'port') return 'The health check fails so far'
  return `${checked(check)} ${isPath(healthCheck) ? 'yet' : 'so far'}`
}

const portHint = ({ instead }: PortFinding): string =>
  instead === null
    ? 'Set the port that it listens on. An app that takes no requests needs an empty health check.'
    : `Set its port to ${instead}.`
