// Masks the values of secret variables before a deploy plan is shown or stored. A value is masked in every
// field that it was interpolated into, such as a service's command.
import type { PlanField, PlanItem, StackSource } from '#shared/model/swarm/stack.ts'
import { Files } from '#core/compose/load/stackFileLookup.ts'
import { dotEnvOf } from '#core/compose/load/loadFiles.ts'
import { escapeTemplate } from '#core/compose/swarmTemplates.ts'
import { mayBeSecret } from '#shared/access/mayBeSecret.ts'
import { MASKED_VALUE } from '../../services/index.ts'

/** Values such as `1` or `true` are not masked. They reveal nothing, and they also occur in unrelated text. */
const trivialValues = /^(?:\d{0,3}|true|false|yes|no|on|off)$/i

/**
 * Collects secret values from `.env` and `source.env`, longest first because one value may contain another.
 * @param sources stack sources as returned by `toStoredSource`
 */
export function findSecretValues(sources: readonly StackSource[]): string[] {
  const values = sources.flatMap((source) => {
    const secretNames = bareNames(source)
    return [...dotEnvOf(source), ...Object.entries(source.env)].flatMap(([name, value]) =>
      (mayBeSecret(name, value) || secretNames.has(name)) && !trivialValues.test(value) ? [value] : [],
    )
  })
  return [...new Set(values)].toSorted((a, b) => b.length - a.length)
}

/**
 * Returns a set for checking whether a variable in the stored `.env` file is secret. The set holds the file's
 * lines, and a secret's line is just `NAME`, without `=value`.
 */
function bareNames(source: StackSource): ReadonlySet<string> {
  const lines = new Files(source, null).dotEnv?.text.split('\n') ?? []
  return new Set(lines.map((line) => line.trim().replace(/^export\s+/, '')))
}

export function maskItems(values: readonly string[], items: readonly PlanItem[]): PlanItem[] {
  const maskOptions = (raw: Readonly<Record<string, string>>): Record<string, string> =>
    Object.fromEntries(Object.entries(raw).map(([name, value]) => [name, maskText(values, value)]))
  return items.map((item) => ({
    ...item,
    fields: maskFields(values, item.fields),
    ...(item.volume === undefined
      ? {}
      : {
          volume: {
            asked: item.volume.asked === null ? null : maskOptions(item.volume.asked),
            nodes: item.volume.nodes.map((node) => ({ ...node, options: maskOptions(node.options) })),
          },
        }),
  }))
}

/** If the old and new values look the same after masking, the new value is labeled "(another value)". */
export function maskFields(values: readonly string[], fields: readonly PlanField[]): PlanField[] {
  return fields.map((field) => {
    // Always show the image, even if its name (such as `postgres`) is also used as a password.
    if (field.name === 'image') return field
    const [before, after] = [field.now, field.after].map((text) =>
      text === null ? null : maskText(values, text),
    )
    if (before === undefined || after === undefined) return field
    // Hide the whole old value if fewer secrets were masked in it than in the new value. It may contain a
    // secret that Swarmdeck has never seen, such as one deployed with the Docker CLI.
    const now =
      before !== null && countNewMasks(field.now, before) < countNewMasks(field.after, after)
        ? MASKED_VALUE
        : before
    const isSame = now !== null && now === after && field.now !== field.after
    return { ...field, now, after: isSame ? `${now} (another value)` : after }
  })
}

const countNewMasks = (original: string | null, masked: string | null): number =>
  (masked ?? '').split(MASKED_VALUE).length - (original ?? '').split(MASKED_VALUE).length

export function maskText(values: readonly string[], text: string): string {
  return values.reduce(
    (masked, value) =>
      [...new Set([value, escapeTemplate(value)].flatMap(escapedForms))].reduce(
        (rest, each) => rest.replaceAll(toSearchPattern(each), () => MASKED_VALUE),
        masked,
      ),
    text,
  )
}

/**
 * Returns the search pattern for a secret. A plain word matches only on its own, so the password `postgres`
 * is not masked in `/var/lib/postgresql` or `postgres-data`.
 */
const toSearchPattern = (value: string): string | RegExp =>
  /^[a-z]{1,12}$/i.test(value) ? new RegExp(`(?<!/)${value}(?![\\w-])`, 'g') : value

/** Returns the forms in which a value can appear in a plan: plain, shell-escaped and JSON-escaped. */
const escapedForms = (value: string): readonly string[] => [
  value,
  value.replaceAll("'", `'\\''`),
  JSON.stringify(value).slice(1, -1),
]
