import { expect, it, vi } from 'vitest'
import { diskUse, type DiskUseOf } from './diskUse.ts'
import { fakeEngine } from '../../../testing/engine/fakeEngine.ts'

it('runs one scan at a time and shares the next scan among waiting callers', async () => {
  let isCounting = false
  const succeeded: (string | null)[] = []
  const engine = await fakeEngine(async ({ query }) => {
    if (isCounting) return { status: 500, body: { message: 'a disk usage operation is already running' } }
    isCounting = true
    await new Promise((resolve) => setTimeout(resolve, 50))
    isCounting = false
    succeeded.push(query.get('type'))
    return { body: { LayersSize: 7 } }
  })
  try {
    const ask = (...of: DiskUseOf[]) => diskUse(engine.engine, of, AbortSignal.timeout(20_000))
    const first = ask('image')
    // Make sure that the next calls arrive during the first scan.
    await vi.waitFor(() => expect(engine.requests).toHaveLength(1))
    const answers = await Promise.all([first, ask('image'), ask('image'), ask('image'), ask('volume')])
    expect(answers.map(({ imageBytes }) => imageBytes)).toEqual([7, 7, 7, 7, 7])
    expect(succeeded.filter((type) => type === 'image')).toHaveLength(2)
  } finally {
    await engine.close()
  }
})
