// Reads Portainer's `templates.json`. Each entry is a single container or points to a Compose file in a repository.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { UNCHECKED_FIRST_VISIT, type TemplateField } from '#shared/model/apps/template.ts'
import { isLocalRepository } from '#core/git/gitAddress.ts'
import { containerToCompose, toVariableName } from './portainerContainer.ts'
import { digestOf, summarizeCompose, type Template, type RenderOptions } from './template.ts'

const text = z.union([z.string(), z.number(), z.boolean()]).transform(String)
const variable = z.object({
  name: z.string(),
  label: z.string().optional(),
  description: z.string().default(''),
  default: text.default(''),
  /** If true, the form has no field for this variable, and its value is `default`. */
  preset: z.boolean().default(false),
  select: z.array(z.object({ text, value: text, default: z.boolean().default(false) })).nullish(),
})
const entrySchema = z.object({
  type: z.coerce.number(),
  title: z.string().trim().min(1),
  description: z.string().default(''),
  categories: z.array(z.string()).nullish(),
  env: z.array(variable).nullish(),
})
const stackSchema = z.object({ repository: z.object({ url: z.string(), stackfile: z.string() }) })
const listFile = z.object({ version: text, templates: z.array(z.unknown()) })
/** Changing these does not mark deployed stacks as outdated. */
const DISPLAY_KEYS = new Set(['id', 'description', 'categories', 'logo', 'note'])

export type ReadStack = (place: { url: string; path: string }, signal: AbortSignal) => Promise<StackSource>

/** Entries are parsed lazily: `template()` throws a descriptive Error if its entry is invalid. */
export function parsePortainerCatalog(
  json: string,
  catalog: string,
  readStack: ReadStack,
): ReadonlyArray<{ readonly id: string; readonly template: () => Template }> {
  const parsed: unknown = JSON.parse(json)
  const { version, templates } = listFile.parse(
    Array.isArray(parsed) ? { version: 1, templates: [] } : parsed,
  )
  if (!['2', '3'].includes(version))
    throw new AppError(
      'input.invalid',
      `templates.json has version ${version}, but only versions 2 and 3 are supported.`,
    )
  const titleCounts = new Map<string, number>()
  return templates.map((input, index) => {
    const title = z.object({ title: z.string() }).safeParse(input).data?.title ?? `entry ${index + 1}`
    const count = (titleCounts.get(title) ?? 0) + 1
    titleCounts.set(title, count)
    const id = count === 1 ? title : `${title} ${count}`
    return { id, template: () => parsePortainerTemplate(input, id, catalog, readStack) }
  })
}

function parsePortainerTemplate(input: unknown, id: string, catalog: string, readStack: ReadStack): Template {
  const { type, title, description, categories, env } = entrySchema.parse(input)
  if (![1, 2, 3].includes(type))
    throw new Error(`Template type ${type} is not supported. Only container and stack templates can be used.`)
  const variables = env ?? []
  const entry = {
    catalogue: catalog,
    id,
    name: title,
    sentence: description.trim(),
    category: categories?.[0] ?? 'Other',
    version: '',
    memory: '',
    // The template's Compose file publishes its own ports.
    site: null,
    firstVisit: UNCHECKED_FIRST_VISIT,
    fields: variables.filter(({ preset }) => !preset).map(fieldOf),
  }
  const content = Object.entries(z.looseObject({}).parse(input)).filter(([key]) => !DISPLAY_KEYS.has(key))
  const digests = { digest: digestOf(content), legacyDigest: digestOf(input) }
  const valuesOf = ({ answers, previousValues }: RenderOptions): [string, string][] =>
    variables.map((each) => [
      each.name,
      answers.values[each.name] ||
        (each.preset ? '' : previousValues[toVariableName(each.name)]) ||
        defaultValueOf(each),
    ])
  if (type === 1) {
    const { compose, ports } = containerToCompose(
      input,
      variables.map(({ name }) => name),
    )
    const { place, creates } = summarizeCompose(compose)
    const path = 'docker-compose.yml'
    return {
      entry: { ...entry, place, creates, fields: [...entry.fields, ...ports] },
      ...digests,
      render: (options) => ({
        source: {
          files: [{ path, text: compose, encoding: 'utf8' }],
          compose: [path],
          env: Object.fromEntries<string>([
            ...valuesOf(options).map(([name, value]) => [toVariableName(name), value] as const),
            ...ports.map(({ name, value }) => [name, options.answers.values[name] || value] as const),
          ]),
          profiles: [],
        },
        sites: [],
      }),
    }
  }
  const { repository } = stackSchema.parse(input)
  if (isLocalRepository(repository.url) && !isLocalRepository(catalog))
    throw new Error(
      'The template’s files are in a local folder, which a remote catalog is not allowed to read.',
    )
  return {
    entry: { ...entry, place: 'any', creates: null },
    ...digests,
    render: async (options, signal) => {
      const source = await readStack({ url: repository.url, path: repository.stackfile }, signal)
      return { source: { ...source, env: Object.fromEntries(valuesOf(options)) }, sites: [] }
    },
  }
}

const defaultValueOf = ({ default: defaultValue, select }: z.output<typeof variable>): string =>
  defaultValue || (select?.find((each) => each.default)?.value ?? '')

function fieldOf(input: z.output<typeof variable>): TemplateField {
  const { name, label, description, select } = input
  const isPassword = /passw|secret|token/i.test(name)
  return {
    name,
    label: label || name,
    description,
    of: select?.length ? 'choice' : isPassword ? 'password' : 'text',
    value: defaultValueOf(input),
    choices: (select ?? []).map((each) => ({ value: each.value, label: each.text })),
    required: false,
  }
}
