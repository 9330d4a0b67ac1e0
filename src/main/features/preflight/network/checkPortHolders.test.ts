import { describe, expect, it } from 'vitest'
import { sampleNode } from '#testing/shared/samples.ts'
import type { PortBinding } from '../check.ts'
import { findPortsInUse } from './checkPortHolders.ts'

describe('ports in use by a container', () => {
  const nodes = ['node1', 'node2', 'node3'].map((hostname, index) =>
    sampleNode({ id: hostname, hostname, role: index === 0 ? 'manager' : 'worker' }),
  )
  const publishing = (mode: string) => ({
    EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 80, PublishMode: mode }] },
    TaskTemplate: { Placement: { Constraints: ['node.role == worker'] } },
  })
  const found = (mode: string, holder: Partial<PortBinding> = {}, on = ['node1', 'node2', 'node3']) =>
    findPortsInUse({
      desired: [{ name: 'shop_web', spec: publishing(mode) }],
      replacedServices: new Set(['shop_web', 'shop_old']),
      nodes,
      holders: new Map(
        on.map((id) => [id, [{ container: 'nginx', service: null, port: '80/tcp', ...holder }]]),
      ),
    }).map(({ message }) => message)

  it('make host-mode tasks fail on eligible nodes', () => {
    expect(found('host')).toEqual([
      'Port 80/tcp on node2 and node3 is taken by the container nginx: tasks of shop_web will fail on nodes where the port is in use.',
    ])
    expect(found('host', {}, ['node1'])).toEqual([])
  })

  it('are taken over by the routing mesh, on every node', () => {
    expect(found('ingress', {}, ['node1'])).toEqual([
      'Port 80/tcp on node1 is taken by the container nginx: the routing mesh will take over the port, so nginx will be unreachable on that port.',
    ])
  })

  it('block scheduling only if the container belongs to another stack’s service', () => {
    expect(found('host', { service: 'blog_web' }, ['node2'])).toEqual([
      'Port 80/tcp on node2 is taken by the service blog_web: tasks of shop_web cannot be scheduled on nodes where the port is in use.',
    ])
    expect(found('ingress', { service: 'blog_web' })).toEqual([])
    expect(found('host', { service: 'shop_old' })).toEqual([])
    expect(found('host', { port: '80/udp' })).toEqual([])
  })
})
