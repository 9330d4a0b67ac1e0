// Opens a Swarm port in a node's firewall with the fix from the latest network test, then tests again.
import { AppError } from '../../../../shared/errors.ts'
import type { Remedy } from '../../../../shared/model/machineCheck.ts'
import { consequence } from '../../../core/actions/consequence.ts'
import { defineAction, type Asked } from '../../../core/actions/define.ts'
import { takeSteps, type Glimpse, type Outcome, type Step } from '../../../core/actions/steps.ts'
import { getNode } from '../../../core/state/read/nodes.ts'
import type { NodeTools } from '../tools.ts'

interface Offered {
  readonly id: string
  readonly name: string
  readonly remedy: Remedy
  /** Includes the commands that persist the rule, if requested. */
  readonly commands: readonly string[]
}

async function offered(
  { node, port, lasting }: { readonly node: string; readonly port: string; readonly lasting: boolean },
  { engine, tools, signal }: Asked<NodeTools>,
): Promise<Offered> {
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
      hint: 'Open the port until the next restart, then save the rules on the node manually.',
    })
  }
  return { id, name, remedy, commands: [...remedy.commands, ...(lasting ? (remedy.keep ?? []) : [])] }
}

export const openPort = defineAction<'node.openPort', NodeTools>({
  preview: async (wish, asked) => {
    const { name, remedy, commands } = await offered(wish, asked)
    return {
      title: `${remedy.label}?`,
      intro: `This runs as root on ${name}.`,
      consequences: [consequence('ok', remedy.note)],
      commands: [...commands],
      confirm: remedy.label,
      destructive: false,
      typedName: null,
      note: 'Swarmdeck then tests the network again.',
    }
  },
  run: async (wish, asked) => {
    const { id, name, remedy, commands } = await offered(wish, asked)
    const { tools } = asked
    const steps: Step[] = [
      {
        title: remedy.label,
        async *take(_, signal): AsyncGenerator<Glimpse, Outcome> {
          yield { detail: `Running the commands on ${name}` }
          const host = await tools.nodeHost(id, signal)
          if (host.simulated !== undefined) await host.simulated('openPort', signal)
          else
            await (
              await host.shell(signal)
            ).must(['set -e', ...commands].join('\n'), { signal, asRoot: true })
          return { state: 'done', detail: remedy.note }
        },
      },
      {
        title: 'Test the network again',
        async *take(): AsyncGenerator<Glimpse, Outcome> {
          yield { detail: 'Sending packets between all nodes' }
          await tools.network.test()
          return tools.network.remedy(id, wish.port) === null
            ? { state: 'done', detail: `${wish.port} on ${name} is open` }
            : {
                state: 'failed',
                detail: 'Packets are still dropped',
                error: new AppError('engine.failed', `${wish.port} on ${name} is still blocked.`, {
                  hint: 'Another rule may be dropping the packets. See Nodes ▸ Network test.',
                }),
              }
        },
      },
    ]
    const closing = {
      done: () => `${wish.port} on ${name} is open`,
      standing: () => `Tried to open ${wish.port} on ${name}`,
    }
    return {
      target: { kind: 'node', id, name },
      follow: { kind: 'steps', run: (around, signal) => takeSteps(steps, closing, around, signal) },
      warnings: [],
      undo: null,
      action: { ...wish, node: name },
      commands,
    }
  },
})
