// Opens a swarm port in a node's firewall, using the commands that the latest network test suggested. Then
// runs the network test again.
import { AppError } from '#shared/errors.ts'
import type { BrokenRoute } from '#shared/model/setup/networkTest.ts'
import type { Remedy } from '#shared/model/setup/machineCheck.ts'
import { consequence } from '#core/actions/previewText.ts'
import { defineAction, type ActionContext } from '#core/actions/defineAction.ts'
import { runSteps, type StepProgress, type Outcome, type Step } from '#core/actions/steps.ts'
import { getNode } from '#core/state/read/nodes.ts'
import type { NodeTools } from '../nodeTools.ts'

interface ResolvedFix {
  readonly id: string
  readonly name: string
  readonly remedy: Remedy
  /**
   * If the user wants the port to stay open after a reboot, this includes the commands that save the rule.
   */
  readonly commands: readonly string[]
}

async function resolveFix(
  { node, port, lasting }: { readonly node: string; readonly port: string; readonly lasting: boolean },
  { engine, tools, signal }: ActionContext<NodeTools>,
): Promise<ResolvedFix> {
  const { id, hostname: name } = await getNode(engine, node, signal)
  const remedy = tools.network.remedy(id, port)
  if (remedy === null) {
    throw new AppError(
      'input.invalid',
      `The latest network test found no rule on ${name} that blocks ${port}.`,
      {
        field: 'port',
        hint: 'The port may already be open. Run the network test again.',
      },
    )
  }
  if (lasting && remedy.keep?.length === 0) {
    throw new AppError('input.invalid', `Swarmdeck does not know how to save firewall rules on ${name}.`, {
      field: 'lasting',
      hint: 'Open the port temporarily (until the next restart), then save the rules on the node manually.',
    })
  }
  return { id, name, remedy, commands: [...remedy.commands, ...(lasting ? (remedy.keep ?? []) : [])] }
}

/** True if packets to the node's port are lost, although the test found no rule that drops them. */
export const hasUnknownBlocker = (routes: readonly BrokenRoute[], nodeId: string, port: string): boolean =>
  routes.some(({ to, label, remedies }) => to === nodeId && label === port && remedies.length === 0)

export const openPort = defineAction<'node.openPort', NodeTools>({
  preview: async (action, context) => {
    const { name, remedy, commands } = await resolveFix(action, context)
    return {
      title: `${remedy.label}?`,
      intro: `The firewall on ${name} will allow this traffic between the nodes${action.lasting || remedy.keep === undefined ? '' : ` until ${name} restarts`}.`,
      consequences: [
        ...(remedy.warning ? [consequence('warn', remedy.warning)] : []),
        consequence('ok', remedy.note),
      ],
      commands: [...commands],
      confirm: remedy.label,
      note: 'Swarmdeck will then test the network again.',
    }
  },
  run: async (action, context) => {
    const { id, name, remedy, commands } = await resolveFix(action, context)
    const { tools } = context
    const steps: Step[] = [
      {
        title: remedy.label,
        async *run(_, signal): AsyncGenerator<StepProgress, Outcome> {
          yield { detail: `Running the commands on ${name}` }
          const host = await tools.nodeHost(id, signal)
          if (host.simulated !== undefined) await host.simulated('openPort', signal)
          else
            await (
              await host.shell(signal)
            ).runOrThrow(['set -e', ...commands].join('\n'), { signal, asRoot: true })
          return { state: 'done', detail: remedy.note }
        },
      },
      {
        title: 'Test the network again',
        async *run(): AsyncGenerator<StepProgress, Outcome> {
          yield { detail: 'Sending packets between all nodes' }
          const { latest } = await tools.network.test()
          return tools.network.remedy(id, action.port) === null &&
            !hasUnknownBlocker(latest?.broken ?? [], id, action.port)
            ? { state: 'done', detail: `${action.port} on ${name} is open` }
            : {
                state: 'failed',
                detail: 'Packets are still dropped',
                error: new AppError('engine.failed', `${action.port} on ${name} is still blocked.`, {
                  hint: 'Another firewall rule may be dropping the packets. See Nodes ▸ Network test.',
                }),
              }
        },
      },
    ]
    const summaries = {
      done: () =>
        `${action.port} on ${name} is open${action.lasting || remedy.keep === undefined ? '' : ` until ${name} restarts`}`,
      describeState: () => `Tried to open ${action.port} on ${name}`,
    }
    return {
      target: { kind: 'node', id, name },
      follow: { kind: 'steps', run: (stepTools, signal) => runSteps(steps, summaries, stepTools, signal) },
      warnings: [],
      undo: null,
      action: { ...action, node: name },
      commands,
    }
  },
})
