// Ends the pins of services whose last local data has moved to a share.
import { AppError } from '#shared/errors.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Advice } from '#shared/state/operation.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { namesNode, ownConstraints } from '#shared/swarm/dataPin.ts'
import { toUnpinAction } from '#shared/state/unpin.ts'
import { constraintsOf } from '#shared/services/dockerSpec.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import { watch, type Step } from '#core/actions/steps.ts'
import { watchServiceUpdate } from '#core/actions/watchServiceUpdate.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { readService, type RawService, type RawSpec } from '#core/state/read/rawService.ts'
import { summarizeSpec, updateServiceSpec } from '../../services/index.ts'
import { withConstraints } from '../temporaryConstraints.ts'
import type { PrepareFileSave } from './switchVolume.ts'

export function unpinnedSpec(spec: RawSpec): RawSpec {
  const pins = ownConstraints(constraintsOf(spec)).filter(namesNode)
  return withConstraints(
    spec,
    constraintsOf(spec).filter((each) => !pins.includes(each)),
  )
}

/** Runs after the service has started on the share, so that a failed migration leaves it with its old data. */
export const unpinStep = (
  { id, name }: Pick<Service, 'id' | 'name'>,
  oldVolume: string,
  prepareSave: PrepareFileSave,
  onDone: (fileWarnings: readonly string[]) => void,
  mustStay: () => boolean,
): Step => ({
  title: `Unpin ${name}`,
  async *run(tools, signal) {
    if (mustStay()) return { state: 'skipped', detail: 'The share does not work on every node' }
    const prepared = yield* retryRequest(tools, signal, async (engine, each) => ({
      before: (await readService(engine, id, each)).Spec,
      saveFile: await prepareSave(engine, each),
    }))
    if (prepared === null) return { state: 'stopped' }
    const { before, saveFile } = prepared.value
    // The check is part of the update, so that no deploy can come between them.
    const apply = ({ Spec }: RawService): RawSpec => {
      if (!summarizeSpec(Spec).volumes.includes(oldVolume)) return unpinnedSpec(Spec)
      throw new AppError(
        'engine.failed',
        `${name} stays pinned, because another change has moved it back to ${oldVolume}.`,
      )
    }
    const updated = yield* retryRequest(tools, signal, (engine, each) =>
      updateServiceSpec(engine, id, { apply }, each),
    )
    if (updated === null) return { state: 'stopped' }
    const file = await saveFile([before, unpinnedSpec(before)])
    file.onEnd?.('converged', `Unpinned ${name}`)
    onDone(file.warnings)
    const result = yield* watch(tools, signal, watchServiceUpdate(id, false))
    if (result === null) return { state: 'stopped' }
    if (result.state === 'converged') return { state: 'done', detail: 'It can run on other nodes' }
    if (result.state === 'superseded') return { state: 'superseded', detail: result.detail }
    throw new AppError('engine.failed', `${name} is not running with the new volume. ${result.detail}.`)
  },
})

export function describeKeptPin(service: Service, { nodes }: ClusterState): Advice[] {
  const node = [...nodes.values()].find((each) => meetsConstraints(each, service.constraints))
  if (node === undefined) return []
  return [
    {
      text: `${service.name} stays pinned to ${node.hostname}, so it will not fail over.`,
      offer: { label: 'Unpin', action: toUnpinAction([service], node) },
    },
  ]
}
