import { beforeAll, test } from 'vitest'
import { startFastClock } from '#testing/fastClock.ts'
import { runDemoSequence } from '#testing/stacks/teamModel/runSequence.ts'

beforeAll(startFastClock)

test.each([1, 2])('a team’s stack runs what the model expects: seed %i', (seed) => runDemoSequence(seed, 1))
