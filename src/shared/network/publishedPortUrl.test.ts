import { expect, it } from 'vitest'
import { sampleNode } from '#testing/shared/samples.ts'
import { publishedPortUrl } from './publishedPortUrl.ts'

const nodes = [
  sampleNode({ id: 'a', hostname: 'node1', address: '10.0.0.1', state: 'down' }),
  sampleNode({ id: 'b', hostname: 'node2', address: '10.0.0.2' }),
  sampleNode({ id: 'c', hostname: 'node3', address: 'fd00::3' }),
]
const port = { published: 8080, target: 80, protocol: 'tcp', mode: 'ingress' } as const

it('uses a ready node, which must run a task if the port is in host mode', () => {
  expect(publishedPortUrl(port, nodes)).toMatchObject({ url: 'http://10.0.0.2:8080', node: 'node2' })
  const host = { ...port, mode: 'host' } as const
  expect(publishedPortUrl(host, nodes, new Set(['c']))).toMatchObject({
    url: 'http://[fd00::3]:8080',
    node: 'node3',
  })
  expect(publishedPortUrl(host, nodes, new Set(['a']))).toBeNull()
})

it('returns null for ports that a browser cannot open', () => {
  expect(publishedPortUrl({ ...port, protocol: 'udp' }, nodes)).toBeNull()
  expect(publishedPortUrl({ ...port, published: null }, nodes)).toBeNull()
  expect(publishedPortUrl({ ...port, published: 443, target: 8443 }, nodes)?.url).toBe('https://10.0.0.2:443')
})

it.each([
  ['NAT', '10.0.0.1', '203.0.113.1', true, 'ingress', '203.0.113.1', true],
  ['a shared LAN', '10.0.0.1', '10.0.0.1', true, 'ingress', '10.0.0.2', true],
  ['a jump host', '10.0.0.1', '10.9.0.1', false, 'ingress', '10.0.0.2', false],
  ['a public swarm address', '203.0.113.1', '10.9.0.1', true, 'ingress', '203.0.113.1', true],
  ['IPv6 and a host port', '10.0.0.1', '2001:db8::1', true, 'host', '[2001:db8::1]', true],
  ['IPv6 and the routing mesh', '10.0.0.1', '2001:db8::1', true, 'ingress', '10.0.0.2', false],
] as const)('chooses the address with %s', (_, address, ssh, isDirect, mode, host, isReachable) => {
  const manager = sampleNode({ id: 'm', address, access: { address: ssh, isDirect } })
  expect(publishedPortUrl({ ...port, mode }, [...nodes, manager])).toMatchObject({
    url: `http://${host}:8080`,
    isReachable,
  })
})
