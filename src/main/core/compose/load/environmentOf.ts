// Builds a service's environment from env_file, then `environment`. Stack variables supply missing values.
import type { ComposePlace } from '../../../../shared/model/stack.ts'
import type { OpenMapping } from '../composeFile.ts'
import { decodeText } from './decodeText.ts'
import type { Files } from './files.ts'
import type { Path, Problems } from './problems.ts'
import { openMappingOf, set, textOf, textOrTextsOf } from './reading.ts'
import { at, entriesOf, itemsOf, placeOf, type SourceText, type Span, type Tree } from './tree.ts'
import type { Lookup } from './variables.ts'

export interface EnvironmentContext {
  readonly files: Files
  readonly lookup: Lookup
  /** Like `lookup`, but ignores `.env`. */
  readonly lookupGiven: Lookup
  /** Called for each name without a value, which is passed through from the stack's variables. */
  readonly passedOn: (name: string, place: ComposePlace) => void
  readonly problems: Problems
}

/** Returns undefined if the service has neither `environment` nor `env_file`. */
export function environmentOf(
  context: EnvironmentContext,
  service: Tree,
  path: Path,
): OpenMapping | undefined {
  const found: Record<string, string | null> = {}
  const envFile = at(service, 'env_file')
  const own = openMappingOf(at(service, 'environment'))
  const fromFiles: Record<string, string | null> = {}
  for (const file of textOrTextsOf(envFile) ?? []) {
    const given = context.files.named(file, path.join('.'))
    if (given === undefined) {
      context.problems.error(
        'fileMissing',
        [...path, 'env_file'],
        envFile?.span ?? null,
        `The file ${file} was not found.`,
        `${context.files.toAdd(file)}, or remove it from env_file.`,
      )
      continue
    }
    const text = decodeText(given, context.problems)
    if (text !== null) readLines(context, text, fromFiles)
  }
  for (const { name, span } of namesAlone(at(service, 'environment'))) context.passedOn(name, placeOf(span))
  for (const item of itemsOf(at(service, 'environment'))) {
    warnOfQuotes(context.problems, [...path, 'environment'], item.span, textOf(item) ?? '')
  }
  take(found, fromFiles, context)
  take(found, own ?? {}, context)
  return envFile === undefined && own === undefined ? undefined : found
}

function namesAlone(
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

/** A shell would strip the quotes, but Docker passes them to the application. */
function warnOfQuotes(problems: Problems, path: Path, where: Span | ComposePlace, line: string): void {
  const name = /^([^=]+)=(["']).*\2$/s.exec(line)?.[1]
  if (name === undefined) return
  problems.warning(
    'quotedValue',
    path,
    where,
    `The quotes around ${name} become part of its value.`,
    'Remove the quotes. Everything after the = is used literally, including spaces.',
  )
}

/**
 * A bare name takes its value from the stack's variables. As in the CLI, so does an empty string, but only from
 * an explicitly set variable and not from `.env`.
 */
function take(
  found: Record<string, string | null>,
  more: OpenMapping,
  { lookup, lookupGiven }: EnvironmentContext,
): void {
  for (const [key, value] of Object.entries(more)) {
    const outside = value === null ? lookup(key) : value === '' ? lookupGiven(key) : undefined
    set(found, key, outside ?? value)
  }
}

/** `KEY=value` is literal, including quotes. A bare `KEY` uses the stack's variable, or is omitted if unset. */
function readLines(
  { lookup, passedOn, problems }: EnvironmentContext,
  source: SourceText,
  found: Record<string, string | null>,
): void {
  let offset = 0
  for (const raw of source.text.split('\n')) {
    const from = offset
    offset += raw.length + 1
    const line = raw.replace(/\r$/, '').trimStart()
    if (line === '' || line.startsWith('#')) continue
    const sign = line.indexOf('=')
    const name = sign === -1 ? line : line.slice(0, sign)
    const place = source.place(from, from + raw.length)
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
        `The name ${name.trim()} contains or ends with whitespace.`,
        'Use NAME=value without spaces around the =.',
      )
    } else if (sign !== -1) {
      set(found, name, line.slice(sign + 1))
      warnOfQuotes(problems, [], place, line)
      if (/=.*\s#/.test(line)) {
        problems.warning(
          'commentInValue',
          [],
          place,
          `The comment after ${name} becomes part of its value.`,
          'Move the comment to its own line.',
        )
      }
    } else {
      passedOn(name, place)
      const outside = lookup(name)
      if (outside !== undefined) set(found, name, outside)
    }
  }
}
