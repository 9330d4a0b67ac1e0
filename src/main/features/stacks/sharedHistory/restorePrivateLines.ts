// A record omits the comments and unused values of env files. When a colleague's revision arrives, they are taken
// from this installation's last version of each file.
import { isDeepStrictEqual } from 'node:util'
import { AppError } from '#shared/errors.ts'
import type { StackFile, StackSource } from '#shared/model/swarm/stack.ts'
import { Files } from '#core/compose/load/stackFileLookup.ts'
import { followsCompose, readProjectRecord } from '#shared/compose/projectRecord.ts'
import { isLiteralEnvFile } from '#shared/compose/parseEnvStatement.ts'
import { loadInWorker } from '#core/compose/loadInWorker.ts'
import { findVariableName, withoutTrailingComment, type EnvStatement } from '../revisions/envComments.ts'
import { toStackRequests } from '../revisions/compareRevisions.ts'
import type { RevisionDocument } from '../revisions/revisionTable.ts'
import { splitEnvFile } from '../revisions/stripSecretsFromFiles.ts'
import type { SharedValues } from './recordFormat.ts'

/**
 * The result deploys the same as `document`. A local value that would change the stack is restored as a comment.
 * @param earlier the files of the earlier revisions, newest first
 */
export async function restorePrivateLines(
  document: RevisionDocument,
  shared: SharedValues,
  earlier: readonly StackFile[],
  signal: AbortSignal,
): Promise<RevisionDocument> {
  const { source } = document
  const { dotEnv } = new Files(source, null)
  const isCompose = followsCompose(readProjectRecord(source))
  const withheld = new Set(Object.values(document.withheld ?? {}).flat())
  const restore = (isUnused: (name: string) => boolean) =>
    source.files.map((file) => {
      const local = earlier.find(({ path }) => path === file.path)
      const isLiteral = file !== dotEnv && isLiteralEnvFile(file, isCompose)
      return local && shared.envFiles.some(({ path }) => path === file.path)
        ? restoreFile(file, local, isLiteral, (name) => !withheld.has(name) && isUnused(name))
        : file
    })
  const complete = restore(() => true)
  if (isDeepStrictEqual(complete, source.files)) return document

  // The files may require a variable whose value is not shared.
  const env = { ...Object.fromEntries(document.variables.map((name) => [name, '1'])), ...shared.env }
  const load = async (files: StackSource['files']) => {
    const { file } = await loadInWorker({ ...source, files, env, kept: document.secretFiles }, signal)
    try {
      return file && { used: file.read.variables, requests: toStackRequests(file, 'stack') }
    } catch (error) {
      // An invalid record must not block the import.
      if (error instanceof AppError) return null
      throw error
    }
  }
  const expected = await load(source.files)
  if (expected === null) return document
  for (const files of [complete, restore((name) => !expected.used.has(name)), restore(() => false)])
    if (isDeepStrictEqual((await load(files))?.requests, expected.requests))
      return { ...document, source: { ...source, files } }
  return document
}

function restoreFile(
  file: StackFile,
  local: StackFile,
  isLiteral: boolean,
  isUnused: (name: string) => boolean,
): StackFile {
  const incoming = readEntries(file, isLiteral, () => true)
  const known = readEntries(local, isLiteral, (key) => incoming.has(key))
  const lines = [...incoming].flatMap(([key, { lead, statement }]) => {
    const { lead: comments = lead, statement: own } = known.get(key) ?? {}
    if (statement === undefined) return comments
    if (!own?.name) return comments.concat(statement.text)
    if (statement.name === '')
      return comments.concat(
        isUnused(own.name) ? own.text : [own.text.replaceAll(/^(?=.)/gm, '# '), statement.text],
      )
    const comment = isLiteral ? '' : own.text.slice(withoutTrailingComment(own).trimEnd().length)
    return comments.concat(
      comment.trim() === '' ? statement.text : withoutTrailingComment(statement).trimEnd() + comment,
    )
  })
  return { ...file, text: lines.join('\n') }
}

/** Returns each variable with the comments above it. The last entry has only the comments at the end of the file. */
function readEntries(file: StackFile, isLiteral: boolean, isIncluded: (key: string) => boolean) {
  const entries = new Map<string, { readonly lead: string[]; readonly statement?: EnvStatement }>()
  const counts = new Map<string, number>()
  let lead: string[] = []
  for (const statement of splitEnvFile(file, isLiteral)) {
    const name = findVariableName(statement)
    if (name === undefined) {
      lead.push(statement.text)
      continue
    }
    // A file can set a variable twice.
    counts.set(name, (counts.get(name) ?? 0) + 1)
    const key = `${name} ${counts.get(name)}`
    if (!isIncluded(key)) continue
    entries.set(key, { lead, statement })
    lead = []
  }
  return entries.set('', { lead })
}
