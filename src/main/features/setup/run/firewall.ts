// The setup steps that add, update and remove the firewall rules for the swarm ports.
import { AppError } from '../../../../shared/errors.ts'
import { pluralize } from '../../../core/actions/previewText.ts'
import { readServerAddresses } from '../../../core/hosts/serverAddresses.ts'
import { listNodes } from '../../../core/state/read/nodes.ts'
import {
  applyPortRestriction,
  describeFailures,
  formatLine,
  getKnownAddresses,
  planPortRestriction,
  readAllowList,
  removeRulesAfterLeave,
  revokeServers,
  runFirewallScript,
  runOnNodes,
  type GetNodeHost,
} from '../../nodes/index.ts'
import { selectManager } from './selectManager.ts'
import type { RunContext, StepHandler } from './stepHandler.ts'

const STEP_TIMEOUT_MS = 15 * 60_000

/** Returns a function that connects to a host, given either its node ID or its server ID in this setup. */
const createSetupHostGetter =
  ({ spec, tools }: RunContext): GetNodeHost =>
  async (id, signal) => {
    const machine = spec.machines.find((each) => each.id === id || spec.nodeIds[each.id] === id)
    return machine === undefined ? tools.memberHost(id, signal) : tools.host(machine.id)
  }

const listServers = ({ spec, skippedIds }: RunContext) =>
  spec.machines
    .filter(({ id }) => !skippedIds.has(id))
    .map(({ id, name, address }) => ({ id, hostname: name, address }))

const listMembers = async (context: RunContext) =>
  context.spec.kind === 'new' ? [] : listNodes(await selectManager(context), context.signal)

/**
 * This step only adds addresses to the existing firewall rules, so it cannot interrupt traffic between
 * nodes.
 */
export const allowServers: StepHandler = {
  timeoutMs: STEP_TIMEOUT_MS,
  cancelable: true,
  run: async (context) => {
    const getHost = createSetupHostGetter(context)
    const servers = listServers(context)
    const members = await listMembers(context)
    const lines: string[] = []
    // Ignore failures here. If a server is unreachable, the step that joins it to the swarm reports the
    // error.
    await runOnNodes(
      servers,
      getHost,
      async (host, signal, { address }) => {
        lines.push(formatLine([address, ...(await readServerAddresses(host, signal))]))
      },
      context.signal,
    )
    const memberLines = members
      .map((node) => formatLine(getKnownAddresses(node)))
      .filter((line) => line !== '')
    const restrictedIds = new Set<string>()
    const failures = await runOnNodes(
      [...members, ...servers],
      getHost,
      async (host, signal, node) => {
        if ('state' in node && node.state !== 'ready') throw new Error('The node is down.')
        if (lines.length === 0 || (await readAllowList(host, signal)) === null) return
        restrictedIds.add(node.id)
        // On a new server, also allow the existing nodes. The server may still have rules from an earlier
        // swarm that would block them.
        await runFirewallScript(host, ['allow', ...lines, ...('state' in node ? [] : memberLines)], signal)
      },
      context.signal,
    )
    const blockingFailures = failures.filter(({ id }) => restrictedIds.has(id))
    if (blockingFailures.length > 0)
      throw new AppError(
        'engine.failed',
        `The firewall rules for the swarm ports could not be updated on ${describeFailures(blockingFailures)}.`,
        {
          hint: 'The current firewall rules would block the new servers. Check that Swarmdeck has root access on the listed servers, then resume the setup.',
        },
      )
    const summary = `Updated the rules on ${pluralize(restrictedIds.size, 'server')}`
    return failures.length === 0 ? summary : `${summary}; not checked: ${describeFailures(failures)}`
  },
}

export const restrictPorts: StepHandler = {
  timeoutMs: STEP_TIMEOUT_MS,
  cancelable: true,
  run: async (context) => {
    const { spec, signal, report } = context
    const getHost = createSetupHostGetter(context)
    const nodeIds = spec.firewall?.machineIds.flatMap((id) => spec.nodeIds[id] ?? []) ?? []
    const engine = await selectManager(context)
    try {
      return await applyPortRestriction(
        await planPortRestriction(engine, getHost, { nodeIds }, signal),
        getHost,
        report,
        signal,
      )
    } catch (error) {
      if (!(error instanceof AppError) || signal.aborted) throw error
      throw new AppError(error.code, error.message, {
        hint: `${error.hint} To skip this step, deselect “Restrict the swarm ports” and resume the setup.`,
        cause: error,
      })
    }
  },
}

/**
 * Removes the firewall rules when a setup is undone. Unreachable servers are reported, but do not fail the
 * step.
 */
export const removePortRules: StepHandler = {
  timeoutMs: STEP_TIMEOUT_MS,
  cancelable: false,
  run: async (context) => {
    const getHost = createSetupHostGetter(context)
    const servers = listServers(context)
    const failures = [
      ...(await runOnNodes(
        servers,
        getHost,
        async (host, signal) => void (await removeRulesAfterLeave(host, signal)),
      )),
      ...(await revokeServers(
        servers.map(({ address }) => address),
        await listMembers(context),
        getHost,
      )),
    ]
    return failures.length === 0 ? 'Done' : `Firewall rules may remain on ${describeFailures(failures)}`
  },
}
