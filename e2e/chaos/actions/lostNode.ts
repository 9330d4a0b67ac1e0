// Kills a worker, and restores its workloads from backups on another node. Afterward, the worker comes back with
// its old data.
import { z } from 'zod'
import { DESTINATION } from '../destination.ts'
import { MANAGER, retry } from '../lab.ts'
import type { Random } from '../random.ts'
import type { Action, Context } from '../step.ts'
import type { Outcome } from '../swarmdeck.ts'
import { pickWorkload, unpinnedWorkloads, workloadNames } from '../workloads.ts'
import { manualBackup } from './backup.ts'
import { findOtherNode, runMove } from './move.ts'
import { listCurrentBackups } from './restore.ts'

export function lostNode(random: Random): Action {
  const workload = pickWorkload(random)
  const moveToWorker: Action = {
    description: `move ${workload} to a worker`,
    run: (context) => runMove(workload, findOtherNode(workload, 1, context), context),
  }
  return {
    description: `kill the node of ${workload}, restore everything from it, and start it again`,
    withoutFailure: true,
    prerequisites: ({ tasks }) => [
      ...(tasks[workload].node === MANAGER ? [moveToWorker] : []),
      manualBackup('stack', 'run', 2),
    ],
    async run(context) {
      const { lab, tasks } = context
      const { node } = tasks[workload]
      if (node === MANAGER)
        return { outcome: { status: 'failed', detail: `${workload} is on the only manager.` } }
      const lost = workloadNames.filter((each) => tasks[each].node === node)
      await lab.control('kill', node)
      await waitUntilDown(node, context)
      const hasUnpinned = lost.some((each) => unpinnedWorkloads.includes(each))
      // An old copy on another node must not stand in for the lost data.
      const backup = hasUnpinned
        ? null
        : await context.swarmdeck.act({ kind: 'backup.create', sources: [], destination: DESTINATION })
      // Swarm restarts an unpinned workload elsewhere. Its writes there are lost by design, which needs consent.
      const outcome = await restoreNode(node, hasUnpinned, context)
      await lab.powerOn(node)
      return {
        outcome,
        lostNode: node,
        finish: async () =>
          backup?.status === 'succeeded' ? [`a backup succeeded while ${node} was down`] : [],
        restored: lost.flatMap((each) => listCurrentBackups(each, context).at(-1) ?? []),
        verify: (after) =>
          lost.filter((each) => after.tasks[each].node === node).map((each) => `${each} is back on ${node}`),
      }
    },
  }
}

async function waitUntilDown(node: string, { swarmdeck }: Context): Promise<void> {
  await retry(async () => {
    const nodes = z
      .array(z.object({ hostname: z.string(), state: z.string() }))
      .parse(await swarmdeck.data('GET', '/api/swarm/nodes'))
    if (!nodes.some(({ hostname, state }) => hostname === node && state === 'down'))
      throw new Error(`Swarmdeck does not list ${node} as down.`)
  })
}

async function restoreNode(node: string, acceptDataLoss: boolean, { swarmdeck }: Context): Promise<Outcome> {
  const outcome = await swarmdeck.act({
    kind: 'cluster.rebuild',
    scope: { kind: 'node', node },
    acceptDataLoss,
  })
  // Every workload has a fresh backup, so there is no reason to refuse.
  return outcome.status === 'refused' ? { ...outcome, status: 'failed' } : outcome
}
