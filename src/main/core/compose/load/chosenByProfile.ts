// The services that go in where profiles were named for a file that has them: a stack has none.
import { interpolate } from './interpolate.ts'
import { Problems } from './problems.ts'
import { textOrTextsOf } from './reading.ts'
import { at, entriesOf, type Entry, type MapTree } from './tree.ts'
import type { Variables } from './variables.ts'

/**
 * What `docker compose --profile` starts: services without profiles, and those of the chosen ones (`*`: of any).
 * @param trees as written, so that nothing is asked of a service that stays out
 */
export function chosenByProfile(
  trees: readonly MapTree[],
  chosen: readonly string[],
  variables: Variables,
  problems: Problems,
): readonly MapTree[] {
  // Merged files add to each other's profiles
  const known = new Map<string, string[]>()
  for (const tree of trees) {
    for (const { key, value } of entriesOf(at(interpolate(tree, variables, new Problems()), 'services')))
      known.set(key, [...(known.get(key) ?? []), ...(textOrTextsOf(at(value, 'profiles')) ?? [])])
  }
  const goesIn = ({ key }: Entry): boolean => {
    const own = known.get(key) ?? []
    return own.length === 0 || chosen.includes('*') || own.some((each) => chosen.includes(each))
  }
  const services = trees.flatMap((tree) => entriesOf(at(tree, 'services')))
  // With `prune` that would empty the stack
  if (services[0] !== undefined && !services.some(goesIn)) {
    problems.error(
      'profiles',
      ['services'],
      services[0].keySpan,
      'No service is of these profiles, and each has one.',
      `Name one that the file has: ${[...new Set([...known.values()].flat())].join(', ')}.`,
    )
  }
  return trees.map((tree) => {
    const section = tree.entries.get('services')
    if (section?.value.kind !== 'map') return tree
    const staying = entriesOf(section.value).filter(goesIn).map(withoutProfiles)
    const value = { ...section.value, entries: new Map(staying.map((entry) => [entry.key, entry])) }
    return { ...tree, entries: new Map(tree.entries).set('services', { ...section, value }) }
  })
}

function withoutProfiles(service: Entry): Entry {
  if (service.value.kind !== 'map') return service
  const entries = new Map(service.value.entries)
  entries.delete('profiles')
  return { ...service, value: { ...service.value, entries } }
}
