import { expect, it } from 'vitest'
import { sampleNode } from '../../testing/shared/samples.ts'
import { portAddress } from './portAddress.ts'

const nodes = [
  sampleNode({ id: 'a', hostname: 'node1', address: '10.0.0.1', state: 'down' }),
  sampleNode({ id: 'b', hostname: 'node2', address: '10.0.0.2' }),
  sampleNode({ id: 'c', hostname: 'node3', address: 'fd00::3' }),
]
const port = { published: 8080, target: 80, protocol: 'tcp', mode: 'ingress' } as const

it('uses a ready node, which must run a task if the port is in host mode', () => {
  expect(portAddress(port, nodes)).toEqual({ url: 'http://10.0.0.2:8080', node: 'node2' })
  const host = { ...port, mode: 'host' } as const
  expect(portAddress(host, nodes, new Set(['c']))).toEqual({ url: 'http://[fd00::3]:8080', node: 'node3' })
  expect(portAddress(host, nodes, new Set(['a']))).toBeNull()
})

it('returns null for ports that a browser cannot open', () => {
  expect(portAddress({ ...port, protocol: 'udp' }, nodes)).toBeNull()
  expect(portAddress({ ...port, published: null }, nodes)).toBeNull()
  expect(portAddress({ ...port, published: 443, target: 8443 }, nodes)?.url).toBe('https://10.0.0.2:443')
})
