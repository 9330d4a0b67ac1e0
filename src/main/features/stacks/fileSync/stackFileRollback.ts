// Takes a version out of a stack's saved files when its service is rolled back.
import type { SpecPair } from '#core/actions/actionTools.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import {
  applyChangeToFile,
  assertDeployed,
  digestSpec,
  fileUnchangedError,
  findChangedFields,
  getSavedSource,
  type PreparedChange,
  type SavedStack,
  type ServiceDigests,
} from './stackFileChange.ts'
import type { StackTools } from '../plan/stackTools.ts'

/**
 * Returns null if the files do not have the version that is rolled back, for example because the update was
 * made with the Docker CLI. Throws AppError `stack.fileUnchanged` if the files cannot be changed safely.
 */
export function prepareFileRollback(
  stacks: StackTools,
  saved: SavedStack,
  specs: SpecPair,
): PreparedChange | null {
  const { swarmId, stack, live } = saved
  const { Name: name } = specs[0]
  const [current, previous] = [digestSpec(specs[0], live), digestSpec(specs[1], live)]
  const fields = findChangedFields(current, previous)
  const history = stacks.revisions.list(swarmId, stack)
  const lacksVersion = ({ document: { digests } }: StoredRevision): boolean =>
    digests[name] === undefined || fields.some((field) => digests[name]?.[field] !== current[field])
  const [newest] = history
  if (newest === undefined || lacksVersion(newest)) return null

  const earlier = history.find(lacksVersion)
  const running = { ...digestServices(saved), [name]: previous }
  if (earlier !== undefined && earlier === history[1] && isRunning(earlier, newest, running))
    return prepareRestore(stacks, saved, newest, earlier)

  // An edit would conflict with the commit that fixes the service, and hold back its automatic deploy.
  const { git } = newest.document.source
  const introduced = earlier && history[history.indexOf(earlier) - 1]?.document.source.git
  if (git !== undefined && introduced && introduced.commit !== earlier.document.source.git?.commit)
    throw fileUnchangedError(
      `This version comes from commit ${introduced.commit.slice(0, 7)}.`,
      'Revert it in the repository, or roll back the whole stack.',
    )
  if (earlier === undefined || !isRunning(newest, earlier, { ...running, [name]: current }))
    assertDeployed(newest, saved)
  return { ...applyChangeToFile(getSavedSource(newest, stacks), live, specs), ...saved, from: newest }
}

export const digestServices = ({ live }: SavedStack): Record<string, ServiceDigests> =>
  Object.fromEntries(live.services.map(({ Spec }) => [Spec.Name, digestSpec(Spec, live)]))

/** Whether the services match `revision` in every field in which it differs from `other`. */
export const isRunning = (
  { document: { digests } }: StoredRevision,
  { document: { digests: others } }: StoredRevision,
  running: Readonly<Record<string, ServiceDigests>>,
): boolean =>
  Object.keys({ ...digests, ...others }).every((name) =>
    findChangedFields(digests[name], others[name]).every(
      (field) => running[name]?.[field] === digests[name]?.[field],
    ),
  )

/** Returns to the earlier revision's exact files, variables and commit, as a rollback of the stack does. */
export function prepareRestore(
  stacks: StackTools,
  saved: SavedStack,
  { document: newest }: StoredRevision,
  earlier: StoredRevision,
): PreparedChange {
  const { files, compose, env } = getSavedSource(earlier, stacks)
  const changes = files
    .filter(({ path }) => compose.includes(path))
    .map(({ path, text }) => ({
      path,
      now: newest.source.files.find((file) => file.path === path)?.text ?? '',
      after: text,
    }))
  const shown = changes.find(({ now, after }) => now !== after) ?? changes[0]
  return { ...saved, path: '', now: '', after: '', ...shown, env, from: earlier, isRestore: true }
}
