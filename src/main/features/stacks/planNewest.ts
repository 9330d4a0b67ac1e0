// Reads and plans the newest commit of the repository that a stack was deployed from.
import { AppError } from '../../../shared/errors.ts'
import { withNewName } from '../../../shared/compose/newNameInFile.ts'
import {
  lastReadFromGit,
  type GitLocation,
  type GitOrigin,
  type StackSource,
} from '../../../shared/model/stack.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { withEarlierVariables } from './earlierVariables.ts'
import type { GitDeps } from '../../core/git/cloneGit.ts'
import { newestFiles, type NewestFiles } from './files/newestFiles.ts'
import { readRepository } from './files/readRepository.ts'
import type { HeldPlan } from './heldPlans.ts'
import { planSource, type PlanAsk, type PlanSurroundings } from './planSource.ts'
import type { KeptRevision } from './revisionTable.ts'

/** Used to keep a new commit from recreating a removed stack. */
export const isRunning = ({ services }: Pick<ClusterState, 'services'>, stack: string): boolean =>
  [...services.values()].some((service) => service.stack === stack)

export interface FromGit extends KeptRevision {
  readonly git: GitOrigin
}

/** Errors: `stack.revisionNotFound` if the last deploy did not come from a repository. */
export function fromGit(history: readonly KeptRevision[], stack: string): FromGit {
  const [newest] = history
  const git = newest?.document.source.git
  if (newest === undefined || git === undefined)
    throw new AppError('stack.revisionNotFound', `${stack} was not deployed from a repository.`, {
      hint: 'Deploy it from a Git repository first.',
    })
  return { ...newest, git }
}

interface NewestRequest {
  readonly connectionId: string
  readonly stack: string
  /** Replaces parts of the location that the stack follows. */
  readonly from?: { readonly [Key in keyof GitLocation]?: string | undefined } | undefined
}

/** The location to read the newest files from. Errors: `stack.revisionNotFound`. */
export function followedLocation(
  history: readonly KeptRevision[],
  { stack, from }: Pick<NewestRequest, 'stack' | 'from'>,
): GitLocation {
  const followed = lastReadFromGit(history.map(({ document }) => document.source))
  const url = from?.url ?? followed?.url ?? fromGit(history, stack).git.url
  return { url, ref: from?.ref ?? followed?.ref ?? '', path: from?.path ?? followed?.path ?? '' }
}

/** The newest commit's files, with the edits and variables of the last deploy. Errors: `git.*`, `input.invalid`, `stack.revisionNotFound`. */
export async function readNewestFiles(
  history: readonly KeptRevision[],
  request: NewestRequest,
  deps: GitDeps,
  signal: AbortSignal,
): Promise<NewestFiles> {
  const location = followedLocation(history, request)
  const { revision, document } = history[0] ?? fromGit(history, request.stack)
  const { git } = document.source
  if (git === undefined) {
    // The stack moves to Git. Only its variables carry over.
    const { source } = await readRepository(location, deps, signal)
    return { source: { ...source, variablesOf: revision.id }, dropsEdits: false }
  }
  const before = { ...document.source, git, kept: document.secretFiles, variablesOf: revision.id }
  return newestFiles(before, location, deps, signal)
}

export async function newestSource(
  around: PlanSurroundings,
  request: NewestRequest,
  signal: AbortSignal,
): Promise<StackSource> {
  const { stacks, state } = around
  const history = stacks.revisions.list(state.info?.swarmId ?? '', request.stack)
  const { source } = await readNewestFiles(history, request, stacks.git, signal)
  return withFreeNames(around, request, source, signal)
}

/** Renames secrets and configs whose content has changed, because Docker cannot update them. */
export async function withFreeNames(
  around: PlanSurroundings,
  { connectionId, stack }: NewestRequest,
  source: StackSource,
  signal: AbortSignal,
): Promise<StackSource> {
  const { stacks } = around
  const whole = withEarlierVariables(source, stacks)
  try {
    const ask = { connectionId, stack, ...whole, prune: false, resolveImage: 'never' } as const
    const { plan } = await planSource(around, ask, signal)
    stacks.plans.drop(plan.id)
    const names = plan.findings.flatMap(({ newName }) => newName ?? [])
    return names.reduce((files, name) => withNewName(files, name) ?? files, source)
  } catch (error) {
    // The real plan reports these errors later.
    if (error instanceof AppError && error.code === 'compose.invalid') return source
    throw error
  }
}

/** Prunes only if the new files drop a service of the last deploy, not just because others added services. */
export async function planNewest(
  around: PlanSurroundings,
  request: Pick<PlanAsk, 'connectionId' | 'stack' | 'source' | 'isUnattended'>,
  signal: AbortSignal,
): Promise<HeldPlan> {
  const { stacks, state } = around
  const [last] = stacks.revisions.list(state.info?.swarmId ?? '', request.stack)
  const whole = withEarlierVariables(await withFreeNames(around, request, request.source, signal), stacks)
  const planned = (prune: boolean): Promise<HeldPlan> =>
    planSource(
      around,
      { ...request, ...whole, prune, resolveImage: last?.document.plan?.resolveImage ?? 'always' },
      signal,
    )
  const held = await planned(true)
  if (held.removed.some(({ name }) => Object.hasOwn(last?.document.digests ?? {}, name))) return held
  if (held.removed.length === 0) return held
  stacks.plans.drop(held.plan.id)
  return planned(false)
}
