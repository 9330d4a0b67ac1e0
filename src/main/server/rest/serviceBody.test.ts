import { expect, it } from 'vitest'
import { parseServiceBody } from './serviceBody.ts'

const web = { name: 'web', image: 'nginx:1.27' }
const invalidFieldOf = (body: Record<string, unknown>): unknown => {
  try {
    return parseServiceBody(body)
  } catch (error) {
    return error instanceof Error && 'field' in error ? error.field : error
  }
}

it('needs only a name and an image, and defaults to one replica', () => {
  expect(parseServiceBody(web)).toMatchObject({
    ...web,
    mode: { kind: 'replicated', replicas: 1 },
    env: [],
    ports: [],
  })
  expect(invalidFieldOf({ name: 'web' })).toBe('image')
})

it('accepts replicas and mode in short or full form', () => {
  const three = { kind: 'replicated', replicas: 3 }
  expect(parseServiceBody({ ...web, replicas: 3 }).mode).toEqual(three)
  expect(parseServiceBody({ ...web, mode: 'replicated', replicas: 3 }).mode).toEqual(three)
  expect(parseServiceBody({ ...web, mode: three }).mode).toEqual(three)
  expect(parseServiceBody({ ...web, mode: { kind: 'replicated' }, replicas: 3 }).mode).toEqual(three)
  expect(parseServiceBody({ ...web, mode: 'global' }).mode).toEqual({ kind: 'global' })
})

it('accepts variables as a record, as NAME=value or in full form', () => {
  const env = [{ name: 'A', value: 'b=c' }]
  expect(parseServiceBody({ ...web, env: { A: 'b=c' } }).env).toEqual(env)
  expect(parseServiceBody({ ...web, env: ['A=b=c'] }).env).toEqual(env)
  expect(parseServiceBody({ ...web, env }).env).toEqual(env)
})

it('lets Docker choose the published port if it is omitted', () => {
  expect(parseServiceBody({ ...web, ports: [{ target: 80 }] }).ports).toEqual([
    { published: null, target: 80, protocol: 'tcp', mode: 'ingress' },
  ])
})

it('reports an invalid value at the field that the request used', () => {
  expect(invalidFieldOf({ ...web, replicas: -1 })).toBe('replicas')
  expect(invalidFieldOf({ ...web, replicas: 'x' })).toBe('replicas')
  expect(invalidFieldOf({ ...web, mode: 'many' })).toBe('mode')
  expect(invalidFieldOf({ ...web, mode: { kind: 'replicated', replicas: 1.5 } })).toBe('mode.replicas')
  expect(invalidFieldOf({ ...web, env: ['no name=1'] })).toBe('env.0.name')
  expect(invalidFieldOf({ ...web, ports: [8080] })).toBe('ports.0')
})
