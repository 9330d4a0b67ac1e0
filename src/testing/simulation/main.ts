// Simulates outages, sleep and restarts, and prints the timeline of each scenario that breaks a promise.
//
//   node src/testing/simulation/main.ts                        all scenarios
//   node src/testing/simulation/main.ts seed/7 'pair/locked.*' the scenarios whose whole name matches
//
// --verbose prints every timeline, with Swarmdeck's log. --exact never slows down the periodic jobs.
// SWARMDECK_SIMULATION_SEEDS sets the number of random scenarios (default: 20).
import { parseArgs } from 'node:util'
import { findViolations } from './promises.ts'
import { formatTimeline } from './recording.ts'
import { installSimulation, runScenario } from './runScenario.ts'
import { listScenarios } from './scenarios.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { verbose: { type: 'boolean', default: false }, exact: { type: 'boolean', default: false } },
})
const all = listScenarios(Number(process.env['SWARMDECK_SIMULATION_SEEDS'] ?? 20))
const selected = (positionals.length === 0 ? ['.*'] : positionals).flatMap((pattern) => {
  const matches = all.filter(({ name }) => new RegExp(`^(?:${pattern})$`).test(name))
  if (matches.length === 0)
    throw new Error(`No scenario matches ${pattern}. See scenarios.ts for their names.`)
  return matches
})

installSimulation()
let failures = 0
for (const scenario of selected) {
  const recording = await runScenario(scenario, { withLog: values.verbose, isExact: values.exact })
  const violations = findViolations(recording)
  if (violations.length > 0) failures += 1
  else if (!values.verbose) continue
  const title = `${violations.length > 0 ? 'FAILED' : 'Passed'} ${scenario.name} (seed ${scenario.seed})`
  process.stdout.write(`${title}\n${formatTimeline(recording, violations)}\n\n`)
}
process.stdout.write(`${selected.length - failures} of ${selected.length} scenarios passed.\n`)
process.exitCode = failures === 0 ? 0 : 1
