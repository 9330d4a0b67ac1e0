// Actions that add and remove the firewall rules that let only the swarm's nodes reach the swarm ports.
import { AppError } from '#shared/errors.ts'
import { consequence, formatList, pluralize } from '#core/actions/previewText.ts'
import { defineAction } from '#core/actions/defineAction.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import {
  describeFailures,
  isExtraLine,
  parseLine,
  readAllowList,
  runFirewallScript,
  runOnNodes,
  createFirewallPlan,
  loadNodeHostGetter,
  planPortRestriction,
  type RestrictionPlan,
  formatScriptCommand,
  getRestrictCommands,
  getTrialSeconds,
} from '../../firewall/index.ts'
import { applyPortRestriction } from './applyPortRestriction.ts'

const getCommands = ({ ready, dataPathPort, lines }: RestrictionPlan): string[] =>
  getRestrictCommands(String(getTrialSeconds(ready.length)), String(dataPathPort), lines)

export const restrictPorts = defineAction<'cluster.restrictPorts'>({
  preview: async (action, { engine, tools, signal }) => {
    const plan = await planPortRestriction(engine, await loadNodeHostGetter(tools, signal), action, signal)
    const extras = plan.lines.filter(isExtraLine).flatMap(parseLine)
    const addresses = plan.lines.filter((line) => !isExtraLine(line)).flatMap(parseLine)
    return {
      title: plan.isUpdate ? 'Update the swarm port rules?' : 'Restrict the swarm ports?',
      intro: `Only ${formatList(['the nodes', ...extras], 6)} will be able to reach ports 2377, 7946 and ${plan.dataPathPort}.`,
      consequences: [
        consequence(
          'ok',
          `The commands will run as root on ${formatList(plan.targets.map(({ hostname }) => hostname))}. The rules will persist across reboots.`,
          `Node addresses: ${formatList(addresses, 12)}. SSH and published ports are not affected.`,
        ),
        ...(plan.skipped.length > 0
          ? [consequence('warn', `Not changed: ${describeFailures(plan.skipped)}.`)]
          : []),
        consequence(
          'hold',
          'Only servers with an allowed address will be able to join the swarm.',
          '“Add a node” allows the new server. Before you change a node’s address, allow the new address.',
        ),
      ],
      commands: getCommands(plan),
      confirm: plan.isUpdate ? 'Update rules' : 'Restrict ports',
      note: 'Swarmdeck will test the network afterward and revert the change if the test fails.',
    }
  },
  run: async (action, { engine, tools, signal }) => {
    const getHost = await loadNodeHostGetter(tools, signal)
    const plan = await planPortRestriction(engine, getHost, action, signal)
    return {
      target: { kind: 'cluster', id: null, name: tools.connection.name },
      follow: createFirewallPlan('Restrict the ports and test the network', (report, stop) =>
        applyPortRestriction(plan, getHost, report, stop),
      ),
      warnings: plan.skipped.map(
        ({ hostname, reason }) => `The firewall on ${hostname} will not be changed. ${reason}`,
      ),
      undo: plan.isUpdate ? null : { kind: 'cluster.unrestrictPorts' },
      action,
      commands: getCommands(plan),
    }
  },
})

const removeCommand = formatScriptCommand(['remove'])

export const unrestrictPorts = defineAction<'cluster.unrestrictPorts'>({
  preview: async () => ({
    title: 'Remove the swarm port restriction?',
    intro: 'Swarmdeck will delete its port restriction from every node.',
    consequences: [
      consequence(
        'warn',
        'The swarm ports will be open to anyone if no other firewall protects them.',
        'Overlay network traffic has no authentication.',
      ),
      consequence('ok', 'Other firewall rules will not be changed.'),
    ],
    commands: [removeCommand],
    confirm: 'Remove restriction',
    destructive: true,
  }),
  run: async (action, { engine, tools, signal }) => {
    const getHost = await loadNodeHostGetter(tools, signal)
    const nodes = await listNodes(engine, signal)
    const follow = createFirewallPlan('Remove the rules', async () => {
      let count = 0
      const failures = await runOnNodes(nodes, getHost, async (host, deadline) => {
        if ((await readAllowList(host, deadline)) === null) return
        await runFirewallScript(host, ['remove'], deadline)
        count += 1
      })
      const summary = `Removed the rules from ${pluralize(count, 'node')}`
      if (failures.length === 0) return summary
      throw new AppError('engine.failed', `${summary}, but not from ${describeFailures(failures)}.`, {
        hint: `Try again, or run this command as root on each remaining node: ${removeCommand}`,
      })
    })
    const target = { kind: 'cluster', id: null, name: tools.connection.name } as const
    return { target, follow, warnings: [], undo: null, action, commands: [removeCommand] }
  },
})
