// Merges files as `docker stack deploy` does. Services are merged key by key. A network, volume, secret or
// config in a later file replaces the earlier definition entirely.
import type { ComposeFile, ComposeService } from '../composeFile.ts'
import { mergeService } from './serviceFields.ts'

/** Later files take precedence. */
export function mergeFiles(files: readonly [ComposeFile, ...(readonly ComposeFile[])]): ComposeFile {
  const [first, ...rest] = files
  return rest.reduce(
    (base, override) => ({
      version: base.version,
      services: mergeServices(base.services, override.services),
      networks: { ...base.networks, ...override.networks },
      volumes: { ...base.volumes, ...override.volumes },
      secrets: { ...base.secrets, ...override.secrets },
      configs: { ...base.configs, ...override.configs },
      read: base.read,
    }),
    first,
  )
}

function mergeServices(
  base: readonly ComposeService[],
  override: readonly ComposeService[],
): readonly ComposeService[] {
  const byName = new Map(base.map((service) => [service.name, service]))
  for (const service of override) {
    const before = byName.get(service.name)
    byName.set(service.name, before === undefined ? service : mergeService(before, service))
  }
  return [...byName.values()].sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0))
}
