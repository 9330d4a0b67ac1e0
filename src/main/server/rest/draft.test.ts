import { expect, it } from 'vitest'
import { draftOf } from './draft.ts'

const web = { name: 'web', image: 'nginx:1.27' }
const field = (body: Record<string, unknown>): unknown => {
  try {
    return draftOf(body)
  } catch (error) {
    return error instanceof Error && 'field' in error ? error.field : error
  }
}

it('needs only a name and an image, and defaults to one replica', () => {
  expect(draftOf(web)).toMatchObject({
    ...web,
    mode: { kind: 'replicated', replicas: 1 },
    env: [],
    ports: [],
  })
  expect(field({ name: 'web' })).toBe('image')
})

it('accepts replicas and mode in short or full form', () => {
  const three = { kind: 'replicated', replicas: 3 }
  expect(draftOf({ ...web, replicas: 3 }).mode).toEqual(three)
  expect(draftOf({ ...web, mode: 'replicated', replicas: 3 }).mode).toEqual(three)
  expect(draftOf({ ...web, mode: three }).mode).toEqual(three)
  expect(draftOf({ ...web, mode: { kind: 'replicated' }, replicas: 3 }).mode).toEqual(three)
  expect(draftOf({ ...web, mode: 'global' }).mode).toEqual({ kind: 'global' })
})

it('accepts variables as a record, as NAME=value or in full form', () => {
  const env = [{ name: 'A', value: 'b=c' }]
  expect(draftOf({ ...web, env: { A: 'b=c' } }).env).toEqual(env)
  expect(draftOf({ ...web, env: ['A=b=c'] }).env).toEqual(env)
  expect(draftOf({ ...web, env }).env).toEqual(env)
})

it('lets Docker choose the published port if it is omitted', () => {
  expect(draftOf({ ...web, ports: [{ target: 80 }] }).ports).toEqual([
    { published: null, target: 80, protocol: 'tcp', mode: 'ingress' },
  ])
})

it('reports an invalid value at the field that the request used', () => {
  expect(field({ ...web, replicas: -1 })).toBe('replicas')
  expect(field({ ...web, replicas: 'x' })).toBe('replicas')
  expect(field({ ...web, mode: 'many' })).toBe('mode')
  expect(field({ ...web, mode: { kind: 'replicated', replicas: 1.5 } })).toBe('mode.replicas')
  expect(field({ ...web, env: ['no name=1'] })).toBe('env.0.name')
  expect(field({ ...web, ports: [8080] })).toBe('ports.0')
})
