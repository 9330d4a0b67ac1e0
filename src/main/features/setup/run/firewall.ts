// The setup steps that add, update and remove the firewall rules for the swarm ports.
import { AppError } from '#shared/errors.ts'
import { DEFAULT_DATA_PATH_PORT } from '#shared/model/swarm/swarm.ts'
import { pluralize } from '#core/actions/previewText.ts'
import { readServerAddresses } from '#core/hosts/serverAddresses.ts'
import { readClusterInfo } from '#core/state/read/clusterInfo.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { applyPortRestriction } from '../../nodes/index.ts'
import {
  applySwarmRules,
  toSwarmMember,
  describeFailures,
  formatLine,
  getKnownAddresses,
  readAllowList,
  RULES_TIMEOUT_MS,
  runFirewallScript,
  runOnNodes,
  type GetNodeHost,
  planPortRestriction,
  removeRulesAfterLeave,
  revokeServers,
  UNSAVED_RULES_WARNING,
} from '../../firewall/index.ts'
import { memberId } from '../check/existingSwarm.ts'
import { getFirewallRepairId } from '../firewallPlan.ts'
import { setRestartWarning } from '../restartWarnings.ts'
import type { MachineSpec } from '../setupDocument.ts'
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
    .map(({ id, name, address, role }) => ({ id, hostname: name, address, manager: role === 'manager' }))

const listMembers = async (context: RunContext) =>
  context.spec.kind === 'new' ? [] : listNodes(await selectManager(context), context.signal)

/**
 * The firewall fixes cover only the blocked routes that the check found. This step covers the rest, such as
 * ESP on a server whose ports were already open, and the nodes of a large swarm that were not tested. It
 * also verifies that the rules are saved.
 */
export const addSwarmRules: StepHandler = {
  timeoutMs: STEP_TIMEOUT_MS,
  cancelable: true,
  run: async (context) => {
    const { spec, report } = context
    const joinedIds = Object.values(spec.nodeIds)
    const members = [
      ...listServers(context).map((server) => ({ ...server, state: 'ready' })),
      ...(await listMembers(context))
        .filter(({ id }) => !joinedIds.includes(id))
        .map((node) => ({ ...node, ...toSwarmMember(node) })),
    ]
    const { dataPathPort } =
      spec.kind === 'new' ? spec.options : await readClusterInfo(await selectManager(context), context.signal)
    const swarm = { members, dataPathPort: dataPathPort || DEFAULT_DATA_PATH_PORT }
    const except = spec.firewall?.swarmRules?.except ?? []
    let count = 0
    // A failure does not stop the setup, because the later steps test whether the nodes reach each other.
    const failures = await runOnNodes(
      members.filter(
        ({ id, state }) => state === 'ready' && !except.includes(id) && !except.includes(memberId(id)),
      ),
      createSetupHostGetter(context),
      async (host, signal, node) => {
        const added = await applySwarmRules(host, node, swarm, { isSetup: true, signal })
        if (added === null) throw new Error('Swarmdeck needs root access to read the firewall rules.')
        const machineId = spec.machines.some(({ id }) => id === node.id) ? node.id : memberId(node.id)
        setRestartWarning(
          context,
          { repairId: getFirewallRepairId(machineId), machineId, name: node.hostname },
          added.warnings.length === 0 ? null : UNSAVED_RULES_WARNING,
        )
        if (added.commands.length === 0) return
        count += 1
        report(
          `Added rules on ${node.hostname}`,
          added.commands.map((command) => `${node.hostname}: ${command}`),
        )
      },
      context.signal,
      RULES_TIMEOUT_MS,
    )
    const summary = count === 0 ? 'No rules were added' : `Added rules on ${pluralize(count, 'server')}`
    return failures.length === 0 ? summary : `${summary}; not updated: ${describeFailures(failures)}`
  },
}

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
  run: async (context) =>
    (await revokeAccess(context, listServers(context), await listMembers(context))) || 'Done',
}

/** Returns a warning if rules may remain, and otherwise an empty string. */
export async function revokeSkippedServer(
  context: RunContext,
  { id, name, address }: MachineSpec,
): Promise<string> {
  if (context.spec.firewall?.swarmRules === undefined) return ''
  const joinedIds = Object.values(context.spec.nodeIds)
  return revokeAccess(
    context,
    [{ id, hostname: name, address }],
    [
      ...listServers(context).map((server) => ({ ...server, state: 'ready' as const, manager: null })),
      ...(await listMembers(context)).filter((node) => !joinedIds.includes(node.id)),
    ],
  )
}

async function revokeAccess(
  context: RunContext,
  servers: readonly { readonly id: string; readonly hostname: string; readonly address: string }[],
  remaining: Parameters<typeof revokeServers>[1],
): Promise<string> {
  const getHost = createSetupHostGetter(context)
  const [uncleaned, { failures, warning }] = await Promise.all([
    runOnNodes(
      servers,
      getHost,
      async (host, signal) => void (await removeRulesAfterLeave(host, signal)),
      undefined,
      RULES_TIMEOUT_MS,
    ),
    revokeServers(
      servers.map(({ address }) => address),
      remaining,
      getHost,
    ),
  ])
  const all = [...uncleaned, ...failures]
  return [all.length === 0 ? '' : `Firewall rules may remain on ${describeFailures(all)}`, warning]
    .filter((text) => text !== '')
    .join('. ')
}
