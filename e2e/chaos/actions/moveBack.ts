// Moves a workload to another node and back, as for maintenance. Then deploys its unchanged stack file with the
// Docker CLI, which has no preflight. The file must still name the current data.
import { findDeletedCopies } from '../invariants.ts'
import { MANAGER } from '../lab.ts'
import type { Random } from '../random.ts'
import { composeFile } from '../stackFile.ts'
import type { Action, Context } from '../step.ts'
import { pickWorkload, serviceName, STACK } from '../workloads.ts'
import { findOtherNode, pickMoveFailure, runMove } from './move.ts'

export function moveBack(random: Random): Action {
  const workload = pickWorkload(random)
  const index = random.pick([0, 1])
  let home = ''
  const moveAway: Action = {
    description: `move ${workload} away`,
    run(context) {
      home = context.tasks[workload].node
      return runMove(workload, findOtherNode(workload, index, context), context)
    },
  }
  const readOutdatedCopies = async ({ lab }: Context) =>
    workload === 'db' ? [] : (await lab.readCopies(workload)).filter(({ node }) => node === home)
  return {
    description: `move ${workload} back, and deploy its unchanged file with the Docker CLI`,
    prerequisites: () => [moveAway],
    failure: pickMoveFailure(random, workload, () => home),
    async run(context) {
      const { lab, tasks } = context
      if (tasks[workload].node === home)
        return { outcome: { status: 'refused', detail: `${workload} did not leave ${home}.` } }
      const outdatedCopies = await readOutdatedCopies(context)
      const result = await runMove(workload, home, context)
      if (result.outcome.status !== 'succeeded') return result
      return {
        ...result,
        async finish() {
          const { volume } = tasks[workload]
          const format = '{{range .Spec.TaskTemplate.ContainerSpec.Mounts}}{{.Source}}{{end}}'
          const mounted = await lab.inspectService(serviceName(workload), format)
          // The CLI may restart any service in the file. The file therefore omits the other workloads, and pins
          // this one, so that Swarm moves none of them.
          const file = composeFile([{ ...tasks[workload], workload, node: home, isPinned: true }])
          const deploy = `docker stack deploy --detach=false --resolve-image=changed --quiet -c - ${STACK}`
          await lab.shell(MANAGER, `${deploy} <<'EOF'\n${file}EOF`)
          return [
            ...(await result.finish()),
            ...(mounted === volume
              ? []
              : [`the current data is in ${mounted}, but the file names ${volume}`]),
            ...findDeletedCopies(outdatedCopies, await readOutdatedCopies(context)),
          ]
        },
      }
    },
  }
}
