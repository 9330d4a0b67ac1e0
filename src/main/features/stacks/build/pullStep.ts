// Pulls a site's image before a deploy, so that the second plan can inspect it.
import { errorMessage } from '#shared/util/errorMessage.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { PULL_GRACE_MS } from '#shared/services/taskExits.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { Step } from '#core/actions/steps.ts'
import { pullImage } from '#core/images/pullImage.ts'
import type { PlannedPull } from './imageWork.ts'

export const createPullStep = ({ service, image, node }: PlannedPull, tools: ActionTools): Step => ({
  title: `Pull the image of ${service} on ${node.hostname}`,
  needs: [],
  async *run(_, stop) {
    yield { detail: '' }
    try {
      const engine = await (await tools.nodeHost(node.id, stop)).engine(stop)
      await pullImage(engine, image, tools.logins, withTimeout(stop, PULL_GRACE_MS))
      return { state: 'done', detail: 'Pulled' }
    } catch (error) {
      // The task may run on another node that has the image.
      return stop.aborted
        ? { state: 'stopped' }
        : { state: 'done', detail: `Skipped. ${errorMessage(error)}` }
    }
  },
})
