import { z } from 'zod'
import { problemRow } from '../state/problem.ts'
import { onConnection } from './cluster.ts'
import { command, stream } from './defineMethod.ts'
import { scopedByHandler } from './stackAccessRules.ts'

export const problemsContract = {
  /** One row per cause, worst first, including muted rows. Emits on every change. */
  watch: stream('latest', onConnection, z.array(problemRow), { stacks: scopedByHandler }),
  /**
   * Mutes problems and their alerts, including alerts that fire later. `ids` has row IDs or problem keys. Pass
   * `until: null` to unmute.
   */
  mute: command(
    onConnection.extend({ ids: z.array(z.string()), until: z.iso.datetime().nullable() }),
    z.void(),
    { stacks: scopedByHandler },
  ),
}
