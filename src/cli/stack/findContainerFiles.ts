// Finds the files that a project's tasks have written below left-out mounts.
import { toContainerFilesFinding } from '../../main/features/stacks/index.ts'
import { readProjectRecord } from '../../shared/compose/projectRecord.ts'
import type { StackRevision } from '../../shared/model/swarm/stack.ts'
import type { Session } from './session.ts'

/** The revision is stored locally, so a stack without left-out mounts costs no request. */
export async function findContainerFiles(
  { client, connectionId, options: { stack }, startDeadline }: Session,
  revisions: readonly StackRevision[],
  services: ReadonlyArray<{ readonly id: string; readonly name: string }>,
) {
  const call = { signal: startDeadline() }
  const last = revisions.find(({ filesUnavailable }) => !filesUnavailable)
  const stored = last && (await client.stacks.revision({ connectionId, stack, revision: last.id }, call))
  if (Object.keys((stored && readProjectRecord(stored.source))?.leftOut ?? {}).length === 0) return []
  // A removal would delete every container, so its preview checks them all.
  const { dataRisks } = await client.actions.preview(
    { connectionId, action: { kind: 'stack.remove', stack } },
    call,
  )
  return services.flatMap((service) => toContainerFilesFinding(service, dataRisks))
}
