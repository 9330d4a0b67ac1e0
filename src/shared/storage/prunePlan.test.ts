import { describe, expect, it } from 'vitest'
import { planSpace, spaceCommands, type PruneOptions } from './prunePlan.ts'
import type { StoppedContainer, NodeImage, NodeSpace } from '../model/containers/image.ts'

const now = Date.parse('2026-06-10T12:00:00.000Z')
const ago = (hours: number): string => new Date(now - hours * 3_600_000).toISOString()

const image = (overrides: Partial<NodeImage> = {}) => ({
  name: 'shop/web:1',
  nodeId: 'n1',
  hostname: 'node1',
  id: 'sha256:aa',
  references: ['shop/web:1', 'shop/web@sha256:11'],
  sizeBytes: 900,
  ownBytes: 400,
  createdAt: ago(900),
  needs: [],
  endedContainers: [],
  lastUsedAt: ago(200),
  pulled: true,
  ...overrides,
})
const container = (overrides: Partial<StoppedContainer> = {}): StoppedContainer => ({
  id: 'c1',
  name: 'shop_web.1.abc',
  service: 'shop_web',
  endedAt: ago(50),
  sizeBytes: 10,
  ...overrides,
})
const space = (overrides: Partial<NodeSpace> = {}): NodeSpace => ({
  nodeId: 'n1',
  hostname: 'node1',
  imageBytes: 0,
  containers: [],
  buildCache: [],
  networks: [],
  volumes: [],
  ...overrides,
})
const options = (overrides: Partial<PruneOptions> = {}): PruneOptions => ({
  images: 'unused',
  uncertain: false,
  buildCache: true,
  allBuildCache: false,
  containers: true,
  stopped: false,
  networks: true,
  volumes: false,
  keepHours: 1,
  ...overrides,
})

/** Returns the decision for one image, with its reason. */
function decide(
  imageOverrides: Partial<NodeImage>,
  chosen: Partial<PruneOptions> = {},
  containers: StoppedContainer[] = [],
): string {
  const { itemsToRemove, itemsToKeep } = planSpace(
    space({ containers }),
    [image(imageOverrides)],
    options(chosen),
    now,
  )
  const isImage = ({ kind }: { readonly kind: string }): boolean => kind === 'image'
  return [
    ...itemsToRemove.filter(isImage).map(({ why }) => `goes: ${why}`),
    ...itemsToKeep.filter(isImage).map(({ why }) => `stays: ${why}`),
  ].join()
}

describe('an image', () => {
  it.each([
    ['running', 'stays: in use by shop_web'],
    ['starting', 'stays: shop_web is starting'],
    ['present', 'stays: version of shop_web'],
    ['previous', 'stays: previous version of shop_web'],
  ] as const)('that is needed (%s) is kept regardless of the options', (kind, expected) => {
    const needs = [{ kind, name: 'shop_web' }]
    const everything = { uncertain: true, stopped: true, volumes: true, keepHours: 0 }
    expect(decide({ needs }, everything)).toBe(expected)
    expect(decide({ needs, references: [], pulled: false, lastUsedAt: null }, everything)).toBe(expected)
  })

  it('is removed based on its last use, not its build time', () => {
    expect(decide({ lastUsedAt: ago(200) })).toBe('goes: unused for 8 d')
    expect(decide({ lastUsedAt: ago(0.5) })).toBe('stays: used 30 min ago')
    expect(decide({ lastUsedAt: ago(5) }, { keepHours: 6 })).toBe('stays: used 5 h ago')
    expect(decide({ lastUsedAt: ago(6) }, { keepHours: 6 })).toBe('goes: unused for 6 h')
  })

  it('is kept by default if it has no known use or is not in a registry', () => {
    expect(decide({ lastUsedAt: null })).toBe('stays: last use unknown')
    expect(decide({ pulled: false })).toBe('stays: not in a registry; cannot be pulled')
    expect(decide({ lastUsedAt: null }, { uncertain: true })).toBe('goes: no record of use')
    expect(decide({ pulled: false }, { uncertain: true })).toBe('goes: not in a registry')
    // A recently used image is kept even if the `uncertain` option is on.
    expect(decide({ pulled: false, lastUsedAt: ago(0) }, { uncertain: true })).toBe('stays: used 0 min ago')
  })

  it('left over from a build is removed once it is old enough', () => {
    const dangling = { references: [], pulled: false, lastUsedAt: null }
    expect(decide({ ...dangling, createdAt: ago(3) })).toBe('goes: left over from a build')
    expect(decide({ ...dangling, createdAt: ago(0.2) })).toBe('stays: built recently')
    expect(decide({ ...dangling, createdAt: ago(3) }, { images: 'untagged' })).toBe(
      'goes: left over from a build',
    )
    expect(decide({}, { images: 'untagged' })).toBe('stays: tagged image')
    expect(decide({ ...dangling, createdAt: ago(3) }, { images: 'none' })).toBe(
      'stays: images are not selected',
    )
  })

  it('used by an exited container is removed only if the container is removed too', () => {
    const held = { endedContainers: ['c1'] }
    expect(decide(held, {}, [container()])).toBe('goes: unused for 8 d')
    const itemsToKeep = 'stays: used by exited container shop_web.1.abc'
    expect(decide(held, { containers: false }, [container()])).toBe(itemsToKeep)
    expect(decide(held, {}, [container({ endedAt: ago(0.5) })])).toBe(itemsToKeep)
    expect(decide(held, {}, [container({ endedAt: null })])).toBe(itemsToKeep)
    expect(decide(held, {}, [container({ service: null })])).toBe(itemsToKeep)
    expect(decide(held, { stopped: true }, [container({ service: null })])).toBe('goes: unused for 8 d')
  })
})

describe('a prune plan', () => {
  const full = space({
    containers: [container(), container({ id: 'c2', name: 'tool', service: null })],
    buildCache: [
      { sizeBytes: 5000, lastUsedAt: ago(30), needsAll: false },
      { sizeBytes: 1, lastUsedAt: ago(30), needsAll: true },
      { sizeBytes: 2, lastUsedAt: ago(2), needsAll: false },
      // The node's clock is ahead.
      { sizeBytes: 4, lastUsedAt: ago(-0.1), needsAll: false },
      { sizeBytes: 8, lastUsedAt: null, needsAll: false },
    ],
    networks: [
      { id: 'w1', name: 'old_default', createdAt: ago(99) },
      { id: 'w2', name: 'new_default', createdAt: ago(0.1) },
    ],
    volumes: [{ name: 'spare', sizeBytes: 70 }],
  })
  const names = (items: ReadonlyArray<{ readonly name: string }>): string[] => items.map(({ name }) => name)

  it('follows the options, and includes volumes and standalone containers only if selected', () => {
    const defaultPlan = planSpace(full, [image()], options(), now)
    expect(names(defaultPlan.itemsToRemove)).toEqual([
      'Build cache',
      'shop/web:1',
      'shop_web.1.abc',
      'old_default',
    ])
    expect(names(defaultPlan.itemsToKeep)).toEqual(['spare', 'Build cache', 'tool', 'new_default'])
    expect(defaultPlan.bytes).toBe(5410)
    const none = { images: 'none', buildCache: false, containers: false, networks: false } as const
    expect(planSpace(full, [image()], options(none), now).itemsToRemove).toEqual([])
    const more = planSpace(full, [], options({ ...none, volumes: true, stopped: true }), now)
    expect(names(more.itemsToRemove)).toEqual(['spare', 'tool'])
  })

  it.each([
    [{ keepHours: 0 }, 5000, '--filter until=24h'],
    [{ allBuildCache: true, keepHours: 3 }, 5001, '--all --filter until=3h'],
    [{ allBuildCache: true, keepHours: 0 }, 5007, '--all --filter until=0h'],
  ])('with %o, removes %i bytes of build cache', (chosen, bytes, flags) => {
    const plan = planSpace(space({ buildCache: full.buildCache }), [], options(chosen), now)
    expect(plan.bytes).toBe(bytes)
    expect(spaceCommands([plan]).at(-1)).toBe(`docker builder prune -f ${flags}`)
  })

  it('is formatted as docker commands grouped by node', () => {
    const dangling = image({ id: 'sha256:bb', references: [], createdAt: ago(99), ownBytes: 1 })
    const pinned = image({
      id: 'sha256:cc',
      references: ['shop/api:3@sha256:22', 'shop/api@sha256:22'],
      ownBytes: 2,
    })
    const plan = planSpace(full, [image(), dangling, pinned], options({ volumes: true }), now)
    expect(spaceCommands([plan, planSpace(space(), [], options(), now)])).toEqual([
      '# on node1',
      'docker container rm shop_web.1.abc',
      'docker image rm shop/web:1 shop/api@sha256:22 sha256:bb',
      'docker network rm old_default',
      'docker volume rm spare',
      'docker builder prune -f --filter until=24h',
    ])
  })
})
