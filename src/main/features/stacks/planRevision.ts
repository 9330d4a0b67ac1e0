// Plans a rollback to an earlier revision, with the same checks as any other deploy.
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
  /** The revision's ID. */
  readonly revision: string
  /** By default, removes services that later revisions added, unless that would remove other services too. */
  readonly prune?: boolean | undefined
  /** Defaults to the setting of that revision's deploy. */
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

/** Returns the files and variables, or null if the variables are lost. Secret files are listed but not included. */
export function sourceThen(
  { document, revision }: KeptRevision,
  { variables }: Pick<StackTools, 'variables'>,
): StackSource | null {
  const env = variables.kept(revision.id, document.variables)
  return env === null ? null : { ...document.source, env: { ...env }, kept: document.secretFiles }
}

/**
 * Secrets keep their live values, because revisions do not store them.
 * Errors: `stack.revisionNotFound`, or any planning error.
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
  // Pruning would remove a service that no later revision added, so leave that choice to the user.
  around.stacks.plans.drop(held.plan.id)
  return { kept, held: await planned(false) }
}

/** Excludes services that already existed when this revision was deployed, even if its files omitted them. */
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
