// Filters the hosts found on this computer and groups them by source.
import type { DiscoveredEndpoint } from '#shared/model/connection.ts'

export interface HostGroup {
  readonly source: DiscoveredEndpoint['source']
  readonly title: string
  readonly hosts: readonly DiscoveredEndpoint[]
}

const titles: readonly (readonly [DiscoveredEndpoint['source'], string])[] = [
  ['local', 'On this computer'],
  ['context', 'Docker contexts'],
  ['sshConfig', '~/.ssh/config'],
]

/** Omits empty groups. Every word of the filter must appear in the name or the address. */
export function groupDiscoveredHosts(
  hosts: readonly DiscoveredEndpoint[],
  filter: string,
): readonly HostGroup[] {
  const words = filter.toLowerCase().split(/\s+/).filter(Boolean)
  const matches = ({ name, address }: DiscoveredEndpoint) => {
    const text = `${name} ${address}`.toLowerCase()
    return words.every((word) => text.includes(word))
  }
  return titles.flatMap(([source, title]) => {
    const found = hosts.filter((host) => host.source === source && matches(host))
    return found.length === 0 ? [] : [{ source, title, hosts: found }]
  })
}
