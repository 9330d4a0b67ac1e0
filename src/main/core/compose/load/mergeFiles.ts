// Several files become one, as `docker stack deploy` merges them: services key by key, all else a name at a time.
import type { ComposeFile, ComposeService } from '../composeFile.ts'
import { mergeService } from './service.ts'

/** @param files at least one, in their order: later ones win */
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
