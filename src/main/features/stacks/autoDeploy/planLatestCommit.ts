// Reads the newest commit from a stack's repository and creates a deploy plan for it.
import { AppError } from '#shared/errors.ts'
import { renameSecretOrConfig } from '#shared/compose/renameSecretOrConfig.ts'
import {
  lastReadFromGit,
  type AdaptChoices,
  type GitLocation,
  type GitOrigin,
  type MergeChoices,
  type NewObjectName,
  type StackSource,
} from '#shared/model/swarm/stack.ts'
import { versionOf } from '#shared/swarm/secretAndConfigVersions.ts'
import { textOf } from '#shared/util/json.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { withInheritedVariables } from '../revisions/inheritedVariables.ts'
import { fetchNewestFiles, type NewestFiles } from '../files/fetchNewestFiles.ts'
import { readRepository } from '../files/readRepository.ts'
import { isSecretValue, type SecretAccess } from '../plan/compareSecretValue.ts'
import { readLiveSwarm, type LiveSwarm } from '../model/readLiveSwarm.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import { planSource } from '../plan/planFromFiles.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import { collectFingerprints } from '../revisions/variableStore.ts'
import type { PlanContext, PlanRequest } from '../plan/planningPhases.ts'
import { createTranslator } from '../files/translateProject.ts'

/** True if the stack has any services. Automatic deploys check this to avoid recreating a removed stack. */
export const hasStackServices = ({ services }: Pick<ClusterState, 'services'>, stack: string): boolean =>
  [...services.values()].some((service) => service.stack === stack)

export interface GitRevision extends StoredRevision {
  readonly git: GitOrigin
}

/** Throws AppError `stack.revisionNotFound` if the last deploy did not come from a Git repository. */
export function getLastGitRevision(history: readonly StoredRevision[], stack: string): GitRevision {
  const [newest] = history
  const git = newest?.document.source.git
  if (newest === undefined || git === undefined)
    throw new AppError('stack.revisionNotFound', `${stack} was not deployed from a repository.`, {
      hint: `${newest?.isImported ? `${newest.revision.author} deployed it from files. ` : ''}Deploy the stack from a Git repository first.`,
    })
  return { ...newest, git }
}

interface NewestRequest {
  readonly connectionId: string
  readonly stack: string
  /** Overrides the stack's repository URL, branch or path. */
  readonly from?: { readonly [Key in keyof GitLocation]?: string | undefined } | undefined
  /** If true, a commit that changes a rotated secret replaces it without a conflict. */
  readonly replacesRotated?: boolean
  readonly choices?: MergeChoices | undefined
  readonly projectChoices?: AdaptChoices | undefined
}

/**
 * Returns the repository URL, branch and path that the stack tracks, with any overrides in `from` applied.
 * Throws AppError `stack.revisionNotFound` if no repository URL is known.
 */
export function getTrackedLocation(
  history: readonly StoredRevision[],
  { stack, from }: Pick<NewestRequest, 'stack' | 'from'>,
): GitLocation {
  const tracked = lastReadFromGit(history.map(({ document }) => document.source))
  const url = from?.url ?? tracked?.url ?? getLastGitRevision(history, stack).git.url
  return { url, ref: from?.ref ?? tracked?.ref ?? '', path: from?.path ?? tracked?.path ?? '' }
}

/**
 * Reads the latest commit's files and applies the edits and variables of the last deploy.
 * Throws a `git.*` error if the repository cannot be read, `input.invalid` if it has no stack at the path,
 * and `stack.revisionNotFound` if the stack has no revision or no repository.
 */
export async function readNewestFiles(
  history: readonly StoredRevision[],
  request: NewestRequest,
  context: Pick<PlanContext, 'stacks'> & SecretAccess,
  signal: AbortSignal,
): Promise<NewestFiles> {
  const { engine, stacks } = context
  const location = getTrackedLocation(history, request)
  const last = history[0] ?? getLastGitRevision(history, request.stack)
  const { revision, document } = last
  const translate = createTranslator(last, stacks, history.slice(1), request.projectChoices)
  const { git } = document.source
  if (git === undefined) {
    // This is the stack's first deploy from Git, so carry over only the previous revision's variables.
    const { source } = await readRepository(location, stacks.git, signal)
    return {
      source: { ...(translate?.(source) ?? source), variablesOf: revision.id },
      conflicts: [],
      isBaseMissing: false,
    }
  }
  const deployedSource = { ...document.source, git, kept: document.secretFiles, variablesOf: revision.id }
  const variables = stacks.variables.get(revision.id, document.variables) ?? {}
  const fingerprints = collectFingerprints(history, stacks.marks)
  let live: LiveSwarm | undefined
  const mayDiffer = async (name: string, data: string): Promise<boolean> => {
    live ??= await readLiveSwarm(engine, signal)
    const secret = live.secrets.find((each) => each.name === name)
    return secret !== undefined && (await isSecretValue(context, fingerprints, secret, data, signal)) !== true
  }
  return fetchNewestFiles(deployedSource, location, {
    stack: request.stack,
    mayDiffer,
    choices: request.choices,
    replacesRotated: request.replacesRotated === true,
    variables,
    translate,
    git: stacks.git,
    signal,
  })
}

/** Renames secrets and configs whose content has changed, because Docker cannot update them. */
export const renameChangedObjects = async (...args: Parameters<typeof findNewNames>): Promise<StackSource> =>
  withNames(args[2], await findNewNames(...args))

const withNames = (source: StackSource, names: readonly NewObjectName[]): StackSource =>
  names.reduce((files, name) => renameSecretOrConfig(files, name) ?? files, source)

async function findNewNames(
  context: PlanContext & SecretAccess,
  { connectionId, stack }: NewestRequest,
  source: StackSource,
  signal: AbortSignal,
): Promise<NewObjectName[]> {
  const { stacks, state } = context
  const resolved = withInheritedVariables(source, stacks)
  try {
    const planRequest = { connectionId, stack, ...resolved, prune: false, resolveImage: 'never' } as const
    const { plan, objects } = await planSource(context, planRequest, signal)
    stacks.plans.drop(plan.id)
    const names = plan.findings.flatMap(({ newName }) => newName ?? [])
    // The plan cannot compare a secret that has no fingerprint. If the deploy failed for that reason, the next
    // update would mistake the old value for an edit.
    const history = stacks.revisions.list(state.info?.swarmId ?? '', stack)
    const fingerprints = collectFingerprints(history, stacks.marks)
    for (const { kind, live, body, newName } of objects) {
      const data = textOf(body['Data'])
      if (kind !== 'secret' || !live || !newName || data === '' || live.id in fingerprints) continue
      if ((await isSecretValue(context, {}, live, data, signal)) === false) names.push(newName)
    }
    return names
  } catch (error) {
    // Ignore invalid files here, because planning the deploy reports the same errors later.
    if (error instanceof AppError && error.code === 'compose.invalid') return []
    throw error
  }
}

/**
 * Plans a deploy of the newest files. Pruning is turned on if a service was deleted from the files since the
 * last deploy. A manually added service does not turn it on.
 */
export async function planNewest(
  context: PlanContext & SecretAccess,
  request: Pick<
    PlanRequest,
    'connectionId' | 'stack' | 'source' | 'isUnattended' | 'isPrepared' | 'secretBaseline'
  >,
  signal: AbortSignal,
): Promise<PendingPlan> {
  const { stacks, state } = context
  const history = stacks.revisions.list(state.info?.swarmId ?? '', request.stack)
  const [lastRevision] = history
  // Revisions from an edit, a rollback or a rotation have no plan.
  const lastPlan = history.find(({ document }) => document.plan !== null)?.document.plan
  const names = await findNewNames(context, request, request.source, signal)
  const resolved = withInheritedVariables(withNames(request.source, names), stacks)
  const resolveImage = lastPlan?.resolveImage ?? 'always'
  const createPlan = async (prune: boolean): Promise<PendingPlan> => ({
    ...(await planSource(context, { ...request, ...resolved, prune, resolveImage }, signal)),
    renamedObjects: new Map(names.map(({ name }) => [name, versionOf(name).base])),
  })
  const pending = await createPlan(true)
  if (pending.removed.some(({ name }) => Object.hasOwn(lastRevision?.document.digests ?? {}, name)))
    return pending
  if (pending.removed.length === 0) return pending
  stacks.plans.drop(pending.plan.id)
  return createPlan(false)
}
