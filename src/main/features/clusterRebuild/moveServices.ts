// Switches a service from a lost node to its restored volumes. Also updates the stack file, backup rules
// and backup history to match.
import { AppError } from '#shared/errors.ts'
import { stableStringify } from '#shared/util/json.ts'
import type { DataMove } from '#core/actions/actionTools.ts'
import type { Step } from '#core/actions/steps.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { withContainer } from '../apps/index.ts'
import { canonicalizeSpec, updateServiceSpec } from '../services/index.ts'
import { constraintsWithoutPin, scaledTo, withConstraints } from '../storage/index.ts'
import type { RebuildTools } from './rebuildTools.ts'
import type { VolumeRestore } from './restoreVolumes.ts'
import { nodeReference } from '#shared/swarm/nodeIdentity.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'

export interface VolumeReplacement extends VolumeRestore {
  readonly from: string
  /** Set for a host path, because the same path on other nodes holds other data. */
  readonly fromNode?: DataMove['fromNode']
  /** True if the host path already exists on the node. */
  readonly isOccupied?: boolean
}

interface ServiceMove {
  readonly id: string
  readonly before: RawSpec
  readonly restores: readonly VolumeReplacement[]
  /** True if an earlier step stops the service. The move starts it again. */
  readonly isStopped: boolean
}

const tagOf = (spec: RawSpec): string => imageOf(spec).replace(/@.*/, '')

/**
 * Changes all mounts and constraints in one update, so that the service never starts with only part of its
 * data.
 */
export const moveStep = (
  { id, before, restores, isStopped }: ServiceMove,
  { specs, moved }: { readonly specs: ReadonlyMap<string, RawSpec>; readonly moved: Set<string> },
  tools: RebuildTools,
): Step => ({
  title: `Move ${before.Name}`,
  async *run(steps, signal) {
    yield { detail: '' }
    const engine = await steps.engine(signal)
    const after = specs.get(before.Name) ?? before
    const saveFile = await tools.stackFile.prepareWrite(
      { engine, tools, signal },
      { service: id, stackFile: true, before },
      // A stack file names the tag, so a new digest does not change it.
      () => (tagOf(after) === tagOf(before) ? withContainer(after, { Image: imageOf(before) }) : after),
    )
    const { pins } = tools.replicaJournal
    const withoutStop = (spec: RawSpec): RawSpec =>
      scaledTo(withConstraints(spec, constraintsWithoutPin(spec, pins?.get(id) ?? null)), 0)
    const serialize = (spec: RawSpec): string =>
      stableStringify(canonicalizeSpec(isStopped ? withoutStop(spec) : spec, new Map()))
    const apply = ({ Spec }: { readonly Spec: RawSpec }): RawSpec => {
      if (serialize(Spec) === serialize(before)) return after
      throw new AppError('engine.conflict', `${before.Name} was changed during the restore.`)
    }
    await updateServiceSpec(engine, id, { apply }, signal)
    if (isStopped) pins?.remove(id)
    const { warnings, onEnd } = await saveFile([before, after])
    onEnd?.('converged', `Moved ${before.Name} away from a lost node`)
    const { nodes, services } = steps.state()
    moved.add(before.Name)
    const hostWarnings: string[] = []
    for (const { from, fromNode, volume, node, backup, services: users } of restores) {
      // Reassign the volume's backups to the new node only after all services that use the volume have moved.
      // If the restore is interrupted before then, the next attempt must still find the backup under the lost
      // node.
      if (!users.every((name) => moved.has(name))) continue
      const isOldInUse = [...services.values()].some(
        ({ name, data }) => !specs.has(name) && data.localVolumes.includes(from),
      )
      const reference = nodeReference(node, nodes)
      const move = {
        from,
        to: volume,
        ...(fromNode && { fromNode }),
        nodes: [{ ...node, reference }],
        isOldInUse,
      }
      tools.followMove(move)
      hostWarnings.push(...((await tools.followMoveOnHost?.(move)) ?? []))
      tools.moveHistory({
        services: [...users],
        source: {
          volume: from,
          hostname: backup.node,
          reference: /@([^@]+)$/.exec(backup.dataId ?? '')?.[1] ?? backup.node,
        },
        target: { volume, hostname: node.hostname, reference },
        restoredOn: node.id,
      })
    }
    return { state: 'done', detail: [...warnings, ...hostWarnings].join(' ') }
  },
})
