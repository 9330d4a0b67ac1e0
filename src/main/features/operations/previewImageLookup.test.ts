import { expect, it, vi } from 'vitest'
import { MemorySwarm } from '#testing/engine/memorySwarm.ts'
import * as images from '#core/images/resolveImage.ts'
import { createPreviewLookup } from './previewImageLookup.ts'

it('soon asks the registry again for a refused image, but not for other images', async () => {
  const context = new MemorySwarm().context()
  const registry = vi
    .spyOn(images, 'lookUpImage')
    .mockImplementation(async (_, image) => ({ image, platforms: null, warning: null }))
  const { lookUp, expireSoon } = createPreviewLookup()
  await lookUp('good', context)
  expireSoon(await lookUp('refused', context))
  vi.advanceTimersByTime(20_000)
  for (const image of ['good', 'refused']) await lookUp(image, context)
  expect(registry.mock.calls.map(([, image]) => image)).toEqual(['good', 'refused', 'refused'])
})

it('asks a failing registry less and less often', async () => {
  const context = new MemorySwarm().context()
  const startedAt = Date.now()
  const seconds: number[] = []
  vi.spyOn(images, 'lookUpImage').mockImplementation(async (_, image) => {
    seconds.push(Math.round((Date.now() - startedAt) / 1000))
    return {
      image,
      platforms: null,
      warning: '',
      failure: { kind: 'unreachable', reason: 'toomanyrequests' },
    }
  })
  const { lookUp, expireSoon } = createPreviewLookup()
  for (let poll = 0; poll < 72; poll += 1) {
    expireSoon(await lookUp('web', context))
    vi.advanceTimersByTime(5000)
  }
  expect(seconds).toEqual([0, 15, 45, 105, 225, 345])
})
