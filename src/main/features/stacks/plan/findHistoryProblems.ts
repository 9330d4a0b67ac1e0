// Compares the files of a deploy with the stack's earlier revisions.
import { isOtherRepository } from '#shared/compose/builtImages.ts'
import { ENV_FILES_CHOICE, readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { PlanFinding, StackSource } from '#shared/model/swarm/stack.ts'
import { formatList } from '#core/actions/previewText.ts'
import { findDefaultFiles } from '#shared/compose/defaultFiles.ts'
import { getSavedVariables } from '../revisions/inheritedVariables.ts'
import { stableStringify } from '#shared/util/json.ts'
import { findRecreatedSecrets } from '../revisions/recreatedSecrets.ts'
import { findReplacedBuilds } from '../revisions/revisionImages.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import type { StackTools } from './stackTools.ts'
import { describeUnavailableFiles, type StackRevision } from '#shared/model/swarm/stack.ts'
import type { Planning } from './planningPhases.ts'

export function findHistoryProblems(
  source: StackSource,
  { request: { rollbackTarget }, newest, history, stacks }: Planning,
): PlanFinding[] {
  return [
    ...findHistoryGaps(newest, source, history[0]?.document.source),
    ...(rollbackTarget === undefined
      ? [
          ...findOutdatedFiles(source, history, stacks),
          ...findDroppedInputs(source, history[0]?.document.source),
        ]
      : [...findReplacedBuilds(rollbackTarget, history), ...findRecreatedSecrets(rollbackTarget, history)]),
  ]
}

function findHistoryGaps(
  newest: StackRevision | undefined,
  source: StackSource,
  last: StackSource | undefined,
): PlanFinding[] {
  const warning = { severity: 'warning', item: null, place: null } as const
  const findings: PlanFinding[] = []
  if (newest?.filesUnavailable)
    findings.push({
      ...warning,
      code: 'plan.filesUnavailable',
      message: describeUnavailableFiles(newest),
      hint: 'This deploy may revert the changes of that revision.',
    })
  if (newest?.git !== undefined && source.git === undefined)
    findings.push({
      ...warning,
      code: 'plan.gitUnlinked',
      message: `This deploy ends the link from ${newest.stack} to its Git repository, so new commits will not be deployed.`,
      hint: `To keep the link, commit the change instead. To restore it later, roll back to revision ${newest.number}.`,
    })
  if (isOtherRepository(source, last))
    findings.push({
      ...warning,
      code: 'plan.otherRepository',
      message: 'These files come from another Git repository than the last deploy, but would get its data.',
      hint: 'If they are another project, deploy them under another name.',
    })
  return findings
}

/** Warns if a project is deployed without a Compose file, a profile or the env files of its last deploy. */
function findDroppedInputs(source: StackSource, last: StackSource | undefined): PlanFinding[] {
  const [record, earlier] = [readProjectRecord(source), last && readProjectRecord(last)]
  if (!last || !record || record.origin !== earlier?.origin) return []
  const known = [...record.files, ...findDefaultFiles(earlier.files)]
  const isIncluded = (name: string) =>
    source.profiles.includes(name) || record.choices[`profiles.${name}`]?.way === 'in'
  const hadEnvFile = last.readsDotEnv === false && earlier.choices[ENV_FILES_CHOICE]?.text !== '.env'
  const dropped = [
    ...earlier.files.filter((path) => !known.includes(path)),
    ...last.profiles.flatMap((name) => (isIncluded(name) ? [] : `the profile ${name}`)),
    ...(hadEnvFile && source.readsDotEnv !== false ? ['an env file instead of .env'] : []),
  ]
  if (dropped.length === 0) return []
  const message = `Unlike this deploy, the last one used ${formatList(dropped)}.`
  const hint = 'Check that the plan has no settings for development.'
  return [{ severity: 'warning', code: 'plan.inputsDropped', message, hint, item: null, place: null }]
}

/** Warns if the files were just rolled back, or if they match an older revision and would undo newer changes. */
function findOutdatedFiles(
  source: StackSource,
  history: readonly StoredRevision[],
  { variables }: StackTools,
): PlanFinding[] {
  const [newest, ...older] = history
  const key = (stackSource: StackSource): string =>
    stableStringify([
      stackSource.compose,
      stackSource.profiles,
      [...stackSource.files].sort((a, b) => (a.path < b.path ? -1 : 1)).map(({ path, text }) => [path, text]),
    ])
  if (newest === undefined) return []
  if (key(newest.document.source) === key(source)) {
    const { number, outcome, detail } = newest.revision
    const env = getSavedVariables(newest, variables)
    if (outcome !== 'rolledBack' || stableStringify(env) !== stableStringify(source.env)) return []
    const message = `These files were deployed as revision ${number}, which was rolled back.`
    return [{ severity: 'warning', code: 'plan.rolledBack', message, hint: detail, item: null, place: null }]
  }
  const matchingRevision = older.find(({ document }) => key(document.source) === key(source))
  const findFirst = (files: StackSource) =>
    history.findLastIndex((each) => key(each.document.source) === key(files))
  // After a rollback, the newest revision has the older files.
  if (matchingRevision === undefined || findFirst(source) < findFirst(newest.document.source)) return []
  // A new commit may restore earlier files on purpose. A folder that undoes an edit gets a separate warning.
  const { commit } = source.code ?? {}
  const isNewCommit = !history.some(({ revision }) => revision.commit === commit)
  const isCurrentFolder = commit === newest.revision.commit && readProjectRecord(source)?.origin === 'folder'
  const isEdited = Object.values(newest.document.source.origin?.edits ?? {}).flat().length > 0
  if (commit === undefined ? isCurrentFolder && isEdited : isNewCommit || isCurrentFolder) return []
  return [
    {
      severity: 'warning',
      code: 'plan.olderFile',
      message: `These files match an older revision (${matchingRevision.revision.number}). The latest revision is ${newest.revision.number}.`,
      hint: 'Deploy these files only if you want to roll back.',
      item: null,
      place: null,
    },
  ]
}
