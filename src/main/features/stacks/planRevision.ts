// Plans what an earlier revision deployed against what is live: the same whole plan that files have.
import { AppError } from '../../../shared/errors.ts'
import type { StackPlan, StackSource } from '../../../shared/model/stack.ts'
import { withEarlierVariables } from './earlierVariables.ts'
import type { HeldPlan } from './heldPlans.ts'
import { planSource, type PlanSurroundings } from './planSource.ts'
import type { KeptRevision } from './revisionTable.ts'
import type { StackTools } from './stackTools.ts'

export interface RevisionWish {
  readonly connectionId: string
  readonly stack: string
  /** By its id. */
  readonly revision: string
  /** Where left out, what later revisions added goes, unless others have put services into the stack as well. */
  readonly prune?: boolean | undefined
  /** As that deploy did where left out. */
  readonly resolveImage?: StackPlan['resolveImage'] | undefined
}

/** Errors: `stack.revisionNotFound`. */
export function keptRevision(
  { revisions }: Pick<StackTools, 'revisions'>,
  id: string,
  stack: string,
): KeptRevision {
  const kept = revisions.get(id)
  if (kept !== null && kept.revision.stack === stack) return kept
  throw new AppError('stack.revisionNotFound', `This revision of ${stack} is no longer available.`)
}

/** Its files with the variables that were given then, null where those are no longer known. Secrets are named, not there. */
export function sourceThen(
  { document, revision }: KeptRevision,
  { variables }: Pick<StackTools, 'variables'>,
): StackSource | null {
  const env = variables.kept(revision.id, document.variables)
  return env === null ? null : { ...document.source, env: { ...env }, kept: document.secretFiles }
}

/**
 * Secrets whose values were not kept stay as they are live.
 * Errors: `stack.revisionNotFound`, those of planning.
 */
export async function planRevision(
  around: PlanSurroundings,
  { connectionId, stack, revision: id, prune, resolveImage }: RevisionWish,
  signal: AbortSignal,
): Promise<{ readonly kept: KeptRevision; readonly held: HeldPlan }> {
  const kept = keptRevision(around.stacks, id, stack)
  const { document, revision } = kept
  const { source, lost } = withEarlierVariables(
    { ...document.source, kept: document.secretFiles, variablesOf: revision.id },
    around.stacks,
  )
  const planned = (prunes: boolean): Promise<HeldPlan> =>
    planSource(
      around,
      {
        connectionId,
        stack,
        source,
        lost,
        prune: prunes,
        resolveImage: resolveImage ?? document.plan?.resolveImage ?? 'always',
        goesBackTo: kept,
      },
      signal,
    )
  const held = await planned(prune ?? true)
  const added = addedSince(kept, around.stacks.revisions.list(around.state.info?.swarmId ?? '', stack))
  if (prune !== undefined || held.removed.every(({ name }) => added.has(name))) return { kept, held }
  // Something would go that was there then, or that others put here: that is for the user to choose.
  around.stacks.plans.drop(held.plan.id)
  return { kept, held: await planned(false) }
}

/** Names of the services that later revisions brought. What stood beside the files of this one already is none of them. */
function addedSince({ document, revision }: KeptRevision, history: readonly KeptRevision[]): Set<string> {
  const stood = new Set([
    ...Object.keys(document.digests),
    ...(document.plan?.items ?? []).flatMap(({ kind, name, verb }) =>
      kind === 'service' && verb !== 'remove' ? [name] : [],
    ),
  ])
  const later = history.filter((each) => each.revision.number > revision.number)
  return new Set(
    later.flatMap((each) => Object.keys(each.document.digests)).filter((name) => !stood.has(name)),
  )
}
