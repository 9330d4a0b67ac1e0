import { expect, test } from 'vitest'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { sampleNetwork, sampleNode, sampleService, sampleTask } from '#testing/shared/samples.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { byName } from '#shared/text/naturalSort.ts'
import { cropToViewport, layoutOf, linesOf, findNeighbor, type LayoutOptions } from './layout.ts'
import { isOutOfOrder, extendItemOrder, createItemOrder } from './itemOrder.ts'
import {
  highlightOf,
  describeSelection,
  parseItemKey,
  topologyOf,
  type Filter,
  type Topology,
} from './topology.ts'

const networks = [
  sampleNetwork({ id: 'n-ingress', name: 'ingress', ingress: true }),
  sampleNetwork({ id: 'n-back', name: 'shop_back' }),
  sampleNetwork({ id: 'n-front', name: 'shop_front' }),
  sampleNetwork({ id: 'n-host', name: 'host', scope: 'local', driver: 'host' }),
]
const node = (id: string, overrides: Partial<SwarmNode> = {}) =>
  sampleNode({ id, hostname: `host-${id}`, ...overrides })
const service = (name: string, networkIds: readonly string[], overrides: Partial<Service> = {}) =>
  sampleService({
    id: `id-${name}`,
    name,
    stack: name.includes('_') ? (name.split('_')[0] ?? '') : null,
    networks: [...networkIds],
    ...overrides,
  })

/** @param placed for each service, the IDs of the nodes that run its tasks */
function swarm(
  services: readonly Service[],
  placed: Readonly<Record<string, readonly string[]>>,
  nodes = [node('a'), node('b')],
): Topology {
  const tasksByService = new Map(
    services.map(({ id, name }) => [
      id,
      (placed[name] ?? []).map((nodeId, index) =>
        sampleTask({
          id: `${name}.${index + 1}`,
          name: `${name}.${index + 1}`,
          serviceId: id,
          slot: index + 1,
          nodeId,
        }),
      ),
    ]),
  )
  return topologyOf({
    networks,
    services: services.toSorted((a, b) => byName(a.name, b.name)),
    nodes,
    tasksByService,
  })
}
const shop = swarm(
  [
    service('shop_web', ['n-front'], {
      ports: [{ published: 80, target: 80, protocol: 'tcp', mode: 'ingress' }],
    }),
    // Older services refer to networks by name instead of by id.
    service('shop_api', ['n-back', 'shop_front']),
    service('shop_db', ['n-back']),
    service('alone', [], { running: 0, health: 'degraded' }),
  ],
  { shop_web: ['a', 'b'], shop_api: ['a', 'a'], shop_db: ['b'] },
)
const noFilter: Filter = { query: '', stacks: [], labels: [], problems: false }
const options: LayoutOptions = { width: 1192, height: 770, openStacks: new Set(), openZones: new Set() }

test('selecting a service highlights its networks, nodes and reachable services', () => {
  const focus = highlightOf(shop, parseItemKey('service:shop_api'), noFilter)
  expect([...(focus?.chosen ?? [])]).toEqual(['id-shop_api'])
  expect([...(focus?.related ?? [])].sort()).toEqual(['id-shop_db', 'id-shop_web'])
  expect([...(focus?.networks ?? [])].sort()).toEqual(['n-back', 'n-front'])
  expect([...(focus?.nodes ?? [])]).toEqual(['a'])
  expect(describeSelection(shop, { kind: 'service', id: 'shop_api' })).toBe(
    '2 tasks on 1 node. This service can reach 2 services through shop_back and shop_front.',
  )
})

test('the ingress network does not connect services to each other', () => {
  const twice = swarm(
    ['x_web', 'y_web'].map((name) =>
      service(name, [], { ports: [{ published: 80, target: 80, protocol: 'tcp', mode: 'ingress' }] }),
    ),
    {},
  )
  expect(twice.servicesByNetwork.get('n-ingress')).toHaveLength(2)
  expect([...(highlightOf(twice, parseItemKey('service:x_web'), noFilter)?.related ?? [])]).toEqual([])
})

test('networks, nodes and filters highlight the matching items', () => {
  expect([...(highlightOf(shop, parseItemKey('network:shop_back'), noFilter)?.chosen ?? [])].sort()).toEqual([
    'id-shop_api',
    'id-shop_db',
  ])
  const onB = highlightOf(shop, parseItemKey('node:b'), noFilter)
  expect([[...(onB?.chosen ?? [])].sort(), [...(onB?.onlyOnNodes ?? [])]]).toEqual([
    ['id-shop_db', 'id-shop_web'],
    ['b'],
  ])
  expect([...(highlightOf(shop, null, { ...noFilter, problems: true })?.related ?? [])]).toEqual(['id-alone'])
  expect([...(highlightOf(shop, null, { ...noFilter, query: 'HOST-b' })?.nodes ?? [])]).toEqual(['b'])
  expect(highlightOf(shop, null, noFilter)).toBeNull()
  // A removed item is no longer selected.
  expect(highlightOf(shop, parseItemKey('service:gone'), noFilter)).toBeNull()
})

test('draws lines from a selected service to its networks and nodes, thicker for more tasks', () => {
  const layout = layoutOf(shop, createItemOrder(shop), options)
  const strong = linesOf(shop, layout, { kind: 'service', id: 'shop_api' }).filter(
    ({ strength }) => strength > 0,
  )
  expect(strong.map(({ strength }) => strength)).toEqual([1, 1, 2])
  const faint = linesOf(shop, layout, null)
  expect(faint).toHaveLength(5)
  expect(faint.every(({ strength }) => strength === 0)).toBe(true)
})

test('arrow keys move within a column, and to the nearest connected item in the next column', () => {
  const layout = layoutOf(shop, createItemOrder(shop), options)
  const go = (from: string, arrow: Parameters<typeof findNeighbor>[3]) =>
    findNeighbor(shop, layout, from, arrow)
  expect(go('service:shop_api', 'ArrowDown')).toBe('service:shop_db')
  expect(go('service:shop_api', 'ArrowUp')).toBeNull()
  expect(go('service:shop_db', 'ArrowLeft')).toBe('network:shop_back')
  expect(go('service:shop_db', 'ArrowRight')).toBe('node:b')
  expect(go('node:b', 'ArrowLeft')).toMatch(/^service:shop_(db|web)$/)
  expect(go('service:alone', 'ArrowRight')).toBeNull()
})

test('appends new items and keeps placeholders for removed ones until rearranged', () => {
  const before = createItemOrder(shop)
  const initial = layoutOf(shop, before, options)
  const later = swarm([service('shop_api', ['n-back']), service('shop_db', ['n-back']), service('aaa', [])], {
    aaa: ['a'],
  })
  const kept = extendItemOrder(before, later)
  const moved = layoutOf(later, kept, options)
  expect(moved.centerYs.get('service:shop_db')).toBe(initial.centerYs.get('service:shop_db'))
  const rows = moved.services.stacks.flatMap(({ services }) => services)
  expect(rows.find(({ name }) => name === 'shop_web')?.key).toBeNull()
  expect(rows.at(-1)?.name).toBe('aaa')
  expect([isOutOfOrder(kept, later), isOutOfOrder(before, shop)]).toEqual([true, false])
  expect(extendItemOrder(kept, later)).toBe(kept)
})

test('collapses stacks above 30 services, and collapses zones that do not fit', () => {
  const names = Array.from({ length: 60 }, (_, index) => `s${Math.floor(index / 6)}_part${index}`)
  const nodes = Array.from({ length: 50 }, (_, index) =>
    node(`n${index}`, { labels: { zone: 'abc'.charAt(index % 3) } }),
  )
  const big = swarm(
    names.map((name) => service(name, ['n-back'])),
    Object.fromEntries(names.map((name, index) => [name, [`n${index % 50}`]])),
    nodes,
  )
  const order = createItemOrder(big)
  const wide = layoutOf(big, order, { ...options, openStacks: new Set(['s3']) })
  expect(wide.services.stacks.filter(({ isOpen }) => isOpen).map(({ stack }) => stack)).toEqual(['s3'])
  // If a service is hidden in a collapsed stack, lines to the service end at the stack.
  const [line] = linesOf(big, wide, { kind: 'service', id: 's1_part6' })
  expect(line?.ends.map(({ y }) => y)).toContain(wide.centerYs.get('stack:s1'))
  expect(wide.nodes.groups.map(({ zone, nodes: rows }) => [zone, rows.length])).toEqual([
    ['a', 17],
    ['b', 17],
    ['c', 16],
  ])
  expect(wide.height).toBeLessThanOrEqual(options.height)
  expect(linesOf(big, wide, null)).toEqual([])
  const low = layoutOf(big, order, { ...options, height: 500, openZones: new Set(['b']) })
  expect(low.nodes.groups.map(({ nodes: rows }) => rows.length)).toEqual([0, 17, 0])
  expect(low.centerYs.get('node:n0')).toBe(low.centerYs.get('zone:a'))
})

test('a tall map renders only the visible rows and the row that Tab focuses', () => {
  const many = swarm(
    Array.from({ length: 400 }, (_, index) => service(`s${index}_web`, [])),
    {},
  )
  const layout = layoutOf(many, createItemOrder(many), options)
  const stacks = cropToViewport(layout, 0, 500, 'stack:s399').services.stacks.map(({ stack }) => stack)
  expect(stacks.length).toBeLessThan(30)
  expect([stacks[0], stacks.at(-1)]).toEqual(['s0', 's399'])
  const small = layoutOf(shop, createItemOrder(shop), options)
  expect(cropToViewport(small, 0, 1, undefined)).toBe(small)
})
