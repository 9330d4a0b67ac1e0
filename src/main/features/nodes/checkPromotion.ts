// Checks that a new manager would be able to reach the existing ones.
import type { Engine } from '../../core/docker/engine.ts'
import { findStaleAddresses, assertNoStaleAddress } from './staleManagerAddress.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import type { RoleAction } from './rolePreview.ts'

/** Errors: `swarm.oldAddress` for a promotion that is not forced. */
export async function checkPromotion(
  engine: Engine,
  { role, force }: RoleAction,
  tools: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<void> {
  if (role === 'manager' && !force) assertNoStaleAddress(await findStaleAddresses(engine, tools, signal))
}
