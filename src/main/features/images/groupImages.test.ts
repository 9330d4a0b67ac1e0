import { describe, expect, it } from 'vitest'
import { sampleTask } from '#testing/shared/samples.ts'
import type { EngineContainer } from '../storage/volumes/nodeVolumes.ts'
import { groupImages, type ImageUsageContext } from './groupImages.ts'
import type { EngineImage, NodeContents } from './nodeDiskUsage.ts'

const digest = (letter: string): string => `sha256:${letter.repeat(64)}`
const web1 = `shop/web:1@${digest('1')}`
const web2 = `shop/web:2@${digest('2')}`

const image = (letter: string, tags: string[] = [], digests: string[] = []): EngineImage => ({
  id: digest(letter),
  tags,
  digests,
  sizeBytes: 100,
  ownBytes: 60,
  createdAt: null,
})
const container = (overrides: Partial<EngineContainer> = {}): EngineContainer => ({
  id: 'c1',
  name: 'web.1.x',
  service: 'web',
  running: true,
  ended: false,
  image: web1,
  imageId: digest('a'),
  sizeBytes: 0,
  networks: [],
  volumes: [],
  ports: [],
  ...overrides,
})
const node = (name: string, overrides: Partial<NodeContents>) => ({
  node: { id: name, hostname: name },
  answer: {
    images: [],
    registryImageIds: new Set([digest('a')]),
    imageBytes: 0,
    containers: [],
    buildCache: [],
    networks: [],
    volumes: [],
    tasks: [],
    endedAt: new Map(),
    ...overrides,
  },
})
const context = (overrides: Partial<ImageUsageContext> = {}): ImageUsageContext => ({
  services: [],
  mounted: new Set(),
  uses: [],
  ...overrides,
})
const service = (current: string, previous: string | null = null) => ({
  name: 'web',
  current,
  previous,
})
const pulled = (letter: string, of: string): EngineImage => image(letter, [], [`shop/web@${digest(of)}`])

/** Lists the services and containers that need the image, on a node that has no other images. */
const needs = (
  one: EngineImage,
  usage: Partial<ImageUsageContext>,
  overrides: Partial<NodeContents> = {},
): string[] =>
  groupImages([node('n1', { images: [one], ...overrides })], context(usage)).images.flatMap(({ on }) =>
    on.flatMap((each) => each.needs.map(({ kind, name }) => `${kind} ${name}`)),
  )

describe('image rows', () => {
  it('limit the listed services in a large cluster, starting with services that currently use the image', () => {
    const services = Array.from({ length: 1_000 }, (_, at) => ({
      ...(at < 999 ? service(web2, web1) : service(web1)),
      name: `s${at}`,
    }))
    const nodes = Array.from({ length: 500 }, (_, at) => node(`n${at}`, { images: [pulled('a', '1')] }))
    const last = groupImages(nodes, context({ services })).images[0]?.on.at(-1)
    expect(last?.needs).toHaveLength(10)
    expect(last?.needs[0]).toEqual({ kind: 'present', name: 's999' })
  })

  it('do not treat a digest reference in the containerd store as the tag `latest`', () => {
    const reference = `shop/web@${digest('1')}`
    const { images } = groupImages(
      [node('n1', { images: [image('1', ['shop/web:1', reference], [reference])] })],
      context({ services: [service('shop/web:latest')] }),
    )
    expect(images).toMatchObject([{ name: 'shop/web:1', otherNames: [], on: [{ needs: [] }] }])
  })

  it('merge an image that has different IDs, and use the service’s tag', () => {
    const { images } = groupImages(
      [
        node('n1', {
          images: [pulled('a', '1'), image('e', [`shop/db:1@${digest('4')}`], [`shop/db@${digest('4')}`])],
        }),
        node('n2', { images: [image('1', ['shop/web:latest'], [`shop/web@${digest('1')}`])] }),
        node('n3', { images: [image('c', ['shop/web:latest'], [`shop/web@${digest('3')}`]), image('d')] }),
      ],
      context({ services: [service(web1)] }),
    )
    expect(
      images.map(({ name, otherNames, on }) => [name, otherNames, on.map(({ nodeId }) => nodeId)]),
    ).toEqual([
      ['shop/db:1', [], ['n1']],
      ['shop/web:1', ['shop/web:latest'], ['n1', 'n2']],
      ['shop/web:latest', [], ['n3']],
      ['d'.repeat(12), [], ['n3']],
    ])
  })
})

describe('an image is needed', () => {
  it('on every node by the current and previous version of a service', () => {
    const services = [service(web2, web1)]
    expect(needs(pulled('a', '2'), { services })).toEqual(['present web'])
    expect(needs(pulled('a', '1'), { services })).toEqual(['previous web'])
    expect(needs(pulled('a', '3'), { services })).toEqual([])
  })

  it('as the previous version, even after a later update that did not change the image', () => {
    const uses = [
      { service: 'web', image: web2, seenAt: '2026-01-03T00:00:00.000Z' },
      { service: 'web', image: web1, seenAt: '2026-01-02T00:00:00.000Z' },
      { service: 'web', image: `shop/web:0@${digest('0')}`, seenAt: '2026-01-01T00:00:00.000Z' },
    ]
    for (const previous of [web2, null]) {
      expect(needs(pulled('a', '1'), { services: [service(web2, previous)], uses })).toEqual(['previous web'])
      expect(needs(pulled('a', '0'), { services: [service(web2, previous)], uses })).toEqual([])
    }
  })

  it('by an app that can roll back to it', () => {
    const services = [{ ...service(web2), earlier: [web2, web1] }]
    expect(needs(pulled('a', '1'), { services })).toEqual(['previous web'])
    expect(needs(pulled('a', '2'), { services })).toEqual(['present web'])
  })

  it('by digest if it has one, and otherwise by tag', () => {
    const services = [service(web1)]
    expect(needs(image('a', ['shop/web:1'], [`shop/web@${digest('9')}`]), { services })).toEqual([])
    expect(needs(image('a', ['shop/web:1']), { services })).toEqual(['present web'])
    expect(needs(image('a', ['nginx:latest']), { services: [service('docker.io/library/nginx')] })).toEqual([
      'present web',
    ])
    expect(needs(image('a'), { services: [service(digest('a'))] })).toEqual(['present web'])
  })

  it('by running or created containers, and by starting tasks', () => {
    const one = pulled('a', '1')
    expect(needs(one, {}, { containers: [container()] })).toEqual(['running web'])
    // With the containerd store, a container can report a different image ID than the image itself.
    expect(needs(one, {}, { containers: [container({ imageId: digest('f') })] })).toEqual(['running web'])
    const tool = container({ service: null, name: 'tool', running: false })
    expect(needs(one, {}, { containers: [tool] })).toEqual(['running tool'])
    const preparing = sampleTask({ name: 'web.3', image: web1, phase: 'starting', state: 'preparing' })
    expect(needs(one, {}, { tasks: [preparing] })).toEqual(['starting web'])
  })

  it('only until its container exits, and the exit time counts as its last use', () => {
    const ended = container({ running: false, ended: true })
    const found = groupImages(
      [
        node('n1', {
          images: [pulled('a', '1')],
          containers: [ended, container({ id: 'c2', image: web2, imageId: digest('b') })],
          endedAt: new Map([['c1', '2026-01-05T10:00:00.123456789Z']]),
        }),
      ],
      context({ uses: [{ service: 'web', image: web1, seenAt: '2026-01-04T00:00:00.000Z' }] }),
    )
    expect(found.images[0]?.on[0]).toMatchObject({
      needs: [],
      endedContainers: ['c1'],
      lastUsedAt: '2026-01-05T10:00:00.123Z',
      pulled: true,
    })
    expect(found.spaces[0]?.containers).toMatchObject([{ id: 'c1', service: 'web' }])
  })
})
