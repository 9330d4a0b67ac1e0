import { expect, test } from 'vitest'
import { Problems } from './problems.ts'

test('limits errors separately, so that warnings cannot hide them', () => {
  const problems = new Problems()
  for (let index = 0; index < 600; index += 1) problems.warning('ignored', [], null, `Warning ${index}`)
  for (let index = 0; index < 600; index += 1) problems.error('invalid', [], null, `Error ${index}`)
  expect(problems.errors).toBe(500)
  expect(problems.all).toHaveLength(1000)
})
