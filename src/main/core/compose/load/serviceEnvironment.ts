// Builds a service's environment from `env_file` and `environment`. If both set a variable, `environment`
// wins. A variable that is listed without a value gets its value from the stack's variables.
import type { ComposeLocation } from '#shared/model/swarm/stack.ts'
import type { NullableMapping } from '../composeFile.ts'
import { decodeText } from './decodeText.ts'
import { isLiteralEnvFile } from '#shared/compose/parseEnvStatement.ts'
import type { Files } from './stackFileLookup.ts'
import type { Path, Problems } from './problems.ts'
import { nullableMappingOf, setOwn, textOf, textOrTextsOf } from './valueReader.ts'
import { at, entriesOf, itemsOf, placeOf, type SourceText, type Span, type Tree } from './yamlTree.ts'
import { readAssignments, type Lookup } from './variables.ts'

export interface EnvironmentContext {
  readonly files: Files
  readonly lookup: Lookup
  /** Like `lookup`, but ignores `.env`. */
  readonly lookupWithoutDotEnv: Lookup
  /**
   * Called for each variable that is listed by name only. Such a variable takes its value from the stack's
   * variables.
   */
  readonly onPassThrough: (name: string, place: ComposeLocation) => void
  readonly problems: Problems
  readonly followsCompose: boolean
}

/** Returns undefined if the service has neither `environment` nor `env_file`. */
export function environmentOf(
  context: EnvironmentContext,
  service: Tree,
  path: Path,
): NullableMapping | undefined {
  const result: Record<string, string | null> = {}
  const envFile = at(service, 'env_file')
  const inline = nullableMappingOf(at(service, 'environment'))
  const fromFiles = new Map<string, string>()
  for (const file of textOrTextsOf(envFile) ?? []) {
    const stackFile = context.files.resolve(file, path.join('.'))
    if (stackFile === undefined) {
      context.problems.error(
        'fileMissing',
        [...path, 'env_file'],
        envFile?.span ?? null,
        `The file ${file} was not found.`,
        `${context.files.missingFileHint(file)}, or remove the entry from env_file.`,
      )
      continue
    }
    const text = decodeText(stackFile, context.problems)
    if (text !== null) readServiceEnvFile(context, text, inline ?? {}, fromFiles)
  }
  for (const { name, span } of findBareNames(at(service, 'environment')))
    context.onPassThrough(name, placeOf(span))
  for (const item of itemsOf(at(service, 'environment'))) {
    warnAboutQuotes(context.problems, [...path, 'environment'], item.span, textOf(item) ?? '')
  }
  mergeVariables(result, Object.fromEntries(fromFiles), context)
  mergeVariables(result, inline ?? {}, context)
  return envFile === undefined && inline === undefined ? undefined : result
}

type EnvFileContext = Pick<EnvironmentContext, 'lookup' | 'onPassThrough' | 'problems' | 'followsCompose'>

/** Adds the file's variables to `values`. In Compose, they can refer to the service's `environment`. */
export function readServiceEnvFile(
  context: EnvFileContext,
  source: SourceText,
  inline: NullableMapping,
  values: Map<string, string>,
): void {
  if (isLiteralEnvFile(source, context.followsCompose)) return readLines(context, source, values)
  const find = (name: string, place: ComposeLocation, isBare = false) => {
    const value = context.lookup(name)
    // The name of an unset variable may be part of a password, so it is not listed.
    if (isBare || value !== undefined) context.onPassThrough(name, place)
    return value ?? (Object.hasOwn(inline, name) ? (inline[name] ?? undefined) : undefined)
  }
  readAssignments(source, find, context.problems, values, (name, place) => find(name, place, true))
}

function findBareNames(
  environment: Tree | undefined,
): readonly { readonly name: string; readonly span: Span }[] {
  return [
    ...entriesOf(environment).flatMap(({ key, keySpan, value }) =>
      textOf(value) === undefined ? [{ name: key, span: keySpan }] : [],
    ),
    ...itemsOf(environment).flatMap((item) => {
      const name = textOf(item)
      return name === undefined || name.includes('=') ? [] : [{ name, span: item.span }]
    }),
  ]
}

/** Warns about quoted values: unlike a shell, Docker keeps the quotes as part of the value. */
function warnAboutQuotes(problems: Problems, path: Path, where: Span | ComposeLocation, line: string): void {
  const name = /^([^=]+)=(["']).*\2$/s.exec(line)?.[1]
  if (name === undefined) return
  problems.warning(
    'quotedValue',
    path,
    where,
    `The quotes around the value of ${name} will be kept as part of the value.`,
    'Remove the quotes. Everything after the = is used literally, including spaces.',
  )
}

/**
 * Fills in both `KEY` and `KEY=` from the stack's variables, as the Docker CLI does. Only the bare `KEY` also
 * falls back to `.env`. In Compose, `KEY=` stays empty.
 */
function mergeVariables(
  result: Record<string, string | null>,
  variables: NullableMapping,
  { lookup, lookupWithoutDotEnv, followsCompose }: EnvironmentContext,
): void {
  for (const [key, value] of Object.entries(variables)) {
    const external =
      value === null ? lookup(key) : value === '' && !followsCompose ? lookupWithoutDotEnv(key) : undefined
    setOwn(result, key, external ?? value)
  }
}

/**
 * In `KEY=value`, the value is literal, including any quotes. A bare `KEY` gets its value from the stack's
 * variables, and is omitted if no such variable is set.
 */
function readLines(
  { lookup, onPassThrough, problems, followsCompose }: EnvFileContext,
  source: SourceText,
  result: Map<string, string>,
): void {
  let offset = 0
  for (const raw of source.text.split('\n')) {
    const from = offset
    offset += raw.length + 1
    const line = raw.replace(/\r$/, '').trimStart()
    if (line === '' || line.startsWith('#')) continue
    const equalsIndex = line.indexOf('=')
    const name = equalsIndex === -1 ? line : line.slice(0, equalsIndex)
    const place = source.locate(from, from + raw.length)
    if (name === '') {
      problems.error(
        'envLine',
        [],
        place,
        'This line has no name before the =.',
        'Use the format NAME=value.',
      )
    } else if (/[ \t]/.test(name)) {
      problems.error(
        'envLine',
        [],
        place,
        `There is whitespace in or after the variable name “${name.trim()}”.`,
        'Use NAME=value without spaces around the =.',
      )
    } else if (equalsIndex !== -1) {
      result.set(name, line.slice(equalsIndex + 1))
      // In a project, the user asked for literal values.
      if (followsCompose) continue
      warnAboutQuotes(problems, [], place, line)
      if (/=.*\s#/.test(line)) {
        problems.warning(
          'commentInValue',
          [],
          place,
          `The comment after ${name} will become part of the variable’s value.`,
          'Move the comment to its own line.',
        )
      } else if (/[ \t]$/.test(line)) {
        problems.warning(
          'trailingSpace',
          [],
          place,
          `The whitespace at the end of this line will become part of ${name}’s value.`,
          'Remove the whitespace if it is unintended.',
        )
      }
    } else {
      onPassThrough(name, place)
      const external = lookup(name)
      if (external !== undefined) result.set(name, external)
    }
  }
}
