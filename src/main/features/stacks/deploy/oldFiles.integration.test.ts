import { beforeAll, expect, test } from 'vitest'
import { startFastClock } from '#testing/fastClock.ts'
import { startSharedSwarm } from '#testing/stacks/sharedSwarm.ts'
import { testPipeline } from '#testing/stacks/testPipeline.ts'

beforeAll(startFastClock)

const text = `services: { web: { image: "nginx:1" } }
x-swarmdeck:
  origin: files
  notes:
    - { severity: warning, code: codeHidden, message: Old code stays., hint: Fix it. }
    - { severity: warning, code: other, message: Something else., hint: Fix it. }
`

test(
  'the result of a deploy repeats that old files stay, also without changes',
  { timeout: 60_000 },
  async () => {
    const { socketPath, connect } = await startSharedSwarm()
    const ada = await connect('ada')
    const { advice } = await ada.deploy({ files: [{ path: 'stack.yml', text }], compose: ['stack.yml'] })
    expect(advice).toEqual([{ text: 'Old code stays. Fix it.' }])
    const { write, run } = testPipeline(`unix://${socketPath}`)
    write('stack.yml', text)
    expect(await run(0, 'deploy -c stack.yml shop')).toMatch(
      /No changes\.\nWarning: Old code stays\.\n {2}Fix it\.\n$/,
    )
  },
)
