// Lists the existing services that a deploy changes or removes, with the mounts that a project leaves out.
import { readProjectRecord, type ProjectRecord } from '#shared/compose/projectRecord.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { isSpecChange, type ProjectService, type Proposal } from '#core/actions/proposal.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import { listSinceLastSuccess, type LiveRevisions } from '../revisions/runningRevisions.ts'
import type { PendingPlan } from './pendingPlans.ts'

export function listProjectServices(
  { services, removed }: Pick<PendingPlan, 'services' | 'removed'>,
  proposal: Proposal,
  { stack, source }: { readonly stack: string; readonly source: StackSource },
  revisions: LiveRevisions,
): ProjectService[] {
  const record = readProjectRecord(source)
  const changed = new Set(services.flatMap(({ name, changes }) => (changes ? name : [])))
  return [
    ...(proposal.services ?? []).filter(isSpecChange).filter(({ name }) => changed.has(name)),
    ...removed.map(({ id, name, spec }) => ({ id, name, before: spec, after: spec, restarts: true })),
  ].flatMap((service): ProjectService | [] => {
    const files = revisions.services.get(service.name)?.deployedBy.document.source
    const deployed = files === undefined ? null : readProjectRecord(files)
    if (record === null && deployed === null)
      return changed.has(service.name)
        ? { ...service, leftOut: [], leftOutBefore: [], isOutsideProject: true }
        : []
    const key = service.name.slice(stack.length + 1)
    const next = changed.has(service.name) ? record : null
    // A new translation either names each left-out mount, or mounts something there.
    const earlier = next?.translator ? deployed?.leftOut[key] : listLeftOut(deployed, key)
    return { ...service, leftOut: listLeftOut(next, key), leftOutBefore: earlier ?? [] }
  })
}

/** By service name. After a failed deploy, a service may run any revision since the last success. */
export function listLeftOutMounts(history: readonly StoredRevision[]): Map<string, string[]> {
  const found = new Map<string, string[]>()
  for (const { revision, document } of listSinceLastSuccess(history))
    for (const name of Object.keys(document.digests)) {
      const targets = listLeftOut(readProjectRecord(document.source), name.slice(revision.stack.length + 1))
      if (targets.length > 0) found.set(name, [...(found.get(name) ?? []), ...targets])
    }
  return found
}

/** Version 0.3 recorded only that it left out a mount, which could be anywhere in any built service. */
function listLeftOut(record: ProjectRecord | null, key: string): string[] {
  if (record?.translator !== 0) return record?.leftOut[key] ?? []
  return key in record.builds && record.notes.some(({ code }) => code === 'mountLeftOut') ? ['/'] : []
}
