// Tests a migration's share on the nodes that do not have the old volume, but may run its services afterward.
import { eligibleNodes } from '#shared/swarm/constraintMatch.ts'
import { constraintsOf } from '#shared/services/dockerSpec.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Step } from '#core/actions/steps.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { MigrateAction, MigrationPlan } from './migrationPlan.ts'
import { unpinnedSpec } from './unpinMigrated.ts'

/** Returns the nodes on which the migration cannot succeed without the new volume. */
export function listCurrentNodes({ usage: { instances }, copies }: MigrationPlan) {
  const inUse = instances.filter(
    (each) => copies.includes(each) || each.holders.some(({ running }) => running),
  )
  return (inUse.length > 0 ? inUse : instances.slice(0, 1)).map(({ node }) => node)
}

/** @param onWarning also gets the IDs of the services that must keep their pins */
export function testOtherNodesSteps(
  plan: MigrationPlan,
  { image }: MigrateAction,
  { nodes }: ClusterState,
  tools: Pick<ActionTools, 'checkNewMount'>,
  onWarning: (warning: string, serviceIds: readonly string[]) => void,
): Step[] {
  const tested = new Set(listCurrentNodes(plan).map(({ id }) => id))
  const services = plan.services.map(({ id, name, spec }) => {
    const isUnpinned = plan.pins.removed.some((each) => each.id === id)
    const allowed = eligibleNodes(nodes.values(), constraintsOf(isUnpinned ? unpinnedSpec(spec) : spec))
    return { id, name, isUnpinned, nodeIds: allowed.flatMap((node) => (tested.has(node.id) ? [] : node.id)) }
  })
  const nodeIds = [...new Set(services.flatMap((each) => each.nodeIds))]
  if (!plan.isShare || nodeIds.length === 0) return []
  const step: Step = {
    title: `Test ${plan.newVolume.name} on the other nodes`,
    async *run(_, signal) {
      yield { detail: 'Mounting the share' }
      const mount = { ...plan.newVolume, service: services[0]?.id, nodeIds, image: image || undefined }
      const { warnings, unusableOn = [] } = await tools.checkNewMount(mount, signal)
      if (warnings.length === 0) return { state: 'done', detail: 'The share can be mounted' }
      const kept = services.filter(
        (each) => each.isUnpinned && each.nodeIds.some((id) => unusableOn.includes(id)),
      )
      const pins = kept.length === 0 ? [] : [`Kept the pin of ${formatList(kept.map(({ name }) => name))}.`]
      const detail = [...pins, ...warnings].join(' ').replace(/\.$/, '')
      onWarning(
        detail,
        kept.map(({ id }) => id),
      )
      return { state: 'skipped', detail }
    },
  }
  return [step]
}
