// Records a deploy as a revision, and saves its outcome when it finishes.
import type { Action } from '../../../shared/actions/index.ts'
import type { OperationState } from '../../../shared/model/operation.ts'
import { lastReadFromGit, type StackRevision, type StackSource } from '../../../shared/model/stack.ts'
import { imageOf } from '../../core/compose/convert/updateSpec.ts'
import type { StepSighting } from '../../core/actions/accepted.ts'
import type { HeldPlan, WantedObject } from './heldPlans.ts'
import { stable, textOf } from '../../../shared/util/json.ts'
import { errorMessage } from '../../../shared/util/errorMessage.ts'
import type { LiveSwarm } from './liveStack.ts'
import type { KeptRevision, NewRevision, Outcome } from './revisionTable.ts'
import { withoutSecrets } from './secretFiles.ts'
import { markOf } from './secretMarks.ts'
import { marksOf, type StackTools } from './stackTools.ts'
import { standingDeploys } from './standingDeploys.ts'
import type { StackActionTools } from './tools.ts'

export interface Recorded {
  /** Rolls back to the previous revision, or removes the stack if it is new. */
  readonly undo: Action | null
  readonly settle: (sightings: AsyncIterable<StepSighting>) => AsyncIterable<StepSighting>
  /** Call for each secret or config that Docker accepts, so that later plans can detect a changed secret. */
  readonly onObject: (object: WantedObject, id: string) => void
  /** Call with a service's new registry credentials, or with '' if it has none or was rolled back. */
  readonly onLogin: (id: string, login: string) => void
}

export async function recorded(
  held: HeldPlan,
  { stacks, caller }: Pick<StackActionTools, 'stacks' | 'caller'>,
  live: LiveSwarm,
): Promise<Recorded> {
  const { plan, swarmId, source } = held
  const { stack } = plan
  const history = stacks.revisions.list(swarmId, stack)
  const before = standingDeploys(history, live, stack).whole
  const count = (...verbs: readonly string[]): number =>
    plan.items.filter(({ verb }) => verbs.includes(verb)).length
  const document: NewRevision['document'] = {
    source: withoutSecrets(source, held.secretFiles),
    secretFiles: [...held.secretFiles],
    variables: Object.keys(source.env),
    plan,
    digests: Object.fromEntries(Object.entries(held.digests).map(([name, fields]) => [name, { ...fields }])),
    images: Object.fromEntries(held.services.map(({ name, spec }) => [name, imageOf(spec)])),
    created: count('create'),
    updated: count('update', 'replace'),
    removed: count('remove'),
  }
  // Carry existing fingerprints forward, or they would be lost when old revisions are pruned.
  const isLive = new Set([...live.services, ...live.secrets].map(({ id }) => id))
  const marks = Object.fromEntries(
    Object.entries(marksOf(history, stacks.marks)).filter(([id]) => isLive.has(id)),
  )
  const onObject: Recorded['onObject'] = ({ kind, body }, id) => {
    const data = textOf(body['Data'])
    if (kind === 'secret' && data !== '') marks[id] = markOf(data)
  }
  const onLogin: Recorded['onLogin'] = (id, login) => {
    marks[id] = markOf(login)
  }
  const keepMarks = (revisionId: string) => (): Promise<void> => stacks.marks.keep(revisionId, marks)
  // Redeploying the same files without changes does not create a revision.
  const changes = document.created + document.updated + document.removed > 0
  const newest = history[0]
  if (
    !changes &&
    newest !== undefined &&
    newest === before &&
    newest.revision.outcome === 'converged' &&
    isSameSource(history, document.source)
  ) {
    // The variables were lost, and the user has entered them again.
    if (stacks.variables.kept(newest.revision.id, newest.document.variables) === null)
      await stacks.variables.keep(newest.revision.id, source.env)
    const keep = keepMarks(newest.revision.id)
    return { undo: null, settle: (sightings) => settling(() => {}, keep, sightings), onObject, onLogin }
  }
  const revision = await addRevision(
    stacks,
    swarmId,
    { stack, who: caller.user, via: caller.via, document },
    source.env,
  )
  const isNew =
    !live.services.some((each) => each.stack === stack) && !live.networks.some((each) => each.stack === stack)
  return {
    undo: undoOf(),
    settle: (sightings) =>
      settling(
        (outcome, detail) => stacks.revisions.settle(revision.id, outcome, detail),
        keepMarks(revision.id),
        sightings,
      ),
    onObject,
    onLogin,
  }

  function undoOf(): Action | null {
    if (!changes) return null
    if (isNew) return { kind: 'stack.remove', stack, volumes: [] }
    return before === null ? null : { kind: 'stack.restore', stack, revision: before.revision.id }
  }
}

/** Reading the same commit again is no change, unless it ends a rollback. */
function isSameSource(history: readonly KeptRevision[], source: StackSource): boolean {
  const sources = history.map(({ document }) => document.source)
  const [newest] = sources
  if (newest?.git === undefined || source.git === undefined || lastReadFromGit(sources) !== newest.git)
    return stable(newest) === stable(source)
  return (
    stable(newest) ===
    stable({
      ...source,
      git: { ...source.git, ...(newest.git.readAt !== undefined && { readAt: newest.git.readAt }) },
    })
  )
}

/** Also stores the revision's variables, and deletes the variables of pruned revisions. */
export async function addRevision(
  { revisions, variables }: Pick<StackTools, 'revisions' | 'variables'>,
  swarmId: string,
  given: NewRevision,
  env: Readonly<Record<string, string>>,
): Promise<StackRevision> {
  const history = revisions.list(swarmId, given.stack)
  const revision = revisions.add(swarmId, given)
  await variables.keep(revision.id, env)
  for (const { revision: old } of history) if (revisions.get(old.id) === null) variables.forget(old.id)
  return revision
}

async function* settling(
  write: (outcome: Outcome, detail: string) => void,
  keepMarks: () => Promise<void>,
  sightings: AsyncIterable<StepSighting>,
): AsyncGenerator<StepSighting> {
  const settle = async (outcome: Outcome, detail: string): Promise<void> => {
    try {
      write(outcome, detail)
      await keepMarks()
    } catch {
      // Swarmdeck is shutting down. After a restart, the revision is reported as detached.
    }
  }
  try {
    for await (const sighting of sightings) {
      // Save before yielding, so that anyone waiting for the operation sees the revision's final outcome.
      if (sighting.state !== 'running') await settle(outcomeOf(sighting.state), sighting.detail)
      yield sighting
    }
  } catch (error) {
    await settle('failed', errorMessage(error))
    throw error
  }
}

export function outcomeOf(state: OperationState): Outcome {
  switch (state) {
    case 'converged':
    case 'rolledBack':
    case 'stopped':
    case 'detached':
      return state
    case 'superseded':
      return 'detached'
    default:
      return 'failed'
  }
}
