// Gives the demo's main stack a file and an earlier revision, without changing its services.
import { randomUUID } from 'node:crypto'
import { TOUR_RELEASE } from '../../../../demo/tour.ts'
import type { Client } from '#shared/contract/index.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { toRevisionDocument } from './recordDeploy.ts'
import type { StackTools } from '../plan/stackTools.ts'

export async function seedDemoRevisions(
  { plans, revisions, variables }: StackTools,
  client: Client,
  connectionId: string,
  swarmId: string,
): Promise<void> {
  // Every start of the demo resets its services, but keeps its swarm ID.
  for (const id of revisions.clear(swarmId)) variables.forget(id)
  const { stack, image, previousImage } = TOUR_RELEASE
  const { source } = await client.stacks.export({ connectionId, stack })
  const deploys = [
    {
      who: 'jon',
      daysAgo: 12,
      edit: (text: string) =>
        text.replace(image, previousImage).replace(/(?<key>limits:\s+memory: )256/, '$<key>512'),
    },
    { who: 'mia', daysAgo: 5, edit: (text: string) => text, summary: TOUR_RELEASE.summary },
  ]
  for (const [index, { who, daysAgo, edit, summary }] of deploys.entries()) {
    const files = source.files.map((file) => ({
      ...file,
      text: edit(file.text),
    }))
    const plan = await client.stacks.plan({ connectionId, stack, source: { ...source, files } })
    const pending = plans.get(plan.id, connectionId, stack)
    const counts = { created: index === 0 ? pending.services.length : 0, updated: index, removed: 0 }
    const at = new Date(Date.now() - daysAgo * DAY_MS).toISOString()
    const revision = { id: randomUUID(), stack, number: index + 1, at, who, author: who, ...counts }
    revisions.adopt(swarmId, {
      revision: { ...revision, via: 'desktop', outcome: 'converged', detail: '', git: source.git },
      document: { ...toRevisionDocument(pending), plan: null, summary, ...counts },
    })
  }
}
