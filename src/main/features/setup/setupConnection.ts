// Saves the connection for a new swarm, and removes it if the setup is undone.
import { endpointWithSecrets } from './draftSecrets.ts'
import type { RunSpec } from './setupDocument.ts'
import { findUnusedName, type SetupDeps } from './setupDeps.ts'
import type { SetupState } from './setupState.ts'

/** Returns the setup's connection. For a new swarm, it leads to the first manager, also after that changed. */
export async function ensureConnection(
  deps: SetupDeps,
  state: SetupState,
  spec: RunSpec,
): Promise<NonNullable<RunSpec['connection']>> {
  const { clusters } = deps
  const { kind, connection, first, swarmId } = spec
  // The user may have removed the connection since the last run.
  if (connection === null || (kind === 'new' && !clusters.all().some(({ id }) => id === connection.id)))
    return saveConnection(deps, state, spec)
  if (first === null || (swarmId !== null && first === state.document.spec?.first)) return connection
  const { endpoint, secrets } = state.routeTo(first)
  const saved = clusters.savedAs(endpoint)
  if (saved === connection.id) return connection
  // The swarm may be in use already, so keep the rules and settings that belong to its connection.
  if (swarmId !== null && connection.added && saved === null) {
    await clusters.update(connection.id, { endpoint: endpointWithSecrets(endpoint, secrets) })
    return connection
  }
  await releaseConnection(deps, spec)
  return saveConnection(deps, state, spec)
}

/** Saves a connection to the first server. Swarmdeck connects once the swarm exists. */
async function saveConnection(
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
    log('warn', 'Could not remove the connection of a setup', { error: String(error) })
  }
}
