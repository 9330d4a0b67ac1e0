// Moves a workload and its data to another node. That node often still has an outdated copy of the data from
// an earlier move.
import { cutSsh, killNode, killSwarmdeck, type NodeTarget } from '../failures.ts'
import { MANAGER, NODES } from '../lab.ts'
import type { Random } from '../random.ts'
import type { Action, ActionResult, Context } from '../step.ts'
import { pickWorkload, serviceName, SHELL_IMAGE, type WorkloadName } from '../workloads.ts'

export function move(random: Random): Action {
  const workload = pickWorkload(random)
  const index = random.pick([0, 1])
  const findTarget = (context: Context): string => findOtherNode(workload, index, context)
  return {
    description: `move ${workload} to the ${index === 0 ? 'first' : 'second'} of the other nodes`,
    failure: pickMoveFailure(random, workload, findTarget),
    run: (context) => runMove(workload, findTarget(context), context),
  }
}

/**
 * Loses the new node while the service is stopped. That node is a worker, so Swarmdeck can still restart the
 * service on the old node.
 */
export function brokenMove(random: Random): Action {
  const workload = pickWorkload(random)
  const target: NodeTarget = { label: 'the new node', find: (context) => findOtherNode(workload, 1, context) }
  return {
    description: `move ${workload} to a worker`,
    requiredFailure: {
      ...random.pick([killNode, cutSsh])(random, target),
      delayMs: 'untilStopped',
      durationMs: 5000,
    },
    run: (context) => runMove(workload, target.find(context), context),
  }
}

/** The node at index 1 is always a worker. */
export const findOtherNode = (workload: WorkloadName, index: number, { tasks }: Context): string =>
  NODES.filter((node) => node !== tasks[workload].node)[index] ?? MANAGER

export function pickMoveFailure(
  random: Random,
  workload: WorkloadName,
  findTarget: NodeTarget['find'],
): NonNullable<Action['failure']> {
  const nodes: NodeTarget[] = [
    { label: 'the old node', find: ({ tasks }) => tasks[workload].node },
    { label: 'the new node', find: findTarget },
  ]
  return {
    ...random.pick([killNode, cutSsh, killSwarmdeck])(random, random.pick(nodes)),
    delayMs: random.integer(5, 150) * 100,
  }
}

export async function runMove(
  workload: WorkloadName,
  node: string,
  { lab, swarmdeck, tasks, hasFailure }: Context,
): Promise<ActionResult & Required<Pick<ActionResult, 'finish'>>> {
  const old = tasks[workload]
  const service = serviceName(workload)
  const endCount = hasFailure ? undefined : await lab.countSshBytes(old.node, node)
  return {
    outcome: await swarmdeck.act({ kind: 'service.move', service, node, image: SHELL_IMAGE }),
    directBytes: await endCount?.(),
    async finish() {
      // Every step checks the host folders.
      if (workload === 'bind') return []
      const volumes = (await lab.docker(old.node, 'volume', 'ls', '--quiet')).split('\n')
      return volumes.includes(old.volume) ? [] : [`${old.volume} is gone from ${old.node}`]
    },
    verify: ({ tasks: { [workload]: task } }) => [
      ...(task.node === node ? [] : [`${workload} runs on ${task.node}, not ${node}`]),
      ...(task.volume === old.volume ? [] : [`${workload} uses ${task.volume}, not ${old.volume}`]),
    ],
  }
}
