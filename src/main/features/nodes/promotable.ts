// Checks that a new manager would be able to reach the existing ones.
import type { Engine } from '../../core/docker/engine.ts'
import { oldAddresses, refuseOldAddress } from './oldAddress.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import type { RoleAction } from './rolePreview.ts'

/** Errors: `swarm.oldAddress` for a promotion that is not forced. */
export async function promotable(
  engine: Engine,
  { role, force }: RoleAction,
  tools: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<void> {
  if (role === 'manager' && !force) refuseOldAddress(await oldAddresses(engine, tools, signal))
}
