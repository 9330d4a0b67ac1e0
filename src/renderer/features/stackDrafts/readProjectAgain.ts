// Reads a deployed Compose project from its origin again, because a revision has only the translated files.
import { readProjectRecord } from '../../../shared/compose/projectRecord.ts'
import type { Client } from '../../../shared/contract/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { StackSource } from '../../../shared/model/swarm/stack.ts'
import { errorData } from '../../api/keepStreamOpen.ts'
import { withFiles } from '../codeEditor/sourceEdits.ts'
import { loadStartingSource } from './initialStackSource.ts'
import type { StackDraft } from './stackDraft.ts'
import { translateDraft } from './translateDraft.ts'

export const getProjectFolder = (source: StackSource): string | undefined =>
  readProjectRecord(source)?.origin === 'folder' ? source.origin?.folder : undefined

/** A folder replaces the stack's files. From Git, the deployed commit is read, and edits in Swarmdeck stay. */
export async function readProjectAgain(
  client: Client,
  connectionId: string,
  name: string,
  signal: AbortSignal,
): Promise<StackDraft> {
  const { source: deployed } = await loadStartingSource(client, connectionId, name, signal)
  const { git, env, profiles, variablesOf } = deployed
  const record = readProjectRecord(deployed)
  const path = getProjectFolder(deployed)
  const translate = (source: StackSource) =>
    translateDraft(client, connectionId, { name, source: { ...source, env, profiles, variablesOf } }, signal)
  if (record?.origin === 'git' && git !== undefined) {
    const draft = await translate(await client.stacks.readGit({ ...git, ref: git.commit }, { signal }))
    const { files, listings } = draft.source
    return { ...draft, source: withFiles({ ...deployed, files, listings }, deployed.files) }
  }
  if (path === undefined)
    throw new AppError('input.invalid', `${name} was not deployed from a Compose project’s folder.`, {
      hint: 'Drop the folder on the Deploy page.',
    })
  const source = await client.stacks
    .readFolder({ path, compose: record?.files }, { signal })
    .catch((cause: unknown) => {
      const { code, message } = errorData(cause)
      if (code !== 'input.invalid') throw cause
      const hint = `If the project has moved or is on another computer, open its folder on the Deploy page, and name the stack ${name}.`
      throw new AppError(code, message, { hint, cause })
    })
  return translate(source)
}
