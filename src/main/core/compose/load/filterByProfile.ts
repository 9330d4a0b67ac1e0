// Stacks do not support profiles, so the selected profiles are applied while loading.
import { interpolate } from './interpolate.ts'
import { Problems } from './problems.ts'
import { textOrTextsOf } from './valueReader.ts'
import { at, entriesOf, type Entry, type MapTree } from './yamlTree.ts'
import type { Variables } from './variables.ts'

/**
 * Like `docker compose --profile`, keeps services that have no profile or a chosen profile (`*` matches all).
 * Call this before interpolation, so that the user does not have to set variables for excluded services.
 */
export function filterByProfile(
  trees: readonly MapTree[],
  selectedProfiles: readonly string[],
  variables: Variables,
  problems: Problems,
): readonly MapTree[] {
  // Combine each service's profiles from all files.
  const profilesByService = new Map<string, string[]>()
  for (const tree of trees) {
    for (const { key, value } of entriesOf(at(interpolate(tree, variables, new Problems()), 'services')))
      profilesByService.set(key, [
        ...(profilesByService.get(key) ?? []),
        ...(textOrTextsOf(at(value, 'profiles')) ?? []),
      ])
  }
  const isEnabled = ({ key }: Entry): boolean => {
    const profiles = profilesByService.get(key) ?? []
    return (
      profiles.length === 0 ||
      selectedProfiles.includes('*') ||
      profiles.some((each) => selectedProfiles.includes(each))
    )
  }
  const services = trees.flatMap((tree) => entriesOf(at(tree, 'services')))
  // Fail if no service is enabled, because deploying with `prune` would remove the whole stack.
  if (services[0] !== undefined && !services.some(isEnabled)) {
    problems.error(
      'profiles',
      ['services'],
      services[0].keySpan,
      'No service matches the selected profiles.',
      `Select a profile from the file: ${[...new Set([...profilesByService.values()].flat())].join(', ')}.`,
    )
  }
  return trees.map((tree) => {
    const section = tree.entries.get('services')
    if (section?.value.kind !== 'map') return tree
    const enabled = entriesOf(section.value).filter(isEnabled).map(withoutProfiles)
    const value = { ...section.value, entries: new Map(enabled.map((entry) => [entry.key, entry])) }
    return { ...tree, entries: new Map(tree.entries).set('services', { ...section, value }) }
  })
}

function withoutProfiles(service: Entry): Entry {
  if (service.value.kind !== 'map') return service
  const entries = new Map(service.value.entries)
  entries.delete('profiles')
  return { ...service, value: { ...service.value, entries } }
}
