// Saves the connection for a new swarm, and removes it if the setup is undone.
import { endpointWithSecrets } from './draftSecrets.ts'
import type { RunSpec } from './setupDocument.ts'
import { findUnusedName, type SetupDeps } from './setupDeps.ts'
import type { SetupState } from './setupState.ts'

/** Saves a connection to the first server. Swarmdeck connects once the swarm exists. */
export async function saveConnection(
  { clusters }: SetupDeps,
  state: SetupState,
  { name, first }: RunSpec,
): Promise<NonNullable<RunSpec['connection']>> {
  const { endpoint, secrets } = state.routeTo(first ?? '')
  const saved = clusters.savedAs(endpoint)
  if (saved !== null) {
    const others = clusters.all().filter(({ id }) => id !== saved)
    const nameBefore = clusters.connection(saved).name
    await clusters.update(saved, { name: findUnusedName(others, name) })
    return { id: saved, added: false, nameBefore }
  }
  const draft = {
    name: findUnusedName(clusters.all(), name),
    readOnly: false,
    endpoint: endpointWithSecrets(endpoint, secrets),
  }
  const { id } = await clusters.add(draft)
  await clusters.disconnect(id)
  return { id, added: true }
}

/**
 * Removes the connection if the setup added it. Otherwise, restores the connection's original name. Never
 * rejects.
 */
export async function releaseConnection(
  { clusters, nodeConnections, log }: SetupDeps,
  { connection, name }: RunSpec,
): Promise<void> {
  if (connection === null) return
  const { id, added, nameBefore } = connection
  try {
    await nodeConnections.forget(id)
    if (added) await clusters.remove(id)
    else if (nameBefore !== undefined && clusters.connection(id).name === name)
      await clusters.update(id, { name: nameBefore })
  } catch (error) {
    log('warn', 'Could not remove the connection after undoing a setup', { error: String(error) })
  }
}
