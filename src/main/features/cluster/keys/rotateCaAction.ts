// Rotates the swarm's root CA. The managers then renew every node certificate automatically.
import type { ActionOf } from '#shared/actions/index.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readCaRotation } from '#core/state/caRotation.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { changeSwarm } from '../rawSwarm.ts'

export type RotateCaAction = ActionOf<'swarm.rotateCa'>

/** Increments CAConfig.ForceRotate, as `docker swarm ca --rotate` does. */
export async function rotateCa(
  engine: Engine,
  action: RotateCaAction,
  { connection }: Pick<ActionTools, 'connection'>,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const { issuer } = await readCaRotation(engine, signal)
  let round = 0
  const before = await changeSwarm(
    engine,
    ({ Spec }) => {
      round = (Spec.CAConfig?.ForceRotate ?? 0) + 1
      return { ...Spec, CAConfig: { ...Spec.CAConfig, ForceRotate: round } }
    },
    {},
    signal,
  )
  return {
    target: { kind: 'cluster', id: before.ID, name: connection.name },
    follow: { kind: 'caRotates', round, issuerBefore: issuer },
    warnings: [],
    undo: null,
    action,
  }
}
