import { expect, test } from 'vitest'
import { endpoint } from '../model/connection.ts'
import { findDesktopTool, getCapabilities, isNodeDisconnected } from './capabilities.ts'

const local = (socket = '/var/run/docker.sock') => endpoint.parse({ kind: 'local', socket })
const ssh = endpoint.parse({ kind: 'ssh', host: 'vm', user: 'mia' })

test.each([
  ['/Users/mia/.docker/run/docker.sock', 'Docker Desktop'],
  ['/home/mia/.docker/desktop/docker.sock', 'Docker Desktop'],
  ['//./pipe/dockerDesktopLinuxEngine', 'Docker Desktop'],
  ['/Users/mia/.orbstack/run/docker.sock', 'OrbStack'],
  ['/Users/mia/.colima/default/docker.sock', 'Colima'],
  ['/Users/mia/.config/colima/work/docker.sock', 'Colima (work)'],
  ['/run/user/1000/docker.sock', null],
])('the socket %s belongs to %s', (socket, name) => {
  expect(findDesktopTool(local(socket))).toBe(name)
})

test.each([
  ['Docker Desktop without a swarm', local('/Users/mia/.docker/run/docker.sock'), [], true, false, true],
  ['Docker Desktop at the default socket', local(), ['docker-desktop'], true, false, true],
  ['a Linux laptop', local(), ['laptop'], true, true, true],
  ['a browser host on a server', local(), ['server1'], false, true, false],
  ['a manager of several nodes', local(), ['colima', 'colima-b'], true, true, false],
  ['a virtual machine over SSH', ssh, ['colima'], true, true, false],
])('%s', (_, endpoint, names, isUsersComputer, hasServers, isLocal) => {
  const nodes = names.map((hostname) => ({ hostname }))
  expect(getCapabilities({ endpoint }, nodes, isUsersComputer)).toEqual({ hasServers, isLocal })
})

test('a node without a shell is connected', () => {
  expect(isNodeDisconnected({ code: 'host.noShell' })).toBe(false)
  expect(isNodeDisconnected({ code: 'ssh.hostKeyUnknown' })).toBe(true)
})
