// Decides which parts of a revision go into the swarm. Anyone with access to Docker can read a record, so a value
// is included only if Docker shows it anyway.
import type { StackFile, StackSource } from '#shared/model/swarm/stack.ts'
import type { ComposeFile } from '#core/compose/composeFile.ts'
import { bytesOf } from '#core/compose/load/decodeText.ts'
import { dotEnvOf } from '#core/compose/load/loadFiles.ts'
import { isLiteralEnvFile } from '#shared/compose/parseEnvStatement.ts'
import { escapeTemplate } from '#core/compose/swarmTemplates.ts'
import { cleanPath } from '#core/compose/load/paths.ts'
import { Files } from '#core/compose/load/stackFileLookup.ts'
import { loadInWorker } from '#core/compose/loadInWorker.ts'
import { toShareableAddress } from '#core/git/gitAddress.ts'
import { withoutComments, withoutTrailingComment, type EnvStatement } from '../revisions/envComments.ts'
import { toStackRequests } from '../revisions/compareRevisions.ts'
import type { RevisionDocument, StoredRevision } from '../revisions/revisionTable.ts'
import { REFERENCE, splitEnvFile } from '../revisions/stripSecretsFromFiles.ts'
import { listAssignments } from '../revisions/viewerEnvFile.ts'
import { SETTING_PATTERN } from '../revisions/viewerSource.ts'
import type { RecordContent, SharedValues } from './recordFormat.ts'
import { mayBeSecret } from '#shared/access/mayBeSecret.ts'
import { followsCompose, readProjectRecord } from '#shared/compose/projectRecord.ts'

type ValueTest = (name: string, value: string) => boolean

/**
 * Returns the record, and the values that are shared only while the stack exists. Returns null if the
 * files cannot be loaded, because their values then cannot be classified.
 */
export async function toShareableContent(
  { revision, document }: StoredRevision,
  env: StackSource['env'],
  signal: AbortSignal,
): Promise<{ readonly record: RecordContent; readonly values: SharedValues } | null> {
  const source = { ...document.source, env, kept: document.secretFiles }
  const { file, problems } = await loadInWorker(source, signal)
  if (file === null || problems.some(({ severity }) => severity === 'error')) return null
  const { services, networks } = toStackRequests(file, revision.stack)
  const paths = [...source.files.map(({ path }) => path), ...source.kept]
  const visibleText = JSON.stringify([services.map(({ spec }) => spec), networks, paths])
  const isShown = (text: string): boolean =>
    [text, escapeTemplate(text)].some((each) => visibleText.includes(JSON.stringify(each).slice(1, -1)))
  // Docker splits commands, ports and mounts into several fields, and paths are resolved.
  const isVisible: ValueTest = (name, value) =>
    isShown(value) ||
    (!mayBeSecret(name, value) &&
      value
        .split(/[\s:/"']+/)
        .every((part) => SETTING_PATTERN.test(part) || ['~', '.', '..'].includes(part) || isShown(part)))
  // The record names its images anyway.
  const isInImage: ValueTest = (name, value) =>
    !mayBeSecret(name, value) &&
    Object.values(document.images).some(
      (image) => image.replace(/@.*/, '').includes(value) || image === value,
    )

  const configs = Object.values(file.configs).flatMap(({ data }) => (data ? [Buffer.from(data)] : []))
  const compose = source.compose.map(cleanPath)
  const files = source.files.filter(
    (each) => compose.includes(cleanPath(each.path)) || configs.some((data) => data.equals(bytesOf(each))),
  )
  const { dotEnv } = new Files(source, null)
  const envFiles = source.files.filter(
    (each) => !files.includes(each) && (each === dotEnv || file.read.byOthers.has(cleanPath(each.path))),
  )
  const select = (isShared: ValueTest) => selectValues(document, source, file, { envFiles, files }, isShared)
  return {
    record: { document: withoutValues(document, files), values: select(isInImage) },
    values: select(isVisible),
  }
}

/** In env files, a value that is not shared leaves only its name. */
function selectValues(
  document: RevisionDocument,
  source: StackSource,
  { read, services }: ComposeFile,
  { envFiles: originals, files }: Record<'envFiles' | 'files', readonly StackFile[]>,
  isShared: ValueTest,
): SharedValues {
  const { dotEnv } = new Files(source, null)
  const dotEnvValues = dotEnvOf(source)
  const record = readProjectRecord(source)
  const environment = listAssignments(services)
  const isLiteral = (file: StackFile): boolean =>
    read.byOthers.has(cleanPath(file.path)) && isLiteralEnvFile(file, followsCompose(record))
  const referenced = new Set(
    originals
      .filter((each) => each === dotEnv || !isLiteral(each))
      .flatMap((each) =>
        [...withoutComments(each, false).text.matchAll(/\$\{?(\w+)/g)].map(([, name]) => name),
      ),
  )
  const isUsed = (name: string): boolean => read.variables.has(name) || referenced.has(name)
  // The translation has written such a value into the record's files, or has selected their services with it.
  const isInFiles: ValueTest = (name, value) =>
    record?.expanded.includes(name) === true &&
    !mayBeSecret(name, value) &&
    (name === 'COMPOSE_PROFILES' || files.some(({ text }) => text.includes(value)))
  const isIncluded: ValueTest = (name, value) =>
    isUsed(name) ? isShared(name, value) : isInFiles(name, value)
  const withheld = new Map(Object.entries(document.withheld ?? {}).map(([path, names]) => [path, [...names]]))
  const envFiles = originals.map((original): StackFile => {
    const { path } = original
    const isEnvFile = read.byOthers.has(cleanPath(path))
    const statements = splitEnvFile(withoutComments(original, isLiteral(original)), isLiteral(original))
    const effective = new Map(statements.map((each) => [each.name, each]))
    const lines = statements.map((statement) => {
      const { name, prefix, text } = statement
      if (name === '') return text
      const isEffective = effective.get(name) === statement
      const isInService =
        statement.uses.length > 0
          ? services.some((each) => each.environment?.[name] !== undefined)
          : environment.has(`${name}=${statement.value}`)
      const isReferenced = !isLiteral(original) && referenced.has(name)
      if (isEnvFile && ((isEffective && isInService) || isReferenced)) {
        if (listTexts(statement).every((each) => isShared(name, each))) return text
        if (!withheld.has(path)) withheld.set(path, [])
        withheld.get(path)?.push(name)
        return prefix
      }
      const value =
        isEffective && original === dotEnv && !Object.hasOwn(source.env, name)
          ? dotEnvValues.get(name)
          : undefined
      return value !== undefined && isIncluded(name, value) ? withoutTrailingComment(statement) : prefix
    })
    return { path, encoding: 'utf8', text: lines.join('\n') }
  })
  const shareable = (entries: Iterable<[string, string]>) =>
    Object.fromEntries([...entries].filter(([name, value]) => isIncluded(name, value)))
  const env = shareable(Object.entries(source.env))
  const remaining = dotEnvOf({ ...source, env, files: [...source.files, ...envFiles] })
  const removed = [...dotEnvValues].filter(
    ([name, value]) =>
      read.variables.has(name) && !Object.hasOwn(source.env, name) && remaining.get(name) !== value,
  )
  // If a variable is not listed, an update of a template would generate a new password for it, and a project's next
  // build would lack the argument.
  const listsAll = source.template !== undefined || record !== null
  // A rollback does not need the variables that only the translation used.
  const given = document.variables.filter(
    (name) => isUsed(name) || (listsAll && (name in env || !record?.expanded.includes(name))),
  )
  return {
    env: { ...shareable(removed), ...env },
    envFiles,
    variables: [...new Set([...given, ...removed.map(([name]) => name)])],
    withheld: Object.fromEntries(withheld),
  }
}

/** The texts that a statement reveals: its value around the variables, and a default that may be an old password. */
function listTexts({ name, text, value }: EnvStatement): string[] {
  const defaults = [...text.matchAll(/\$\{\w+:?[-+?]([^$}]*)/g)].map(([, each = '']) => each)
  return [...value.split(REFERENCE), ...(mayBeSecret(name, text) ? defaults : [])]
}

function withoutValues(document: RevisionDocument, files: StackFile[]): RevisionDocument {
  const { plan, source } = document
  const { git, template } = source
  return {
    ...document,
    variables: [],
    source: {
      ...source,
      files,
      env: {},
      git: git && { ...git, url: toShareableAddress(git.url) },
      template: template && {
        ...template,
        catalogue: toShareableAddress(template.catalogue),
        // The digest of a secret file or an env file would confirm a guess of its content.
        files: Object.fromEntries(
          Object.entries(template.files).filter(([path]) => files.some((each) => each.path === path)),
        ),
      },
    },
    // Fields, findings and notes can quote values.
    plan: plan && {
      ...plan,
      items: plan.items.map((item) => ({ ...item, fields: [], note: '', volume: undefined })),
      folders: undefined,
      findings: [],
      dataRisks: undefined,
      outageRisks: undefined,
    },
  }
}
