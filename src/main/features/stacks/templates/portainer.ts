// Reads Portainer's `templates.json`. Each entry is a single container or points to a Compose file in a repository.
import { z } from 'zod'
import { AppError } from '../../../../shared/errors.ts'
import type { StackSource } from '../../../../shared/model/stack.ts'
import { UNCHECKED_FIRST_VISIT, type TemplateField } from '../../../../shared/model/template.ts'
import { isLocalRepository } from '../../../core/git/gitAddress.ts'
import { containerStack, variableOf } from './portainerContainer.ts'
import { digestOf, toldBy, type Template, type Wish } from './template.ts'

const text = z.union([z.string(), z.number(), z.boolean()]).transform(String)
const variable = z.object({
  name: z.string(),
  label: z.string().optional(),
  description: z.string().default(''),
  default: text.default(''),
  /** A preset variable is not shown in the form, and uses `default`. */
  preset: z.boolean().default(false),
  select: z.array(z.object({ text, value: text, default: z.boolean().default(false) })).nullish(),
})
const entryOf = z.object({
  type: z.coerce.number(),
  title: z.string().trim().min(1),
  description: z.string().default(''),
  categories: z.array(z.string()).nullish(),
  env: z.array(variable).nullish(),
})
const stackOf = z.object({ repository: z.object({ url: z.string(), stackfile: z.string() }) })
const listFile = z.object({ version: text, templates: z.array(z.unknown()) })

export type ReadStack = (place: { url: string; path: string }, signal: AbortSignal) => Promise<StackSource>

/** Entries are parsed lazily: `template()` throws a descriptive Error if its entry is invalid. */
export function portainerEntries(
  json: string,
  catalogue: string,
  read: ReadStack,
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
  const ids = new Map<string, number>()
  return templates.map((given, index) => {
    const title = z.object({ title: z.string() }).safeParse(given).data?.title ?? `entry ${index + 1}`
    const count = (ids.get(title) ?? 0) + 1
    ids.set(title, count)
    const id = count === 1 ? title : `${title} ${count}`
    return { id, template: () => portainerTemplate(given, id, catalogue, read) }
  })
}

function portainerTemplate(given: unknown, id: string, catalogue: string, read: ReadStack): Template {
  const { type, title, description, categories, env } = entryOf.parse(given)
  if (![1, 2, 3].includes(type)) throw new Error(`Its type ${type} is neither a container nor a stack.`)
  const variables = env ?? []
  const entry = {
    catalogue,
    id,
    name: title,
    sentence: description.trim(),
    category: categories?.[0] ?? 'Other',
    version: '',
    memory: '',
    storage: '',
    // The template's Compose file publishes its own ports.
    site: null,
    firstVisit: UNCHECKED_FIRST_VISIT,
    fields: variables.filter(({ preset }) => !preset).map(fieldOf),
  }
  const digest = digestOf(given)
  const valuesOf = ({ answers, earlier }: Wish): [string, string][] =>
    variables.map((each) => [
      each.name,
      answers.values[each.name] || (each.preset ? '' : earlier[variableOf(each.name)]) || valueOf(each),
    ])
  if (type === 1) {
    const { compose, ports } = containerStack(
      given,
      variables.map(({ name }) => name),
    )
    const { place, creates } = toldBy(compose)
    const path = 'docker-compose.yml'
    return {
      entry: { ...entry, place, creates, fields: [...entry.fields, ...ports] },
      digest,
      make: (wish) => ({
        source: {
          files: [{ path, text: compose, encoding: 'utf8' }],
          compose: [path],
          env: Object.fromEntries<string>([
            ...valuesOf(wish).map(([name, value]) => [variableOf(name), value] as const),
            ...ports.map(({ name, value }) => [name, wish.answers.values[name] || value] as const),
          ]),
          profiles: [],
        },
        sites: [],
      }),
    }
  }
  const { repository } = stackOf.parse(given)
  if (isLocalRepository(repository.url) && !isLocalRepository(catalogue))
    throw new Error('Its files are in a local folder, which a remote catalog is not allowed to read.')
  return {
    entry: { ...entry, place: 'any', creates: null },
    digest,
    make: async (wish, signal) => {
      const source = await read({ url: repository.url, path: repository.stackfile }, signal)
      return { source: { ...source, env: Object.fromEntries(valuesOf(wish)) }, sites: [] }
    },
  }
}

const valueOf = ({ default: usual, select }: z.output<typeof variable>): string =>
  usual || (select?.find((each) => each.default)?.value ?? '')

function fieldOf(given: z.output<typeof variable>): TemplateField {
  const { name, label, description, select } = given
  const isPassword = /passw|secret|token/i.test(name)
  return {
    name,
    label: label || name,
    description,
    of: select?.length ? 'choice' : isPassword ? 'password' : 'text',
    value: valueOf(given),
    choices: (select ?? []).map((each) => ({ value: each.value, label: each.text })),
    required: false,
  }
}
