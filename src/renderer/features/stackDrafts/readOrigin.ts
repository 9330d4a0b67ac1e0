// Reads the current files from a stack's folder or branch, because a revision's files may be outdated.
import { getProjectFolder, readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { AdaptChoices, MergeChoices, MergeConflict, StackSource } from '#shared/model/swarm/stack.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { withFiles } from '../codeEditor/sourceEdits.ts'
import type { StackDraft } from './stackDraft.ts'
import { getOriginalSource, translateDraft } from './translateDraft.ts'

interface OriginRequest {
  readonly connectionId: string
  readonly stack: string
  /** Its choices and variables are kept, because a deploy whose build fails stores neither. */
  readonly draft: StackDraft | null
  /** If true, a project from Git also gets a translation, which takes another clone. */
  readonly showsChoices?: boolean
  readonly resolutions?: MergeChoices | undefined
}

type OriginFiles = Pick<StackDraft, 'source' | 'translation'> & {
  readonly conflicts?: readonly MergeConflict[]
}

/** A folder replaces the stack's files. A branch is merged with the deployed edits. Null if there is neither. */
export async function readOrigin(
  client: Client,
  { connectionId, stack, resolutions, ...request }: OriginRequest,
  signal?: AbortSignal,
): Promise<OriginFiles | null> {
  const target = { connectionId, stack }
  const [newest] = await client.stacks.revisions(target, { signal })
  const deployed =
    newest?.filesUnavailable || newest === undefined
      ? undefined
      : (await client.stacks.revision({ ...target, revision: newest.id }, { signal })).source
  const isOutdated = deployed !== undefined && (request.draft?.base ?? newest?.id) !== newest?.id
  const draft = isOutdated ? null : request.draft
  const earlier = draft?.source ?? deployed
  if (earlier === undefined) return null
  const { git, env, profiles, withoutVariables } = earlier
  const settings = { env, profiles, withoutVariables, variablesOf: deployed?.variablesOf }
  const choices = draft?.translation?.choices ?? {}
  const record = readProjectRecord(earlier)
  const translate = (source: StackSource, chosen?: AdaptChoices) =>
    translateDraft(client, connectionId, { name: stack, source: { ...source, ...settings } }, signal, chosen)

  const path = getProjectFolder(earlier)
  if (path !== undefined) {
    const source = await client.stacks
      .readFolder({ path, compose: record?.files }, { signal })
      .catch((cause: unknown) => {
        const { code, message } = errorData(cause)
        if (code !== 'input.invalid' || newest === undefined) throw cause
        const hint = `${newest.author ?? newest.who} deployed ${stack} from ${path}. To deploy it from another folder, choose that folder on the Deploy page, and name the stack ${stack}.`
        throw new AppError(code, message, { hint, cause })
      })
    // After `up --env-file`, the folder's `.env` must not set the variables that the env file left unset.
    return translate({ ...source, readsDotEnv: earlier.readsDotEnv }, choices)
  }
  if (git === undefined) return null
  if (draft !== null && deployed?.git?.url !== git.url) {
    // No revision has this repository yet. Files that the user added, such as `.env`, stay.
    const read = await client.stacks.readGit(git, { signal })
    const source = withFiles({ ...read, ...settings, files: getOriginalSource(draft).files }, read.files)
    return record === null ? { source } : translate(source, choices)
  }
  const merged = await client.stacks.newestFiles({ ...target, choices: resolutions }, { signal })
  const source = { ...merged.source, env: { ...merged.source.env, ...env } }
  const needsTranslation = request.showsChoices === true || Object.keys(choices).length > 0
  if (!needsTranslation || record === null || source.git === undefined) return { ...merged, source }
  const committed = await client.stacks.readGit({ ...source.git, ref: source.git.commit }, { signal })
  const translated = await translate(committed)
  const edited = {
    ...translated,
    source: withFiles({ ...source, files: translated.source.files }, source.files),
  }
  return { ...merged, ...(await translateDraft(client, connectionId, edited, signal, choices)) }
}
