import { expect, it } from 'vitest'
import { sampleNode } from '../../testing/shared/samples.ts'
import { publishedPortUrl } from './publishedPortUrl.ts'

const nodes = [
  sampleNode({ id: 'a', hostname: 'node1', address: '10.0.0.1', state: 'down' }),
  sampleNode({ id: 'b', hostname: 'node2', address: '10.0.0.2' }),
  sampleNode({ id: 'c', hostname: 'node3', address: 'fd00::3' }),
]
const port = { published: 8080, target: 80, protocol: 'tcp', mode: 'ingress' } as const

it('uses a ready node, which must run a task if the port is in host mode', () => {
  expect(publishedPortUrl(port, nodes)).toEqual({ url: 'http://10.0.0.2:8080', node: 'node2' })
  const host = { ...port, mode: 'host' } as const
  expect(publishedPortUrl(host, nodes, new Set(['c']))).toEqual({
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
