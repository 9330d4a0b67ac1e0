// Describes the app restarts that database actions cause, for the preflight.
import type { ActionContext } from '#core/actions/defineAction.ts'
import type { Proposal } from '#core/actions/proposal.ts'
import { findService } from '../apps/index.ts'
import { toSpecChange } from '../services/index.ts'
import { planAppDetach } from './connectAppToDatabase.ts'
import { findDatabase } from './findDatabase.ts'

/** The app may not exist yet, if its first deploy needs the database. */
export async function proposeAppRestart(app: string, { engine, signal }: ActionContext): Promise<Proposal> {
  const service = await findService(engine, app, signal)
  return { services: service === null ? [] : [{ ...toSpecChange(service), restarts: true }] }
}

export async function proposeDetach(
  { service }: { readonly service: string },
  context: ActionContext,
): Promise<Proposal> {
  const database = await findDatabase(service, context)
  return (await planAppDetach(database, context)) === null
    ? {}
    : proposeAppRestart(database.record.app, context)
}
