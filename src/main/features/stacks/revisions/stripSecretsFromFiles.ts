// Removes known and suspected secrets from a stack's files before the files are stored.
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { StackFile, StackSource } from '#shared/model/swarm/stack.ts'
import type { ComposeFile } from '#core/compose/composeFile.ts'
import { bytesOf } from '#core/compose/load/decodeText.ts'
import { parseEnvStatement } from '#shared/compose/parseEnvStatement.ts'
import { substituteLikeCompose } from '#core/compose/load/substituteVariables.ts'
import { Files } from '#core/compose/load/stackFileLookup.ts'
import { dotEnvOf } from '#core/compose/load/loadFiles.ts'
import { cleanPath } from '#core/compose/load/paths.ts'
import { mayBeSecret } from '#shared/access/mayBeSecret.ts'

/** Returns the paths of the files that provide the content of secrets. Compose files are never included. */
export function secretFilesOf({ read }: ComposeFile, source: StackSource): string[] {
  const compose = new Set(source.compose.map(cleanPath))
  const allPaths = [...source.files.map(({ path }) => path), ...(source.kept ?? [])]
  return [...new Set(allPaths)].filter(
    (path) => read.bySecrets.has(cleanPath(path)) && !compose.has(cleanPath(path)),
  )
}

/**
 * Removes the secret files from a stack source and lists their paths in `kept`. Unreferenced files are
 * removed too, because they may still hold the value of a secret that is now declared `external`.
 *
 * The caller must encrypt the result's `env` before storing it.
 */
export function toStoredSource(source: StackSource, file: ComposeFile): StackSource {
  const secretPaths = secretFilesOf(file, source)
  const dotEnv = new Files(source, null).dotEnv
  const nonSecret = new Set([...source.compose.map(cleanPath), ...file.read.byOthers])
  const isStored = (each: StackFile): boolean =>
    !secretPaths.includes(each.path) && (each === dotEnv || nonSecret.has(cleanPath(each.path)))
  const contents = (ofSecrets: boolean): ReadonlySet<string> =>
    new Set(
      source.files
        .filter((each) => !isStored(each) && secretPaths.includes(each.path) === ofSecrets)
        .map((each) => textOf(each).trimEnd()),
    )
  const [secrets, unreferenced] = [contents(true), contents(false)]
  const record = readProjectRecord(source)
  const buildSecrets = Object.values(record?.builds ?? {}).flatMap(
    (build) => build.secrets?.flatMap(({ environment }) => environment ?? []) ?? [],
  )
  // A value in .env counts as secret in any of these cases:
  // - It spans several lines, so it may be a private key.
  // - It is a build secret, or equals the content of a secret file.
  // - It equals the content of an unreferenced file, and the variable's name suggests a secret.
  const isSecret = (name: string, value: string): boolean =>
    value !== '' &&
    (value.includes('\n') ||
      buildSecrets.includes(name) ||
      secrets.has(value) ||
      (unreferenced.has(value) && mayBeSecret(name)))
  const files = source.files
    .filter(isStored)
    .map((each) => (each === dotEnv ? redactDotEnv(each, dotEnvOf(source), isSecret) : each))
  const { listings: _, ...unlisted } = source
  const stored = { ...unlisted, files, kept: secretPaths }
  // If the stack uses a value that was removed from .env, keep the value in `env`, which is stored encrypted.
  const remaining = dotEnvOf(stored)
  const isEnvFile = dotEnv !== undefined && file.read.byOthers.has(cleanPath(dotEnv.path))
  // A project from Git needs its build secrets for the next commit. Other projects send them with each deploy.
  const isUsed = (name: string): boolean =>
    isEnvFile || file.read.variables.has(name) || (record?.origin === 'git' && buildSecrets.includes(name))
  const redactedVariables = [...dotEnvOf(source)].filter(
    ([name, value]) => remaining.get(name) !== value && isUsed(name),
  )
  const given = Object.entries(source.env).filter(([name]) => !buildSecrets.includes(name) || isUsed(name))
  return { ...stored, env: Object.fromEntries([...redactedVariables, ...given]) }
}

export function withoutSecrets(source: StackSource, secretFiles: readonly string[]): StackSource {
  const { kept: _, ...rest } = source
  return { ...rest, env: {}, files: source.files.filter(({ path }) => !secretFiles.includes(path)) }
}

const textOf = (file: StackFile): string => Buffer.from(bytesOf(file)).toString()

/**
 * Replaces `NAME=secret` with `NAME` in `.env`, so that the stored file contains no secret. The file remains
 * valid, because Compose reads a name without a value from the environment.
 */
export function redactDotEnv(
  file: StackFile,
  values: ReadonlyMap<string, string>,
  isSecret: (name: string, value: string) => boolean,
): StackFile {
  const statements = splitEnvFile(file).map(({ text, prefix, name, rawValue }) => {
    const unquotedValue = rawValue
      .trim()
      .replace(/^(["'])(.*)\1$/s, '$2')
      .trimEnd()
    return isSecret(name, unquotedValue) || isSecret(name, values.get(name)?.trimEnd() ?? '') ? prefix : text
  })
  return { ...file, encoding: 'utf8', text: statements.join('\n') }
}

/** Cannot occur in an env file. */
export const REFERENCE = '\0'

/**
 * Splits an env file into statements. `prefix` is the text up to the end of the name. `name` is empty unless the
 * statement is an assignment, which may be commented out.
 * `value` is the parsed value, with `REFERENCE` in place of each variable.
 * @param isLiteral true for Docker's syntax. In Compose's, a quoted value can span several lines.
 */
export function splitEnvFile(file: StackFile, isLiteral = false) {
  const content = textOf(file).replaceAll(/\r(?!\n)/g, '\n')
  const statements = isLiteral ? content.split('\n') : []
  for (let offset = isLiteral ? Infinity : 0; offset <= content.length;) {
    const { end } = parseEnvStatement(content, offset)
    statements.push(content.slice(offset, end))
    offset = end + 1
  }
  const pattern = isLiteral
    ? /^([\s#]*(?:export\s+)?([^\s=#][^\s=]*))\s*=(.*)$/s
    : /^([\s#]*(?:export\s+)?([^\s=:#'"]+))\s*[=:](.*)$/s
  return statements.map((text) => {
    const [, prefix = '', name = '', rawValue = ''] = pattern.exec(text.trimEnd()) ?? []
    const { text: value, uses } = isLiteral
      ? { text: text.slice(text.indexOf('=') + 1).replace(/\r$/, ''), uses: [] }
      : substituteLikeCompose(parseEnvStatement(text, 0).value ?? '', () => REFERENCE)
    return { text, prefix, name, rawValue, value, uses, isComment: text.trimStart().startsWith('#') }
  })
}
