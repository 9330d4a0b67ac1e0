import { expect, it } from 'vitest'
import type { Json } from '#core/compose/buildDeployRequests.ts'
import type { DesiredService } from '../model/desiredObjects.ts'
import { parseLiveService } from '../model/readLiveSwarm.ts'
import { findPortCycles, groupInPortOrder } from './movePublishedPort.ts'

const spec = (name: string, port: number): Json => ({
  Name: name,
  EndpointSpec: { Ports: [{ Protocol: 'tcp', TargetPort: 80, PublishedPort: port }] },
})
const service = (name: string, port: number, before: number | null): DesiredService => ({
  key: name,
  name,
  spec: spec(name, port),
  live:
    before === null ? null : parseLiveService({ ID: name, Version: { Index: 1 }, Spec: spec(name, before) }),
  changes: true,
  image: 'nginx',
})
const ordered = (services: readonly DesiredService[]): string[][] =>
  groupInPortOrder(services).map((group) => group.map(({ name }) => name))

it('updates each port’s current owner first if several services pass ports on', () => {
  const chain = [service('new', 80, null), service('a', 81, 80), service('b', 82, 81), service('c', 90, 90)]
  expect(ordered(chain)).toEqual([['b', 'c'], ['a'], ['new']])
  expect(findPortCycles(chain)).toEqual([])
})

it('reports a port swap, and names only the services in the cycle', () => {
  const cycle = [service('a', 81, 80), service('b', 80, 81), service('c', 90, null)]
  const [found] = findPortCycles(cycle)
  expect(found).toMatchObject({ severity: 'error', code: 'plan.portTaken', item: 'a' })
  expect(found?.message).toMatch(/^a and b would swap their published ports/)
  expect(ordered(cycle)).toEqual([['c'], ['a', 'b']])
})
