import { expect, it } from 'vitest'
import { mongoWarnings } from './nodeRequirements.ts'

it.each([
  ['mongo:8.0.29', 'x86_64', '7.0.0-14-generic', ['bad', 'idle']],
  ['mongo:8.0.29', 'x86_64', '6.19.2', ['bad', 'idle']],
  ['mongo:8.0.29', 'x86_64', '6.8.0-50-generic', ['idle']],
  ['mongo:8.0.29', 'x86_64', '7.0.14', ['warn', 'idle']],
  ['mongo:8.0.29', 'x86_64', '', ['idle']],
  ['mongo:7.0.40', 'aarch64', '7.0.0-14-generic', ['warn']],
])('warns about %s on %s with kernel %s', (image, architecture, kernel, tones) => {
  expect(mongoWarnings(image, { hostname: 'node1', architecture }, kernel).map(({ tone }) => tone)).toEqual(
    tones,
  )
})
