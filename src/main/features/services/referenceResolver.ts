// Looks up the IDs of the networks, secrets and configs that settings refer to by name.
import { AppError } from '#shared/errors.ts'
import type { ServiceChange } from '#shared/services/serviceChange.ts'
import type { SpecNames } from '#shared/services/serviceSettings.ts'
import type { Engine } from '#core/docker/engine.ts'
import { listNetworks } from '#core/state/read/networks.ts'
import { listObjects } from '#core/state/read/secretsAndConfigs.ts'

/**
 * Lists networks, secrets and configs, but only the kinds that the changes refer to. Throws AppError
 * `input.invalid` if a referenced object does not exist.
 */
export async function loadSpecNames(
  engine: Engine,
  changes: readonly ServiceChange[],
  signal: AbortSignal,
): Promise<SpecNames> {
  const touches = (field: ServiceChange['field']): boolean => changes.some((each) => each.field === field)
  const [networks, secrets, configs] = await Promise.all([
    touches('networks') ? listNetworks(engine, signal) : [],
    touches('secrets') ? listObjects(engine, 'secret', signal) : [],
    touches('configs') ? listObjects(engine, 'config', signal) : [],
  ])
  const names = { networks: networks.filter(({ scope }) => scope === 'swarm'), secrets, configs }
  for (const change of changes) {
    if (change.field !== 'networks' && change.field !== 'secrets' && change.field !== 'configs') continue
    for (const reference of change.to ?? []) {
      const name = typeof reference === 'string' ? reference : reference.name
      if (names[change.field].some((each) => each.name === name || each.id === name)) continue
      throw new AppError('input.invalid', `There is no ${change.field.slice(0, -1)} ${name} in the swarm.`, {
        field: change.field,
      })
    }
  }
  return names
}
