// Tracks the settings of a folder's project that were changed in Swarmdeck, because a deploy from the folder undoes them.
import { isBuildConstraint } from '#shared/apps/localImages.ts'
import { getProjectFolder } from '#shared/compose/projectRecord.ts'
import type { PlanField, PlanFinding, PlanItem, StackSource } from '#shared/model/swarm/stack.ts'
import { AppError } from '#shared/errors.ts'
import type { FieldDigests } from '../../services/index.ts'
import { compareRequests, loadStackRequests } from './compareRevisions.ts'
import { describeChanges } from './describeChanges.ts'
import type { StoredRevision } from './revisionTable.ts'
import type { LiveRevisions } from './runningRevisions.ts'

const getEdits = (source: StackSource | undefined, service: string): readonly string[] =>
  source?.origin?.edits?.[service] ?? []

/**
 * Lists the fields that differ from the folder once the service has the given digests.
 * @param history newest first
 */
export function listEditedFields(
  history: readonly StoredRevision[],
  service: string,
  digests: FieldDigests[string],
): string[] {
  const [newest] = history
  return Object.keys({ ...newest?.document.digests[service], ...digests })
    .concat(getEdits(newest?.document.source, service))
    .filter((field, index, all) => {
      const unedited = history.find(({ document }) => !getEdits(document.source, service).includes(field))
      return all.indexOf(field) === index && unedited?.document.digests[service]?.[field] !== digests[field]
    })
}

/** Returns other sources unchanged. */
export function withEdits(source: StackSource, edits: ReadonlyArray<[service: string, fields: string[]]>) {
  if (source.origin === undefined || getProjectFolder(source) === undefined) return source
  return {
    ...source,
    origin: { ...source.origin, edits: { ...source.origin.edits, ...Object.fromEntries(edits) } },
  }
}

/** @param unedited the files that the user changed in the stack editor, as they were before */
export function withEditorChanges(
  source: StackSource,
  unedited: StackSource['files'],
  stack: string,
): StackSource {
  const files = [
    ...source.files.filter(({ path }) => !unedited.some((each) => each.path === path)),
    ...unedited,
  ]
  try {
    const [before, after] = [loadStackRequests({ ...source, files }, stack), loadStackRequests(source, stack)]
    const items = before && after ? compareRequests(before, after) : []
    return withEdits(
      source,
      items
        .filter(({ kind, verb }) => kind === 'service' && verb === 'update')
        .map(({ name, fields }) => [name, [...getEdits(source, name), ...fields.map((each) => each.name)]]),
    )
  } catch (error) {
    // The plan reports invalid files, and the edit may be their fix.
    if (error instanceof AppError) return source
    throw error
  }
}

const withoutBuildConstraints = (value: string | null): string =>
  (value ?? '')
    .split(', ')
    .filter((each) => !isBuildConstraint(each))
    .join()

const isUserChange = ({ name, now, after }: PlanField): boolean =>
  !name.includes('com.docker.stack.') &&
  (name !== 'placement.constraints' || withoutBuildConstraints(now) !== withoutBuildConstraints(after))

export function findLostEdits(
  items: readonly PlanItem[],
  { services }: LiveRevisions,
  { stack, source }: { readonly stack: string; readonly source: StackSource },
): PlanFinding[] {
  return items.flatMap((item) => {
    const edited = getEdits(services.get(item.name)?.deployedBy.document.source, item.name)
    const kept = getEdits(source, item.name)
    const fields = item.fields.filter(
      (each) => edited.includes(each.name) && !kept.includes(each.name) && !each.drift && isUserChange(each),
    )
    if (fields.length === 0 || getProjectFolder(source) === undefined) return []
    return {
      severity: 'warning',
      code: 'plan.editsUndone',
      message: `This deploy undoes changes that were made in Swarmdeck (${describeChanges(stack, [{ ...item, fields }])}).`,
      hint: 'To keep them, make them in the project’s folder.',
      item: item.name,
      place: null,
    }
  })
}
