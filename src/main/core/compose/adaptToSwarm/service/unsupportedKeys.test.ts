import { expect, it } from 'vitest'
import { translateFiles } from '#testing/compose/translatedProject.ts'
import { loadStack } from '../../loadStack.ts'

it('keeps the `x-` keys that a stack file accepts', () => {
  const text = 'services: {web: {image: a, mem_limit: 64m, x-team: shop, labels: {x-owner: me}}}'
  const { source } = translateFiles({ 'compose.yml': text })
  expect(loadStack(source).file?.services[0]?.labels).toEqual({ 'x-owner': 'me' })
  expect(source.files[0]?.text).toContain('x-team: shop')
})
