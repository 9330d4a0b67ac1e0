// Values of variables that may be a secret, wherever files have them filled in: a password is one in a command line, too. They
// are kept out of what is shown and written down.
import type { PlanField, PlanItem, StackSource } from '../../../shared/model/stack.ts'
import { Files } from '../../core/compose/load/files.ts'
import { dotEnvOf } from '../../core/compose/load/loadFiles.ts'
import { mayBeSecret } from '../../../shared/access/mayBeSecret.ts'
import { hidden } from '../services/index.ts'

/** They give nothing away, and they stand everywhere. */
const plainWords = /^(?:\d{0,3}|true|false|yes|no|on|off)$/i

/**
 * Of the variables of all these files, those given beside them too. The longest come first: one may be part of another.
 * @param sources as `storedSource` makes them
 */
export function secretValues(sources: readonly StackSource[]): string[] {
  const values = sources.flatMap((source) => {
    const ofSecrets = bareNames(source)
    return [...dotEnvOf(source), ...Object.entries(source.env)].flatMap(([name, value]) =>
      (mayBeSecret(name, value) || ofSecrets.has(name)) && !plainWords.test(value) ? [value] : [],
    )
  })
  return [...new Set(values)].toSorted((a, b) => b.length - a.length)
}

/** Names that stand in `.env` without a value: a secret holds it. */
function bareNames(source: StackSource): ReadonlySet<string> {
  const lines = new Files(source, null).dotEnv?.text.split('\n') ?? []
  return new Set(lines.map((line) => line.trim().replace(/^export\s+/, '')))
}

/** @param values of `secretValues` */
export function itemsWithout(values: readonly string[], items: readonly PlanItem[]): PlanItem[] {
  const options = (given: Readonly<Record<string, string>>): Record<string, string> =>
    Object.fromEntries(Object.entries(given).map(([name, value]) => [name, textWithout(values, value)]))
  return items.map((item) => ({
    ...item,
    fields: fieldsWithout(values, item.fields),
    ...(item.volume === undefined
      ? {}
      : {
          volume: {
            asked: item.volume.asked === null ? null : options(item.volume.asked),
            nodes: item.volume.nodes.map((node) => ({ ...node, options: options(node.options) })),
          },
        }),
  }))
}

/** That a field differs is still told where only a hidden value does. */
export function fieldsWithout(values: readonly string[], fields: readonly PlanField[]): PlanField[] {
  return fields.map((field) => {
    // The name of an image may well be somebody's password; it is shown all the same.
    if (field.name === 'image') return field
    const [was, after] = [field.now, field.after].map((text) =>
      text === null ? null : textWithout(values, text),
    )
    if (was === undefined || after === undefined) return field
    // What stood there before is as secret, though nobody here may know it: the docker command line may have deployed it.
    const now = was !== null && was === field.now && after !== field.after ? hidden : was
    const isSame = now !== null && now === after && field.now !== field.after
    return { ...field, now, after: isSame ? `${now} (another value)` : after }
  })
}

export function textWithout(values: readonly string[], text: string): string {
  return values.reduce(
    (told, value) =>
      spellings(value).reduce((rest, each) => rest.replaceAll(inText(each), () => hidden), told),
    text,
  )
}

/** `postgres` is a password often enough, but neither in `/var/lib/postgresql` nor in `postgres-data`. */
const inText = (value: string): string | RegExp =>
  /^[a-z]{1,12}$/i.test(value) ? new RegExp(`(?<!/)${value}(?![\\w-])`, 'g') : value

/** As it is, within the quotes of a command line, and in JSON. */
const spellings = (value: string): readonly string[] => [
  value,
  value.replaceAll("'", `'\\''`),
  JSON.stringify(value).slice(1, -1),
]
