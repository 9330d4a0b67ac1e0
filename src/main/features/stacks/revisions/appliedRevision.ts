// A failed deploy may or may not have reached Docker, and may have been rolled back since.
import { readLiveStack } from '#core/compose/export/readLiveStack.ts'
import type { LiveStack } from '#core/compose/export/deployedObjectSchemas.ts'
import type { Engine } from '#core/docker/engine.ts'
import { canonicalizeSpec, findDrift, serviceFields } from '../../services/index.ts'
import type { RevisionTable, StoredRevision } from './revisionTable.ts'

/** Whether every service that the deploy was to change has that change, or a later one. */
export function isApplied({ document: { plan, digests } }: StoredRevision, live: LiveStack): boolean {
  const networks = new Map(live.networks.map(({ Id, Name }) => [Id, Name]))
  return (plan?.items ?? []).every(({ kind, verb, name, fields }) => {
    if (kind !== 'service' || verb === 'leave') return true
    const spec = live.services.find(({ Spec }) => Spec.Name === name)?.Spec
    if (spec === undefined) return verb === 'remove'
    if (verb === 'create' || verb === 'remove') return verb === 'create'
    const current = serviceFields(canonicalizeSpec(spec, networks))
    const drift = findDrift(current, digests[name] ?? {})
    // A revision from another installation does not list its changed fields.
    if (fields.length === 0) return drift.length === 0
    // Scaling the old version must not count as deploying the new one.
    const changed = fields.filter((field) => field.name !== 'replicas' || fields.length === 1)
    return (
      changed.some((field) => !drift.includes(field.name)) ||
      changed.every((field) => (current.get(field.name)?.shown ?? null) !== field.now)
    )
  })
}

export interface FailedDeploy {
  readonly swarmId: string
  readonly stack: string
  readonly startedAt: string
  /** Undefined if the deploy is known not to be in effect. */
  readonly revisionId: string | undefined
}

/** Whether the stack runs the failed deploy's revision or a later change, which may come from another installation. */
export async function runsDeployOrLater(
  revisions: RevisionTable,
  { swarmId, stack, startedAt, revisionId }: FailedDeploy,
  engine: Engine,
  signal: AbortSignal,
): Promise<boolean> {
  const history = revisions.listAll(swarmId, stack)
  const own = history.find(({ revision }) => revision.id === revisionId)
  const hasLaterDeploy = history.some(
    ({ revision: { at, outcome }, document }) =>
      at > startedAt && outcome === 'converged' && document.plan !== null,
  )
  return (
    hasLaterDeploy || (own !== undefined && isApplied(own, await readLiveStack(engine, { stack }, signal)))
  )
}
