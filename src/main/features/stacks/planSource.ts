// Loads a stack's files, creates a plan, and holds the plan until it is deployed.
import { AppError } from '../../../shared/errors.ts'
import type {
  ComposeProblem,
  PlanFinding,
  StackCheck,
  StackPlan,
  StackSource,
} from '../../../shared/model/stack.ts'
import { engineName } from '../../core/compose/convert/converting.ts'
import { loadApart } from '../../core/compose/loadApart.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { RegistryLogins } from '../../core/images/credentials.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { declaredPlace } from './declaredPlaces.ts'
import { itemsWithout, secretValues } from './filledIn.ts'
import { refuseLost, type LostVariables } from './earlierVariables.ts'
import type { HeldPlan } from './heldPlans.ts'
import { stable } from '../../../shared/util/json.ts'
import { makePlan } from './makePlan.ts'
import type { KeptRevision } from './revisionTable.ts'
import { storedSource } from './secretFiles.ts'
import { isAsMarked } from './secretMarks.ts'
import { marksOf, type StackTools } from './stackTools.ts'

export interface PlanAsk {
  readonly connectionId: string
  readonly stack: string
  readonly source: StackSource
  /** Inherited variables whose values are no longer available. */
  readonly lost?: LostVariables | null
  readonly prune: boolean
  readonly resolveImage: StackPlan['resolveImage']
  /** Set for a rollback. Pins that revision's images and suppresses the warning about outdated files. */
  readonly goesBackTo?: KeptRevision
  /** A rule deploys the plan, so services that do not differ are not sent. */
  readonly isUnattended?: boolean
}

export interface PlanSurroundings {
  readonly engine: Engine
  /** Must already be synced with the cluster. */
  readonly state: ClusterState
  readonly logins: RegistryLogins
  readonly stacks: StackTools
}

/** Errors: `compose.invalid` with `details.problems`, or any Docker error. */
export async function planSource(
  { engine, state, logins, stacks }: PlanSurroundings,
  ask: PlanAsk,
  signal: AbortSignal,
): Promise<HeldPlan> {
  const { file, problems, check } = await loadApart(ask.source, signal)
  const asked = file?.read.variables ?? new Set(check.variables.map(({ name }) => name))
  if (ask.lost) refuseLost(ask.lost, asked, check)
  const errors = problems.filter(({ severity }) => severity === 'error')
  if (file === null || errors.length > 0) throw invalidFiles(problems, ask.stack)
  // The plan holds the files in their stored form. Secret values exist only in its requests.
  const source = storedSource(ask.source, file)
  const goneSecrets = new Set(
    Object.entries(file.secrets).flatMap(([key, secret]) =>
      secret.file !== undefined && secret.data === undefined ? [engineName(ask.stack, key, secret)] : [],
    ),
  )
  const history = stacks.revisions.list(state.info?.swarmId ?? '', ask.stack)
  const marks = marksOf(history, stacks.marks)
  const held = await makePlan(
    {
      engine,
      state,
      logins,
      history,
      uses: () => stacks.images.of(state.info?.swarmId ?? ''),
      scaledByLoad: stacks.scaledByLoad(ask.connectionId),
      lastLocation: (serviceId) => stacks.lastLocation(ask.connectionId, serviceId),
      nodes: (wish) => stacks.nodes(ask.connectionId, ask.stack, wish, signal),
    },
    {
      ...ask,
      source,
      files: ask.source.files,
      file,
      secretGiven: (name) => !goneSecrets.has(name),
      isSameSecret: (id, data) => isAsMarked(marks, id, data),
      findings: [
        ...(ask.goesBackTo !== undefined ? [] : olderFile(source, history)),
        ...problems.flatMap((problem) => (problem.severity === 'warning' ? [asFinding(problem)] : [])),
      ],
    },
    signal,
  )
  const services = new Map(check.services.map(({ name, place }) => [`${ask.stack}_${name}`, place]))
  const placeOf = (finding: PlanFinding): PlanFinding['place'] => {
    const { item, kind = 'service', place } = finding
    if (place !== null || item === null) return place
    return kind === 'service' ? (services.get(item) ?? null) : declaredPlace(file, source, ask.stack, finding)
  }
  // Live specs contain variable values from earlier deploys, which must be masked too.
  const before = history.map(({ revision, document }) => ({
    ...document.source,
    env: { ...stacks.variables.kept(revision.id, document.variables) },
  }))
  const placed: HeldPlan = {
    ...held,
    unsetVariables: findUnsetVariables(problems, check),
    plan: {
      ...held.plan,
      items: itemsWithout(secretValues([source, ...before]), held.plan.items),
      findings: held.plan.findings.map((each) => ({ ...each, place: placeOf(each) })),
    },
  }
  stacks.plans.hold(placed)
  return placed
}

/** A variable that is only passed through, as in `environment: [DEBUG]`, is optional and has no warning. */
function findUnsetVariables(problems: readonly ComposeProblem[], { variables }: StackCheck): string[] {
  const warned = new Set(
    problems.flatMap(({ code, place }) => (code === 'compose.variableUnset' ? stable(place) : [])),
  )
  return variables
    .filter(({ places }) => places.some((place) => warned.has(stable(place))))
    .map(({ name }) => name)
}

/** The message shows the first error. `details.problems` lists all problems. */
export function invalidFiles(problems: readonly ComposeProblem[], stack: string): AppError {
  const errors = problems.filter(({ severity }) => severity === 'error')
  const [first] = errors
  const where = first?.place ? ` (${first.place.file}, line ${first.place.line})` : ''
  const more = errors.length > 1 ? ` And ${errors.length - 1} more.` : ''
  return new AppError(
    'compose.invalid',
    first === undefined ? `The files of ${stack} cannot be read.` : `${first.message}${where}${more}`,
    { ...(first?.hint ? { hint: first.hint } : {}), details: { problems } },
  )
}

/** Anything that Docker would reject blocks the plan, so that a deploy does not fail halfway. */
const asFinding = ({ code, message, hint, place }: ComposeProblem): PlanFinding => ({
  severity: code === 'compose.engineRefuses' ? 'error' : 'warning',
  code,
  message,
  hint,
  item: null,
  place,
})

/** Warns if the files match a superseded revision. */
function olderFile(source: StackSource, history: readonly KeptRevision[]): PlanFinding[] {
  const [newest, ...older] = history
  const key = (of: StackSource): string =>
    stable([
      of.compose,
      of.profiles,
      [...of.files].sort((a, b) => (a.path < b.path ? -1 : 1)).map(({ path, text }) => [path, text]),
    ])
  if (newest === undefined || key(newest.document.source) === key(source)) return []
  const same = older.find(({ document }) => key(document.source) === key(source))
  if (same === undefined) return []
  return [
    {
      severity: 'warning',
      code: 'plan.olderFile',
      message: `These files match revision ${same.revision.number}, but revision ${newest.revision.number} has been deployed since.`,
      hint: 'Deploy them only if you want to roll back.',
      item: null,
      place: null,
    },
  ]
}
