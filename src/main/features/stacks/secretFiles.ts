// What of a stack's files is written down once they were deployed: nothing that a secret reads, nor what may be one.
import type { StackFile, StackSource } from '../../../shared/model/stack.ts'
import type { ComposeFile } from '../../core/compose/composeFile.ts'
import { bytesOf } from '../../core/compose/load/decodeText.ts'
import { statementAt } from '../../core/compose/load/envStatement.ts'
import { Files } from '../../core/compose/load/files.ts'
import { dotEnvOf } from '../../core/compose/load/loadFiles.ts'
import { cleanPath } from '../../core/compose/load/paths.ts'
import { mayBeSecret } from '../../../shared/access/mayBeSecret.ts'

/** Paths of the files that a secret reads, as `source` spells them. A compose file is none, whoever names it. */
export function secretFilesOf({ read }: ComposeFile, source: StackSource): string[] {
  const compose = new Set(source.compose.map(cleanPath))
  const named = [...source.files.map(({ path }) => path), ...(source.kept ?? [])]
  return [...new Set(named)].filter(
    (path) => read.bySecrets.has(cleanPath(path)) && !compose.has(cleanPath(path)),
  )
}

/**
 * The files that are written down: those that were read for something else than a secret. What nothing reads may hold one, as
 * the file of a secret that has become external. Secrets whose files were left out are in `kept`; `env` is for sealing.
 */
export function storedSource(source: StackSource, file: ComposeFile): StackSource {
  const kept = secretFilesOf(file, source)
  const dotEnv = new Files(source, null).dotEnv
  const open = new Set([...source.compose.map(cleanPath), ...file.read.byOthers])
  const isStored = (each: StackFile): boolean =>
    !kept.includes(each.path) && (each === dotEnv || open.has(cleanPath(each.path)))
  const contents = (ofSecrets: boolean): ReadonlySet<string> =>
    new Set(
      source.files
        .filter((each) => !isStored(each) && kept.includes(each.path) === ofSecrets)
        .map((each) => textOf(each).trimEnd()),
    )
  const [secrets, unread] = [contents(true), contents(false)]
  // What nothing reads may as well be a file with a version: there the variable's name decides. Several lines are a key, whatever
  // its name.
  const isSecret = (name: string, value: string): boolean =>
    value !== '' && (value.includes('\n') || secrets.has(value) || (unread.has(value) && mayBeSecret(name)))
  const files = source.files
    .filter(isStored)
    .map((each) => (each === dotEnv ? shortened(each, dotEnvOf(source), isSecret) : each))
  const stored = { ...source, files, kept }
  // What the shortened .env no longer says, as far as anything was filled in from it.
  const still = dotEnvOf(stored)
  const isEnvFile = dotEnv !== undefined && file.read.byOthers.has(cleanPath(dotEnv.path))
  const moved = [...dotEnvOf(source)].filter(
    ([name, value]) => still.get(name) !== value && (isEnvFile || file.read.variables.has(name)),
  )
  return { ...stored, env: { ...Object.fromEntries(moved), ...source.env } }
}

/** The same source without those files, and without the variables that were given beside them. */
export function withoutSecrets(source: StackSource, secretFiles: readonly string[]): StackSource {
  const { kept: _, ...rest } = source
  return { ...rest, env: {}, files: source.files.filter(({ path }) => !secretFiles.includes(path)) }
}

const textOf = (file: StackFile): string => Buffer.from(bytesOf(file)).toString()

/**
 * `.env` with the bare name where a value is secret: a secret that was made from a variable has its value in both files. A name
 * alone takes its value from outside, here and in an env_file.
 */
function shortened(
  file: StackFile,
  values: ReadonlyMap<string, string>,
  isSecret: (name: string, value: string) => boolean,
): StackFile {
  const text = textOf(file)
  const statements: string[] = []
  // A value in quotes may go on over several lines.
  for (let at = 0; at <= text.length;) {
    const { end } = statementAt(
      text,
      at,
      () => '',
      () => {},
    )
    const statement = text.slice(at, end)
    const [, begin = '', name = '', written = ''] =
      /^([\s#]*(?:export\s+)?([^\s=:#'"]+))\s*[=:](.*)$/s.exec(statement.trimEnd()) ?? []
    const bare = written
      .trim()
      .replace(/^(["'])(.*)\1$/s, '$2')
      .trimEnd()
    statements.push(
      isSecret(name, bare) || isSecret(name, values.get(name)?.trimEnd() ?? '') ? begin : statement,
    )
    at = end + 1
  }
  return { ...file, encoding: 'utf8', text: statements.join('\n') }
}
