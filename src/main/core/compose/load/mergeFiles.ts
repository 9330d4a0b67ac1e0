// Merges files as `docker stack deploy` does. Services are merged key by key, and other objects are replaced.
import type { ComposeFile, ComposeService } from '../composeFile.ts'
import { mergeService } from './service.ts'

/** Later files take precedence. */
export function mergeFiles(files: readonly [ComposeFile, ...(readonly ComposeFile[])]): ComposeFile {
  const [first, ...rest] = files
  return rest.reduce(
    (base, over) => ({
      version: base.version,
      services: mergeServices(base.services, over.services),
      networks: { ...base.networks, ...over.networks },
      volumes: { ...base.volumes, ...over.volumes },
      secrets: { ...base.secrets, ...over.secrets },
      configs: { ...base.configs, ...over.configs },
      read: base.read,
    }),
    first,
  )
}

function mergeServices(
  base: readonly ComposeService[],
  over: readonly ComposeService[],
): readonly ComposeService[] {
  const byName = new Map(base.map((service) => [service.name, service]))
  for (const service of over) {
    const before = byName.get(service.name)
    byName.set(service.name, before === undefined ? service : mergeService(before, service))
  }
  return [...byName.values()].sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0))
}
