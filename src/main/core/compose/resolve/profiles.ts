// Removes the services that are in no active profile.
import { isMap, type YAMLMap } from 'yaml'
import { dropKey, keyOf, mapIn, textsOf, valueOf } from '#shared/yaml/yamlNodes.ts'

/** @param isActive is called once for each profile, with the names of its services */
export function applyProfiles(
  root: YAMLMap,
  expand: (text: string) => string,
  isActive: (profile: string, services: readonly string[]) => boolean,
): void {
  const section = mapIn(root, 'services')
  if (section === null) return
  const members = new Map<string, string[]>()
  for (const { key, value } of section.items) {
    if (!isMap(value)) continue
    for (const profile of textsOf(valueOf(value, 'profiles')).map(expand))
      members.set(profile, [...(members.get(profile) ?? []), keyOf(key)])
    dropKey(value, 'profiles')
  }
  const active = new Set([...members].flatMap(([profile, names]) => (isActive(profile, names) ? names : [])))
  const inactive = new Set([...members.values()].flat().filter((name) => !active.has(name)))
  section.items = section.items.filter(({ key }) => !inactive.has(keyOf(key)))
}
