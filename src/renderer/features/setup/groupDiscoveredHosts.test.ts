import { expect, test } from 'vitest'
import type { DiscoveredEndpoint } from '#shared/model/connection.ts'
import { groupDiscoveredHosts } from './groupDiscoveredHosts.ts'

const host = (source: DiscoveredEndpoint['source'], name: string, address: string): DiscoveredEndpoint => ({
  source,
  name,
  address,
  endpoint: { kind: 'local', socket: '/s' },
  savedAs: null,
})
const hosts = [
  host('sshConfig', 'fra-mgr-1', 'deploy@10.40.0.11 via bastion.fra'),
  host('local', 'Local engine', '/var/run/docker.sock'),
  host('sshConfig', 'nas', 'admin@10.20.0.40:2222'),
]

test('lists local sockets first, then contexts, then SSH hosts', () => {
  expect(groupDiscoveredHosts(hosts, '').map((group) => [group.title, group.hosts.length])).toEqual([
    ['On this computer', 1],
    ['~/.ssh/config', 2],
  ])
})

test('requires every word of the filter to match the name or the address', () => {
  const names = (filter: string) =>
    groupDiscoveredHosts(hosts, filter).flatMap((group) => group.hosts.map((each) => each.name))
  expect(names('FRA bastion')).toEqual(['fra-mgr-1'])
  expect(names('10.')).toEqual(['fra-mgr-1', 'nas'])
  expect(names('nowhere')).toEqual([])
})
