// Plans a rollback to an earlier revision, with the same checks as any other deploy.
import { AppError } from '#shared/errors.ts'
import type { FileChoices, StackPlan, StackSource } from '#shared/model/swarm/stack.ts'
import type { DomainOptions } from '#shared/compose/projectDomains.ts'
import { hasAllValues, withInheritedVariables } from '../revisions/inheritedVariables.ts'
import type { PendingPlan } from './pendingPlans.ts'
import { planSource } from './planFromFiles.ts'
import { withCurrentPins } from '../storageNode/pinStack.ts'
import { recoverValues } from './recoverValues.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import type { StackTools } from './stackTools.ts'
import { describeUnavailableFiles } from '#shared/model/swarm/stack.ts'
import type { PlanContext, PlanRequest } from './planningPhases.ts'

export interface PlanRevisionOptions extends DomainOptions {
  readonly restoresAddresses?: boolean | undefined
  readonly connectionId: string
  readonly stack: string
  /** The revision's ID. */
  readonly revision: string
  /**
   * Whether to remove services that are not in the revision's files. By default, they are removed only if
   * later revisions added them all.
   */
  readonly prune?: boolean | undefined
  /** Defaults to the setting that the target revision was deployed with. */
  readonly resolveImage?: StackPlan['resolveImage'] | undefined
  /** If nobody reviews the plan, rotated secrets stay in use. */
  readonly unreviewed?: boolean | undefined
  readonly isAutomatic?: boolean | undefined
  readonly fileChoices?: FileChoices | undefined
  readonly mayReadFolder?: boolean
  readonly connection?: PlanRequest['connection']
}

/** Throws AppError `stack.revisionNotFound` if the revision does not exist or belongs to another stack. */
export function getRevision(
  { revisions }: Pick<StackTools, 'revisions'>,
  id: string,
  stack: string,
): StoredRevision {
  const targetRevision = revisions.get(id)
  if (targetRevision?.revision.stack !== stack)
    throw new AppError('stack.revisionNotFound', `This revision of ${stack} is no longer available.`)
  if (targetRevision.revision.filesUnavailable)
    throw new AppError('stack.revisionNotFound', describeUnavailableFiles(targetRevision.revision), {
      hint: 'They are too large for the swarm, or their record is damaged or needs a newer Swarmdeck.',
    })
  return targetRevision
}

/**
 * Returns the revision's files and variables, or null if the saved variables are lost. Secret files are
 * listed without their content.
 */
export function getRevisionSource(
  { document, revision }: StoredRevision,
  { variables }: Pick<StackTools, 'variables'>,
): StackSource | null {
  if (!hasAllValues({ document, revision }, variables)) return null
  return { ...document.source, env: { ...variables.getKnown(revision.id) }, kept: document.secretFiles }
}

/**
 * Plans the rollback. The revision's secrets must still exist, because their values are not stored.
 * Throws AppError `stack.revisionNotFound` if the revision does not exist. Planning errors are passed on.
 */
export async function planRevision(
  context: PlanContext,
  {
    connectionId,
    stack,
    revision: id,
    prune,
    resolveImage,
    unreviewed,
    isAutomatic,
    domains,
    restoresAddresses,
    email,
    fileChoices,
    connection,
    mayReadFolder = false,
  }: PlanRevisionOptions,
  signal: AbortSignal,
): Promise<{ readonly targetRevision: StoredRevision; readonly pendingPlan: PendingPlan }> {
  await context.stacks.history.sync(connectionId, stack, signal)
  const targetRevision = getRevision(context.stacks, id, stack)
  const { document, revision } = targetRevision
  const resolved = withInheritedVariables(
    { ...document.source, kept: document.secretFiles, variablesOf: revision.id },
    context.stacks,
  )
  const { revisions, variables, scaledByLoad } = context.stacks
  const history = revisions.list(context.state.info?.swarmId ?? '', stack)
  const recovered =
    resolved.lost &&
    (await recoverValues(
      targetRevision,
      resolved.source,
      history.map((each) => ({ ...each.document.source, env: variables.getKnown(each.revision.id) })),
      scaledByLoad(connectionId),
      signal,
    ))
  const source = withCurrentPins(recovered || resolved.source, stack, context.state.services.values())
  const createPlan = (prunes: boolean, prunedNames?: ReadonlySet<string>): Promise<PendingPlan> =>
    planSource(
      context,
      {
        connectionId,
        stack,
        ...(!recovered && resolved),
        source,
        prune: prunes,
        prunedNames,
        resolveImage: resolveImage ?? document.plan?.resolveImage ?? 'always',
        secretBaseline: unreviewed ? { isRollback: true } : undefined,
        rollbackTarget: targetRevision,
        skipsFiles: isAutomatic,
        domains,
        restoresAddresses,
        email,
        fileChoices,
        connection,
        mayReadFolder,
      },
      signal,
    )
  const pendingPlan = await createPlan(prune ?? true)
  const added = findServicesAddedSince(targetRevision, history)
  if (prune !== undefined || pendingPlan.removed.every(({ name }) => added.has(name)))
    return { targetRevision, pendingPlan }
  // A service that no later revision added must stay, because someone may have created it manually.
  context.stacks.plans.drop(pendingPlan.plan.id)
  return { targetRevision, pendingPlan: await createPlan(false, added) }
}

/**
 * Returns the names of the services that later revisions added. A service that already existed at the time
 * of the given revision does not count, even if it was not in that revision's files.
 */
function findServicesAddedSince(
  { document, revision }: StoredRevision,
  history: readonly StoredRevision[],
): Set<string> {
  const existing = new Set([
    ...Object.keys(document.digests),
    ...(document.plan?.items ?? []).flatMap(({ kind, name, verb }) =>
      kind === 'service' && verb !== 'remove' ? [name] : [],
    ),
  ])
  const later = history.filter((each) => each.revision.number > revision.number)
  return new Set(
    later.flatMap((each) => Object.keys(each.document.digests)).filter((name) => !existing.has(name)),
  )
}
