// Names the volumes that replace the anonymous volumes and relative folders of pasted commands.
import type { DockerCommand } from './parseDockerCommand.ts'
import { toKey, toVolumeKey, type NameVolume } from './serviceBuilder.ts'
import { createUniqueNamer } from './uniqueNames.ts'

/** @param flags the flags of all commands, because a later flag may name a volume too */
export function createVolumeNamer(flags: DockerCommand['flags']): NameVolume {
  const parts = flags.flatMap(({ name, value }) =>
    name === 'volume' || name === 'mount' ? value.split(/[=,]|:(?!-)/) : [],
  )
  const reserveName = createUniqueNamer(parts.filter((part) => !/[/\\]/.test(part)).map(toVolumeKey))
  const names = new Map<string, string>()
  return (path, owner) => {
    const id = `${owner}:${path.replace(/(?<!\/)\/+$/, '')}`
    const name = names.get(id) ?? reserveName(toVolumeKey(toKey(path)))
    names.set(id, name)
    return name
  }
}
