// Runs demo engines (simulated Docker daemons) in a separate process, so that their work is not measured.
// Start this file with `fork`. The arguments are the number of engines, nodes per engine and services per
// engine. The process sends the socket paths of the engines to its parent.
import { startDemoEngine } from '../../src/demo/engine.ts'

const [count = 1, nodes = 5, services = 12] = process.argv.slice(2).map(Number)
const engines = await Promise.all(
  Array.from({ length: count }, (_, index) =>
    startDemoEngine({ nodes, services, seed: index + 1, randomEvents: false }),
  ),
)
process.once('disconnect', () => {
  void Promise.all(engines.map((engine) => engine.close())).finally(() => process.exit(0))
})
process.send?.(engines.map(({ socketPath }) => socketPath))
