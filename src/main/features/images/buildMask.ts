// Hides secrets in a build's output. BuildKit expands arguments in step names, and a step can print anything.
import { stripVTControlCharacters } from 'node:util'
import { mayBeSecret } from '#shared/access/mayBeSecret.ts'

export interface BuildValues {
  readonly args: Readonly<Record<string, string>>
  readonly secrets: Readonly<Record<string, string | Buffer>>
  /** Secret values that the arguments contain, whatever their names. */
  readonly hidden?: readonly string[] | undefined
}

/** A shorter value, such as the `1` of `USE_AUTH=1`, would match all over the log. */
const MIN_LENGTH = 4

/** Apply the mask to whole lines, before they are shortened. */
export function createBuildMask({ args, secrets, hidden = [] }: BuildValues): (text: string) => string {
  const secretArgs = Object.entries(args).flatMap(([name, value]) => (mayBeSecret(name, value) ? value : []))
  const forms = [...secretArgs, ...Object.values(secrets).map(String), ...hidden]
    .flatMap((value) => value.split(/[\r\n]+/).map((line) => line.trim()))
    .filter((line) => line.length >= MIN_LENGTH)
    // BuildKit quotes values in its errors, and tools encode them in URLs.
    .flatMap((line) => [line, JSON.stringify(line).slice(1, -1), encodeURIComponent(line.toWellFormed())])
  const longestFirst = [...new Set(forms)].toSorted((a, b) => b.length - a.length)
  return (text) =>
    longestFirst.reduce((rest, form) => rest.replaceAll(form, '••••••'), stripVTControlCharacters(text))
}
