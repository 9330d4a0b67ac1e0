// To repeat one sequence, pass `-t 'seed 102$'`.
import { beforeAll, test } from 'vitest'
import { startFastClock } from '#testing/fastClock.ts'
import { runDemoSequence } from '#testing/stacks/teamModel/runSequence.ts'

beforeAll(startFastClock)

test.each(Array.from({ length: 6 }, (_, index) => 101 + index))(
  'a team’s stack runs what the model expects: seed %i',
  { timeout: 600_000 },
  (seed) => runDemoSequence(seed, 3),
)
