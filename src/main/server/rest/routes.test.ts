import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { buildOpenApi } from './openApi.ts'
import { act, call } from './routeMappings.ts'
import { route } from './route.ts'
import { routes } from './routes.ts'

const document = buildOpenApi(routes, '1.2.3')
const names = Object.entries(document.paths).flatMap(([path, methods]) =>
  Object.keys(methods).map((method) => `${method.toUpperCase()} ${path.replaceAll(/\{\w+\}/g, '*')}`),
)

it('has the same routes in the OpenAPI document and docs/reference/api.md, each once', () => {
  const manual = readFileSync(new URL('../../../../docs/reference/api.md', import.meta.url), 'utf8')
  const documented = [...manual.matchAll(/^(GET|POST|PUT|PATCH|DELETE) +(\/\S+)/gm)].map(
    ([, method, path = '']) => `${method} ${path.replaceAll(/[A-Z]+/g, '*')}`,
  )
  expect(names).toHaveLength(routes.length)
  expect(names.toSorted()).toEqual([...new Set(documented)].sort())
})

it('derives the body of an action route from the fields that are not in the path', () => {
  const { body = z.never() } = route('POST', '/:service/scale', 'Scale', act('service.scale'))
  expect(z.toJSONSchema(body, { io: 'input' }).required).toEqual(['replicas'])
})

it('rejects a path parameter that is not an input field', () => {
  expect(() => route('GET', '/:typo', 'Get', call('services', 'get'))).toThrow('"typo"')
  expect(() => route('POST', '/:typo', 'Scale', act('service.scale'))).toThrow('"typo"')
})

it('gives each route its own operationId', () => {
  expect(new Set(JSON.stringify(document).match(/"operationId":"\w+"/g)).size).toBe(routes.length)
})

it('keeps the OpenAPI document small by sharing schemas', () => {
  expect(JSON.stringify(document).length).toBeLessThan(750_000)
})
