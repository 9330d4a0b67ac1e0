// Merges edits made in Swarmdeck (`ours`) into newer files from Git or a template (`theirs`).
import { createHash } from 'node:crypto'
import { posix } from 'node:path'
import type { MergeChoices, MergeConflict, StackFile, StackSource } from '#shared/model/swarm/stack.ts'
import { parseComposeRoot } from '#shared/yaml/parseComposeRoot.ts'
import { getPath, recordOf, textOf } from '#shared/util/json.ts'
import { YamlFile } from '#shared/yaml/yamlFile.ts'
import { dotEnvOf } from '#core/compose/load/loadFiles.ts'
import type { GitDeps } from '#core/git/runGit.ts'
import { findSecretValues } from '../revisions/maskVariables.ts'
import { redactDotEnv } from '../revisions/stripSecretsFromFiles.ts'
import { followsCompose, readProjectRecord } from '#shared/compose/projectRecord.ts'
import { isLiteralEnvFile } from '#shared/compose/parseEnvStatement.ts'
import { withoutComments } from '../revisions/envComments.ts'
import { maskConflictValue } from './maskConflictValue.ts'
import type { ResolveConflict, Side } from './mergeEntries.ts'
import { mergeEnvFile } from './mergeEnvFile.ts'
import { mergeLines } from './mergeLines.ts'
import { mergeYaml } from './mergeYaml.ts'

export interface MergeOptions {
  /** Unresolved conflicts keep the edit that was made in Swarmdeck. */
  readonly choices?: MergeChoices | undefined
  /** The keys of the secrets for which the newer files replace a rotation. */
  readonly replacedSecrets?: readonly string[] | undefined
  /** By Compose file, the keys that conflict, because their values may or may not be edits. */
  readonly unclear?: ReadonlyMap<string, readonly string[]>
  /** The variables of the last deploy. */
  readonly variables: StackSource['env']
  readonly git: GitDeps
  readonly signal: AbortSignal
}

export interface MergedSource {
  readonly source: StackSource
  /** All conflicts, including those that `choices` resolves. */
  readonly conflicts: MergeConflict[]
}

/** Returns a file as it was before the edits: undefined if it did not exist, or null if its content is unknown. */
export type FindBase = (path: string) => StackFile | undefined | null

export const chooseSide = (choices: MergeChoices | undefined, conflictId: string): Side =>
  typeof choices === 'string' ? choices : (choices?.[conflictId] ?? 'ours')

const findFile = ({ files }: StackSource, path: string) => files.find((file) => file.path === path)
const normalize = (text: string): string =>
  text
    .replace(/^\uFEFF/, '')
    .replace(text.includes('\n') ? /\r\n/g : /\r/g, '\n')
    .replace(/(?<=[^\n])$/, '\n')
const isSame = (a?: StackFile | null, b?: StackFile | null): boolean =>
  a && b ? normalize(a.text) === normalize(b.text) : a === b

/** Returns `ours` with the merged files. */
export async function mergeStackFiles(
  findBase: FindBase,
  ours: StackSource,
  theirs: StackSource,
  options: MergeOptions,
): Promise<MergedSource> {
  const { choices, variables } = options
  const secretValues = findSecretValues([{ ...ours, env: variables }, theirs])
  const envFiles = listEnvFiles(ours)
  const files: StackFile[] = []
  const conflicts: MergeConflict[] = []
  for (const path of new Set([...theirs.files, ...ours.files].map((file) => file.path))) {
    const [mine, other] = [findFile(ours, path), findFile(theirs, path)]
    // Secret files and unused files are not stored, so a missing file is not a deletion.
    if (mine === undefined) {
      if (other !== undefined) files.push(other)
      continue
    }
    const isCompose = ours.compose.includes(path) || theirs.compose.includes(path)
    const replaced = (options.replacedSecrets ?? []).flatMap((key) =>
      isCompose && isRotatedSecret(key, mine) ? `secrets.${key}` : [],
    )
    const found: MergeConflict[] = []
    const resolve: ResolveConflict = (key, ...values) => {
      if (replaced.includes(key) || isGeneratedEdit(key, mine, values[1])) return 'theirs'
      const id = createHash('sha256')
        .update(JSON.stringify([path, key, values]))
        .digest('hex')
        .slice(0, 16)
      const [left = null, right = null] = values.map(
        (value) => value && maskConflictValue(key, value, secretValues),
      )
      found.push({ id, file: path, key, ours: left, theirs: right })
      return chooseSide(choices, id)
    }
    const original = findBase(path)
    const isEnvFile = /(?:^|[./])env(?:\.(?!ya?ml$)\w+)?$/.test(path) || envFiles.has(path)
    const base = original?.encoding === 'utf8' && isEnvFile ? redactLike(original, ours, variables) : original
    const forced =
      isCompose && other
        ? [
            ...replaced,
            ...findIgnoredFiles(findBase, mine, other, theirs),
            ...(options.unclear?.get(path) ?? []),
          ]
        : []
    let merged: StackFile | undefined | null = null
    if (isSame(mine, base) || isSame(mine, other)) merged = other
    else if (other && base !== null && [base, mine, other].every((each) => each?.encoding !== 'base64')) {
      const texts = [normalize(base?.text ?? ''), normalize(mine.text), normalize(other.text)] as const
      let text: string | null = null
      if (isSame(other, base) && forced.length === 0) text = texts[1]
      else if (isCompose || /\.ya?ml$/i.test(path)) text = mergeYaml(texts, resolve, forced)
      else if (isEnvFile) text = mergeEnvFile(texts, resolve)
      if (text === null) found.length = 0
      // A line merge could combine two valid Compose files into one that means something else.
      if (text === null && !(isCompose && texts.every((each) => new YamlFile(path, each).root !== null)))
        text = await mergeLines(texts, resolve, options.git, options.signal)
      if (text !== null) merged = { ...other, text: withLineEndings(text, other.text) }
    } else if (isSame(other, base)) merged = mine
    if (merged === null) merged = resolve('', formatFile(mine), formatFile(other)) === 'ours' ? mine : other
    if (merged !== undefined) files.push(merged)
    conflicts.push(...found)
  }
  return { source: { ...ours, files }, conflicts }
}

const formatFile = (file?: StackFile): string | null =>
  file?.encoding === 'base64'
    ? `Binary file (${Buffer.byteLength(file.text, 'base64')} bytes)`
    : (file?.text ?? null)

/** Restores the line endings, byte order mark and final newline of `model`. */
function withLineEndings(text: string, model: string): string {
  const ended = model.endsWith('\n') ? text : text.replace(/\n$/, '')
  const mark = model.startsWith('\uFEFF') ? '\uFEFF' : ''
  return mark + (model.includes('\r\n') ? ended.replaceAll('\n', '\r\n') : ended)
}

/**
 * A stored env file has only the names of some variables, and a shared one has no comments. This removes the same
 * from the base, so that their removal does not count as an edit.
 */
function redactLike(base: StackFile, ours: StackSource, variables: StackSource['env']): StackFile {
  const mine = findFile(ours, base.path)
  const lines = mine?.text.split('\n') ?? []
  const names = new Set(lines.map((line) => line.replace(/^[\s#]*(?:export\s+)?/, '').trim()))
  const committed = dotEnvOf({ ...ours, files: [base] })
  const isRedacted = (name: string): boolean =>
    name !== '' && names.has(name) && [undefined, committed.get(name)].includes(variables[name])
  const isLiteral = isLiteralEnvFile(base, followsCompose(readProjectRecord(ours)))
  const strip = (file: StackFile) => withoutComments(file, isLiteral && posix.basename(file.path) !== '.env')
  const isStripped = isSame(mine, mine && strip(mine))
  return redactDotEnv(isStripped ? strip(base) : base, committed, isRedacted)
}

const listEnvFiles = (source: StackSource): Set<string> =>
  new Set(
    source.compose
      .flatMap((path) =>
        Object.values(recordOf(parseComposeRoot(findFile(source, path)?.text ?? '')['services'])),
      )
      .flatMap((service) => [getPath(service, 'env_file')].flat())
      .map((path) => posix.normalize(textOf(path))),
  )

/** Swarmdeck gives a secret or config a versioned name when its file changes. That name is not the user's edit. */
function isGeneratedEdit(key: string, ours: StackFile, theirs: string | null): boolean {
  const [, section, name = '', isName] = /^(secrets|configs)\.(.+?)(\.name)?$/.exec(key) ?? []
  if (section === undefined || (isName === undefined && theirs !== null)) return false
  const declaration = recordOf(getPath(parseComposeRoot(ours.text), section, name))
  return 'file' in declaration && /v\d+$/.test(textOf(declaration['name']))
}

function isRotatedSecret(secret: string, ours: StackFile): boolean {
  const declaration = recordOf(getPath(parseComposeRoot(ours.text), 'secrets', secret))
  return 'external' in declaration && /v\d+$/.test(textOf(declaration['name']))
}

/**
 * A rotation makes a secret or config external. If its file then changes in the repository, that change would have
 * no effect. Returns the paths of such declarations.
 */
function findIgnoredFiles(
  findBase: FindBase,
  ours: StackFile,
  theirs: StackFile,
  source: StackSource,
): string[] {
  const [mine, other] = [parseComposeRoot(ours.text), parseComposeRoot(theirs.text)]
  return ['secrets', 'configs'].flatMap((section) =>
    Object.entries(recordOf(other[section])).flatMap(([key, declaration]) => {
      const path = posix.normalize(textOf(getPath(declaration, 'file')))
      const base = findBase(path)
      const isChanged = base && base.text !== findFile(source, path)?.text
      return isChanged && getPath(mine, section, key, 'external') ? [`${section}.${key}`] : []
    }),
  )
}
