import { expect, it, vi } from 'vitest'
import { z } from 'zod'
import { service } from './model/service.ts'
import { sampleService } from './model/samples.ts'
import { parseOften } from './parseOften.ts'

it('strips and refuses the same once a schema is compiled', () => {
  let now = 0
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => (now += 100))
  const schema = z.array(service)
  const plain = sampleService()
  const more = { ...plain, password: 'hunter2', update: { ...plain.update, token: 'hunter2' } }
  expect(parseOften(schema, [more]).data).toEqual([plain])

  clock.mockClear()
  expect(parseOften(schema, [more]).data).toEqual([plain])
  expect(parseOften(schema, [{ ...plain, running: 'all' }]).error?.issues[0]?.path).toEqual([0, 'running'])
  expect(clock).not.toHaveBeenCalled()
})
