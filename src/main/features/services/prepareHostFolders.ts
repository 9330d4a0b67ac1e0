// Previews and creates the missing host folders of one service.
import { getFindingTone } from '#shared/compose/planSummary.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { hostPathOf } from '#shared/storage/classifyMount.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { mayCreateHostFolders } from '#core/actions/newHostFolder.ts'
import { consequence } from '#core/actions/previewText.ts'
import type { ProposedService } from '#core/actions/proposal.ts'
import { toMountFacts } from '#core/state/records/mountsRecord.ts'
import { planHostFolders, type HostFolderPlan } from './planHostFolders.ts'
import { readCleanMounts } from './serviceData.ts'

async function plan(
  service: ProposedService,
  { engine, tools, signal }: ActionContext,
): Promise<HostFolderPlan> {
  const hasHostPaths = readCleanMounts(service.after).some(
    (mount) => hostPathOf(toMountFacts(mount)) !== null,
  )
  // A viewer may preview, but must not learn which paths a node has.
  if (!hasHostPaths || tools.caller.access?.role === 'viewer') return { folders: [], findings: [] }
  return planHostFolders([service], {
    engine,
    signal,
    state: await tools.clusterState(signal),
    nodeHost: (id, each) => tools.nodeHost(id, each),
    mayCreate: mayCreateHostFolders(tools.caller),
  })
}

export async function previewHostFolders(
  service: ProposedService,
  context: ActionContext,
): Promise<Consequence[]> {
  const { folders, findings } = await plan(service, context)
  return [
    ...findings.map((each) => consequence(getFindingTone(each), each.message, each.hint)),
    ...folders.map(({ path, node }) =>
      consequence('busy', `The folder ${path} will be created on ${node.hostname}.`),
    ),
  ]
}

/** Returns a warning for each path that is still missing. */
export async function prepareHostFolders(
  service: ProposedService,
  context: ActionContext,
): Promise<string[]> {
  const { tools, signal } = context
  const { folders, findings } = await plan(service, context)
  // A refused change must leave no folder behind.
  if (folders.length > 0)
    await tools.preflight({ services: [{ ...service, lookup: null }], mayCreateFolders: true }, context)
  for (const folder of folders) await tools.createMountFolder(folder, signal)
  return findings.flatMap(({ severity, message, hint }) => (severity === 'note' ? [] : `${message} ${hint}`))
}
