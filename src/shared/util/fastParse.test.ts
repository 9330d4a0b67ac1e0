import { expect, it, vi } from 'vitest'
import { z } from 'zod'
import { service } from '../model/swarm/service.ts'
import { sampleService } from '#testing/shared/samples.ts'
import { fastParse } from './fastParse.ts'

it('strips and rejects the same values after a schema is compiled', () => {
  let now = 0
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => (now += 100))
  const schema = z.array(service)
  const plain = sampleService()
  const more = { ...plain, password: 'hunter2', update: { ...plain.update, token: 'hunter2' } }
  for (let call = 0; call < 20; call += 1) expect(fastParse(schema, [more]).data).toEqual([plain])

  clock.mockClear()
  expect(fastParse(schema, [more]).data).toEqual([plain])
  expect(fastParse(schema, [{ ...plain, running: 'all' }]).error?.issues[0]?.path).toEqual([0, 'running'])
  expect(clock).not.toHaveBeenCalled()
})

it('does not compile a schema because its first calls were slow', () => {
  let now = 0
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => (now += 100))
  const schema = z.object({ name: z.string() })
  for (let call = 0; call < 5; call += 1) fastParse(schema, { name: 'web' })

  clock.mockClear()
  fastParse(schema, { name: 'web' })
  expect(clock).toHaveBeenCalled()
})

it('compiles a schema at once for an object that contains a long list', () => {
  const clock = vi.spyOn(performance, 'now').mockClear()
  const ids = Array.from({ length: 2_000 }, (_, index) => index)
  expect(fastParse(z.object({ ids: z.array(z.number()) }), { ids }).data).toEqual({ ids })
  expect(clock).not.toHaveBeenCalled()
})
