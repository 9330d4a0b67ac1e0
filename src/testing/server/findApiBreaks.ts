// Compares two OpenAPI documents, and lists the changes that would break a client of the older one. Limits,
// patterns and defaults are not compared.
import { getPath, type Json, listOf, recordOf, textOf } from '#shared/util/json.ts'

type Direction = 'request' | 'response'

/** One alternative of a schema: a single type or a single value, without references or unions. */
interface Variant {
  /** Undefined if every type is allowed. */
  readonly type?: unknown
  readonly value?: unknown
  readonly properties: Json
  readonly required: readonly unknown[]
  readonly items?: unknown
  readonly additionalProperties?: unknown
  readonly propertyNames?: unknown
}

export function findApiBreaks(released: Json, current: Json): string[] {
  const comparison = new Comparison(released, current)
  const routeBreaks = Object.entries(recordOf(released['paths'])).flatMap(([path, methods]) =>
    Object.entries(recordOf(methods)).flatMap(([method, operation]) =>
      comparison.compareRoutes(
        operation,
        getPath(current, 'paths', path, method),
        `${method.toUpperCase()} ${path}`,
      ),
    ),
  )
  // Other values may disappear from responses, but scripts branch on error codes.
  const codes = { $ref: '#/components/schemas/ErrorCode' }
  return [...new Set([...routeBreaks, ...comparison.compareSchemas(codes, codes, 'request', '')])]
}

class Comparison {
  readonly #released: Json
  readonly #current: Json
  readonly #componentBreaks = new Map<string, string[]>()

  constructor(released: Json, current: Json) {
    this.#released = released
    this.#current = current
  }

  compareRoutes(before: unknown, after: unknown, route: string): string[] {
    if (after === undefined) return [`${route} was removed`]
    const [oldInputs, newInputs] = [listInputs(before), listInputs(after)]
    const breaks = findNewlyRequired(listRequired(oldInputs), listRequired(newInputs), `${route} `)
    for (const [name, { schema }] of oldInputs) {
      const input = newInputs.get(name)
      if (input === undefined) breaks.push(`${route} ${name} was removed`)
      else breaks.push(...this.compareSchemas(schema, input['schema'], 'request', `${route} ${name}`))
    }
    for (const [status, response] of Object.entries(recordOf(getPath(before, 'responses')))) {
      const content = resolve(this.#current, getPath(after, 'responses', status))['content']
      for (const [type, media] of Object.entries(recordOf(resolve(this.#released, response)['content']))) {
        const newMedia = getPath(content, type)
        const path = `${route} response ${status}`
        const [oldSchema, newSchema] = [getPath(media, 'schema'), getPath(newMedia, 'schema')]
        if (newMedia === undefined) breaks.push(`${path} (${type}) was removed`)
        else breaks.push(...this.compareSchemas(oldSchema, newSchema, 'response', path))
      }
    }
    return breaks
  }

  /** Reports a break in a shared component under the component's name, instead of once for each route. */
  compareSchemas(before: unknown, after: unknown, direction: Direction, path: string): string[] {
    const reference = textOf(getPath(before, '$ref'))
    if (reference === '') return this.#compareUnions(before, after, direction, path)
    const key = JSON.stringify([direction, reference, after])
    if (!this.#componentBreaks.has(key)) {
      // The empty entry ends the recursion if a component refers to itself.
      this.#componentBreaks.set(key, [])
      const name = reference.replace(/.*\//, '')
      this.#componentBreaks.set(key, this.#compareUnions(before, after, direction, name))
    }
    return this.#componentBreaks.get(key) ?? []
  }

  /** Each released variant needs a compatible current variant. Otherwise, reports the closest one's breaks. */
  #compareUnions(before: unknown, after: unknown, direction: Direction, path: string): string[] {
    const oldVariants = listVariants(this.#released, before)
    const newVariants = listVariants(this.#current, after)
    const hasTags = oldVariants.filter(({ type }) => type === 'object').length > 1
    return oldVariants.flatMap((old) => {
      // A response may become more specific.
      if (direction === 'response' && (old.type === undefined || old.type === 'null')) return []
      if (old.value !== undefined && newVariants.some((variant) => covers(variant, old, direction))) return []
      const tag = hasTags ? findTag(old) : undefined
      const variantPath = tag === undefined ? path : `${path}[${tag.name}=${String(tag.value)}]`
      const [closest] = newVariants
        .filter((variant) => covers(variant, old, direction))
        .filter(
          ({ properties }) => tag === undefined || recordOf(properties[tag.name])['const'] === tag.value,
        )
        .map((variant) => this.#compareVariants(old, variant, direction, variantPath))
        .toSorted((a, b) => a.length - b.length)
      if (closest !== undefined) return closest
      if (tag !== undefined) return [`${variantPath} was removed`]
      const lost = direction === 'request' && old.value !== undefined ? JSON.stringify(old.value) : undefined
      return [`${path} no longer allows ${lost ?? `every ${textOf(old.type) || 'value'}`}`]
    })
  }

  #compareVariants(before: Variant, after: Variant, direction: Direction, path: string): string[] {
    if (direction === 'request' && after.type === undefined) return []
    const compare = (old: unknown, current: unknown, suffix: string) =>
      this.compareSchemas(old, current, direction, path + suffix)
    const { items, additionalProperties: values, propertyNames: keys } = before
    return [
      ...(direction === 'request' ? findNewlyRequired(before.required, after.required, `${path}.`) : []),
      ...Object.entries(before.properties).flatMap(([name, schema]) =>
        Object.hasOwn(after.properties, name)
          ? compare(schema, after.properties[name], `.${name}`)
          : [`${path}.${name} was removed`],
      ),
      ...(items ? compare(items, after.items, '[]') : []),
      ...(values ? compare(values, after.additionalProperties, '.*') : []),
      ...(keys && direction === 'request' ? compare(keys, after.propertyNames, ' (keys)') : []),
    ]
  }
}

/** Returns a route's parameters and its body, by a name such as `query wait`. */
function listInputs(operation: unknown): Map<string, Json> {
  const parameters = listOf(getPath(operation, 'parameters')).map(recordOf)
  const inputs = new Map(parameters.map((each) => [`${textOf(each['in'])} ${textOf(each['name'])}`, each]))
  const schema = getPath(operation, 'requestBody', 'content', 'application/json', 'schema')
  if (schema) inputs.set('body', { schema, required: getPath(operation, 'requestBody', 'required') })
  return inputs
}

const listRequired = (inputs: ReadonlyMap<string, Json>): string[] =>
  [...inputs].flatMap(([name, { required }]) => (required === true ? [name] : []))

const findNewlyRequired = (before: readonly unknown[], after: readonly unknown[], prefix: string): string[] =>
  after.filter((name) => !before.includes(name)).map((name) => `${prefix}${textOf(name)} is now required`)

function covers(current: Variant, released: Variant, direction: Direction): boolean {
  if (direction === 'response') {
    return current.type === released.type || (current.type === 'integer' && released.type === 'number')
  }
  const hasType =
    current.type === undefined ||
    current.type === released.type ||
    (current.type === 'number' && released.type === 'integer')
  return hasType && (current.value === undefined || current.value === released.value)
}

/** Finds the constant field that identifies an object in a union, such as an action's `kind`. */
function findTag({ properties }: Variant): { name: string; value: unknown } | undefined {
  return Object.entries(properties)
    .map(([name, schema]) => ({ name, value: getPath(schema, 'const') }))
    .find(({ value }) => value !== undefined)
}

function resolve(document: Json, node: unknown): Json {
  const reference = textOf(getPath(node, '$ref'))
  if (reference === '') return recordOf(node)
  const target = getPath(document, ...reference.split('/').slice(1))
  if (target === undefined) throw new Error(`The OpenAPI document has no ${reference}.`)
  return resolve(document, target)
}

function listVariants(document: Json, node: unknown): Variant[] {
  const schema = resolve(document, node)
  const expand = (nodes: unknown) => listOf(nodes).map((each) => listVariants(document, each))
  const union = schema['anyOf'] ?? schema['oneOf']
  if (union !== undefined) return expand(union).flat()
  if (schema['allOf'] !== undefined) return expand(schema['allOf']).reduce(intersect)
  const { items, additionalProperties, propertyNames } = schema
  const shape = { properties: recordOf(schema['properties']), required: listOf(schema['required']) }
  const values = Array.isArray(schema['enum']) ? listOf(schema['enum']) : [schema['const']]
  return [schema['type']]
    .flat()
    .flatMap((type) =>
      values.map((value) => ({ ...shape, type, value, items, additionalProperties, propertyNames })),
    )
}

const intersect = (left: readonly Variant[], right: readonly Variant[]): Variant[] =>
  left.flatMap((a) =>
    right.map((b) => ({
      ...a,
      properties: { ...a.properties, ...b.properties },
      required: [...a.required, ...b.required],
    })),
  )
