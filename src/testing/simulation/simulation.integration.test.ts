import { test } from 'vitest'
import { expectScenariosToPass } from './spawnSimulation.ts'

test('keeps its promises through outages, sleep and restarts', { timeout: 600_000 }, () =>
  expectScenariosToPass(
    'single/(deploy|locked|diskFull|sleepDeadConnection|sleepLateNetwork)',
    'paused/nodeUnreachable',
    'pair/unreachable-restart',
    'story/(hiddenOutage|restartAfterFullDisk)',
  ),
)
