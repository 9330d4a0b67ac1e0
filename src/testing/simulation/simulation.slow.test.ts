// SWARMDECK_SIMULATION selects scenarios with a regular expression.
import { test } from 'vitest'
import { HOUR_MS } from '#shared/util/unitSizes.ts'
import { expectScenariosToPass } from './spawnSimulation.ts'

test('keeps its promises in every scenario', { timeout: 2 * HOUR_MS }, () =>
  expectScenariosToPass(process.env['SWARMDECK_SIMULATION'] ?? '.*'),
)
