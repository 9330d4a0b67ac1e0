import { expect, it } from 'vitest'
import { separateBuildCache } from './buildCache.ts'

const step = (Size: number, Description = 'mount / from exec make') => ({ Size, Description, Shared: true })

it.each([
  ['containerd', { Descriptor: {} }, { imageBytes: 1100, sizes: [0, 0, 8192, 2500] }],
  ['overlay2', {}, { imageBytes: 9000, sizes: [0, 0, 0, 0] }],
])('with the %s store, counts only the shared cache that no image holds', (_, store, expected) => {
  const image = { Size: 600, SharedSize: 100, ...store }
  const { imageBytes, buildCache } = separateBuildCache({
    imageBytes: 9000,
    images: [image, image],
    containers: [],
    volumes: [],
    buildCache: [step(100, ''), step(100, 'pulled from docker.io/library/node'), step(8192), step(5000)],
  })
  expect({ imageBytes, sizes: buildCache.map(({ sizeBytes }) => sizeBytes) }).toEqual(expected)
})
