// Moves a workload and its data to another node. That node often still has an outdated copy of the volume from
// an earlier move.
import { cutSsh, killNode, killSwarmdeck, type NodeTarget } from '../failures.ts'
import { MANAGER, NODES } from '../lab.ts'
import type { Random } from '../random.ts'
import type { Action } from '../step.ts'
import { serviceName, SHELL_IMAGE, workloadNames } from '../workloads.ts'

export function move(random: Random): Action {
  const workload = random.pick(workloadNames)
  const index = random.pick([0, 1])
  const source: NodeTarget = { label: 'the old node', find: ({ tasks }) => tasks[workload].node }
  const target: NodeTarget = {
    label: 'the new node',
    find: (context) => NODES.filter((node) => node !== source.find(context))[index] ?? MANAGER,
  }
  return {
    description: `move ${workload} to the ${index === 0 ? 'first' : 'second'} of the other nodes`,
    failure: {
      ...random.pick([killNode, cutSsh, killSwarmdeck])(random, random.pick([source, target])),
      delayMs: random.integer(5, 150) * 100,
    },
    async run(context) {
      const { lab, swarmdeck } = context
      const old = context.tasks[workload]
      const node = target.find(context)
      const service = serviceName(workload)
      return {
        outcome: await swarmdeck.act({ kind: 'service.move', service, node, image: SHELL_IMAGE }),
        async finish() {
          const volumes = (await lab.docker(old.node, 'volume', 'ls', '--quiet')).split('\n')
          return volumes.includes(old.volume) ? [] : [`${old.volume} is gone from ${old.node}`]
        },
        verify: ({ tasks: { [workload]: task } }) =>
          task.node === node ? [] : [`${workload} runs on ${task.node}, not ${node}`],
      }
    },
  }
}
