// The objects of the marked app that the inputs in `actionTests.ts` refer to.
import { first, type MarkedApp, type Target } from './markedApp.ts'

export type ActionSamples = Awaited<ReturnType<typeof readActionSamples>>

export async function readActionSamples(marked: MarkedApp, target: Target) {
  const { admin, revision, profile, port, shopRepository: repository } = marked
  const options = { type: 'cifs', device: '//nas/a', o: 'username=ada,password=…' }
  return {
    ...target,
    revision,
    port,
    repository,
    onShare: { name: `${target.stack}_new`, profile, options },
    plan: (await admin.stacks.plan({ ...target, source: marked.plainSource })).id,
    setup: first(await admin.setup.list(undefined)).id,
    settings: (await admin.swarm.details(target)).settings,
  }
}
