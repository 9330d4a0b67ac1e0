// Restricts the swarm ports. New firewall rules are loaded temporarily, and saved only if the nodes can still
// reach each other.
import { randomUUID } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import { reachPort } from '#shared/model/setup/machineCheck.ts'
import { getRouteState, type NetworkTest } from '#shared/model/setup/networkTest.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { formatList, pluralize } from '#core/actions/previewText.ts'
import type { ReportProgress } from '#core/actions/withProgress.ts'
import { runDemoNetworkTest } from '../network/demoNetworkTest.ts'
import { runNetworkTest } from '../network/runNetworkTest.ts'
import {
  describeFailures,
  runFirewallScript,
  runOnNodes,
  type GetNodeHost,
  type RestrictionPlan,
  findExposedSwarmPorts,
  getTrialSeconds,
  type ScriptCommand,
} from '../../firewall/index.ts'
import { getNodeAddress } from '#shared/model/swarm/node.ts'

/**
 * Returns a summary for the user. Throws AppError `engine.failed` on failure and `cancelled` if
 * `signal` aborts. Both errors tell the user whether the new rules were undone.
 */
export async function applyPortRestriction(
  plan: RestrictionPlan,
  getHost: GetNodeHost,
  report: ReportProgress,
  signal: AbortSignal,
): Promise<string> {
  const { targets, skipped, dataPathPort, lines } = plan
  const runId = randomUUID()
  const seconds = getTrialSeconds(plan.ready.length)
  const log = (text: string): void => report(text, [text])
  // These commands ignore `signal` on purpose. A canceled command could keep running on the node and load its
  // rules after the `undo` command has finished.
  const runOnTargets = (...command: ScriptCommand) =>
    runOnNodes(targets, getHost, (host, deadline) => runFirewallScript(host, command, deadline))
  const test = () => runTest(plan, getHost, withTimeout(signal, seconds * 1000))

  log('Testing the network before the change')
  const before = await test()
  signal.throwIfAborted()
  try {
    log(`Applying the firewall rules on ${pluralize(targets.length, 'node')}`)
    const failures = await runOnTargets('try', runId, String(seconds), String(dataPathPort), ...lines)
    if (failures.length > 0)
      throw new Error(`The firewall rules could not be loaded on ${describeFailures(failures)}.`)
    log('Testing the network with the new rules')
    const problems = findRegressions(before, await test())
    if (problems.length > 0) throw new Error(`The network test failed: ${formatList(problems)}.`)
    const open = await runOnNodes(
      targets,
      getHost,
      async (host, deadline) => {
        const status = await findExposedSwarmPorts(host, dataPathPort, deadline)
        if (status?.open.length !== 0)
          throw new Error(status?.open.join(', ') ?? 'The firewall rules could not be read.')
      },
      signal,
    )
    if (open.length > 0) throw new Error(`The ports are still open on ${describeFailures(open)}.`)
  } catch (error) {
    const failures = await runOnTargets('undo', runId)
    const state =
      failures.length === 0
        ? 'The change was undone'
        : `The change could not be undone on ${describeFailures(failures)}. The new rules will expire automatically within ${seconds} s`
    log(state)
    if (signal.aborted) throw new AppError('cancelled', state)
    throw new AppError('engine.failed', `${errorMessage(error)} ${state}.`, {
      hint: 'If the nodes connect through NAT, allow the translated addresses too. If the network test could not run, install bash or Python 3 on each node.',
      cause: error,
    })
  }
  log('Saving the firewall rules')
  const unsaved = await runOnTargets('keep', runId)
  if (unsaved.length > 0) {
    await runOnTargets('undo', runId)
    throw new AppError('engine.failed', `The rules could not be saved on ${describeFailures(unsaved)}.`, {
      hint: 'These nodes will revert to their previous firewall rules. Any other nodes will keep the new rules, which passed the network test.',
    })
  }
  const summary = `The swarm ports are restricted on ${pluralize(targets.length, 'node')}`
  return skipped.length === 0 ? summary : `${summary}; not changed: ${describeFailures(skipped)}`
}

/**
 * Runs the network test. The result is not stored, so that failures caused by the temporary firewall rules do
 * not raise an alert.
 */
async function runTest(
  { ready, dataPathPort }: RestrictionPlan,
  host: GetNodeHost,
  signal: AbortSignal,
): Promise<NetworkTest> {
  const nodes = ready.map((node) => ({
    id: node.id,
    name: node.hostname,
    address: getNodeAddress(node),
    manager: node.role === 'manager',
  }))
  const options = { nodes, host, dataPathPort, isFull: true, previous: null, round: 0 }
  const first = await host(nodes[0]?.id ?? '', signal)
  return first.simulated === undefined
    ? runNetworkTest(options, signal)
    : runDemoNetworkTest(options, first, signal)
}

/**
 * Lists the node pairs that are newly blocked or could not be tested after the change. Both tests must list
 * the same nodes in the same order.
 */
export function findRegressions(before: NetworkTest, after: NetworkTest): string[] {
  return after.nodes.flatMap((from, row) =>
    after.nodes.flatMap((to, column) => {
      if (row === column) return []
      const getPorts = (test: NetworkTest, state: string) =>
        reachPort.options.filter((port) => getRouteState(test, port, row, column) === state)
      const blocked = getPorts(after, 'blocked')
      if (blocked.some((port) => !getPorts(before, 'blocked').includes(port)))
        return [`${from.name} cannot reach ${to.name}`]
      return blocked.length + getPorts(after, 'open').length === 0
        ? [`the route from ${from.name} to ${to.name} could not be tested`]
        : []
    }),
  )
}
