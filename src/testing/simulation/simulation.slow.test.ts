import { test } from 'vitest'
import { HOUR_MS } from '../../shared/util/unitSizes.ts'
import { expectScenariosToPass } from './spawnSimulation.ts'

test('keeps its promises in every scenario', { timeout: HOUR_MS }, () =>
  expectScenariosToPass(process.env['SWARMDECK_SIMULATION'] ?? '.*'),
)
