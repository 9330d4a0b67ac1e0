import { expect, test } from 'vitest'
import { mergeAdvice } from './mergeAdvice.ts'

const scale = (text: string, key: string) => ({ text, yaml: `services:\n  ${key}:\n    init: true\n` })

test('joins the services of a stack, and keeps other stacks and sections apart', () => {
  const withVolume = { text: 'shop', yaml: `${scale('', 'c').yaml}volumes:\n  data: {}\n` }
  expect(mergeAdvice([scale('shop', 'a'), scale('blog', 'a'), scale('shop', 'b'), withVolume])).toEqual([
    { text: 'shop', yaml: 'services:\n  a:\n    init: true\n  b:\n    init: true\n' },
    scale('blog', 'a'),
    withVolume,
  ])
})
