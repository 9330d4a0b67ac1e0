import { expect, it } from 'vitest'
import { readDiskUsage, type DiskUsageType } from './diskUsage.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'

it('runs one scan at a time and shares the next scan among waiting callers', async () => {
  let isScanning = false
  const scanStarted = Promise.withResolvers<void>()
  const succeeded: (string | null)[] = []
  const engine = await fakeEngine(async ({ query }) => {
    if (isScanning) return { status: 500, body: { message: 'a disk usage operation is already running' } }
    isScanning = true
    scanStarted.resolve()
    await new Promise((resolve) => setTimeout(resolve, 50))
    isScanning = false
    succeeded.push(query.get('type'))
    return { body: { LayersSize: 7 } }
  })
  try {
    const read = (...types: DiskUsageType[]) =>
      readDiskUsage(engine.engine, types, AbortSignal.timeout(20_000))
    const first = read('image')
    // Make sure that the next calls arrive during the first scan.
    await scanStarted.promise
    expect(engine.requests).toHaveLength(1)
    const results = await Promise.all([first, read('image'), read('image'), read('image'), read('volume')])
    expect(results.map(({ imageBytes }) => imageBytes)).toEqual([7, 7, 7, 7, 7])
    expect(succeeded.filter((type) => type === 'image')).toHaveLength(2)
  } finally {
    await engine.close()
  }
})
