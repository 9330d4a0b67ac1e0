// Tests image cleanup through the whole app against the demo swarm.
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { ImageInventory } from '#shared/model/containers/image.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'

let demo: LabApp
beforeAll(async () => {
  demo = await connectTestApp(
    () => ({ kind: 'demo', nodes: 5, services: 12 }),
    () => [],
  )
})
afterAll(() => demo.close())

async function read(): Promise<ImageInventory> {
  let last: ImageInventory | null = null
  const { connectionId, context } = demo
  for await (const each of demo.app.handlers.images.read({ connectionId, sizes: true }, context)) last = each
  if (last === null) throw new Error('nothing was read')
  return last
}
const namesIn = ({ images }: ImageInventory): string[] => images.map(({ name }) => name)

test('a REST dry run lists images by how long they were unused, and changes nothing', async () => {
  const host = await startTestHost(demo.app.handlers)
  const names = async (unused?: unknown, unknown = false, allBuildCache = false): Promise<string> => {
    const chosen = unused === undefined ? {} : { unused, unknown, allBuildCache }
    const body = { nodes: ['demo-node5'], dryRun: true, ...chosen }
    const { json } = await sendRequest(host, 'POST', '/api/swarm/images/prune', body)
    return JSON.stringify(json?.['data'], ['node', 'removes', 'name', 'kind'])
  }
  try {
    const before = namesIn(await read())
    expect(await names()).toMatch(/"demo-node5".*"removes":\[\{"name":"[0-9a-f]{12}","kind":"image"/)
    expect(await names()).not.toContain('shop/web')
    expect(await names(true)).toContain('shop/web:4.10.0')
    expect(await names('90d')).not.toContain('shop/web')
    expect(await names(true)).not.toContain('keycloak')
    expect(await names(true, true)).toContain('keycloak')
    expect(await names('0s')).not.toContain('buildCache')
    expect(await names('0s', false, true)).toContain('buildCache')
    const wrong = await sendRequest(host, 'POST', '/api/swarm/images/prune', { unused: 'soon' })
    expect(wrong).toMatchObject({ status: 400, json: { code: 'input.invalid', field: 'unused' } })
    const all = await sendRequest(host, 'GET', '/api/swarm/images')
    expect(all.json).toMatchObject({ count: before.length, unreached: [] })
    expect(namesIn(await read())).toEqual(before)
  } finally {
    await host.close()
  }
})

test('pruning keeps current and rollback images, and needs typed confirmation for volumes', async () => {
  const before = await read()
  expect(before.nodes.map(({ state }) => state)).toEqual(['read', 'read', 'read', 'read', 'read'])
  const nodes = before.nodes.map(({ hostname }) => hostname)
  const preview = await demo.preview({ kind: 'image.prune', nodes })
  expect(preview.commands.join('\n')).toContain('registry.example.com/shop/web:4.10.0')

  const operation = await demo.runToEnd({ kind: 'image.prune', nodes })
  expect(operation).toMatchObject({ state: 'converged', progress: { done: 5, total: 5 } })
  const after = await read()
  const removed = namesIn(before).filter((name) => !namesIn(after).includes(name))
  expect(removed).toContain('registry.example.com/shop/web:4.10.0')
  expect(removed).not.toContain('registry.example.com/shop/web:4.11.3')
  const needed = before.images.filter(({ on }) => on.some(({ needs }) => needs.length > 0))
  expect(needed.length).toBeGreaterThan(12)
  expect(namesIn(after)).toEqual(expect.arrayContaining(needed.map(({ name }) => name)))
  expect(await demo.preview({ kind: 'image.prune', nodes })).toMatchObject({ confirm: 'Free 0 B' })

  const volumes = { kind: 'image.prune', nodes, volumes: true } as const
  expect(await demo.preview(volumes)).toMatchObject({ typedName: 'volumes' })
  await expect(demo.run(volumes)).rejects.toMatchObject({ code: 'input.invalid' })
  expect(await demo.runToEnd({ ...volumes, typedName: 'volumes' })).toMatchObject({ state: 'converged' })
  expect((await read()).spaces.flatMap((each) => each.volumes)).toEqual([])
})

test('pulls an image on selected nodes, and removes selected images unless they are needed', async () => {
  const image = 'registry.example.com/shop/web:5.0.0'
  const nodesWithImage = async (): Promise<string[]> =>
    (await read()).images.find(({ name }) => name === image)?.on.map(({ hostname }) => hostname) ?? []
  const nodes = ['demo-node1', 'demo-node4']
  expect(await demo.runToEnd({ kind: 'image.pull', image, nodes })).toMatchObject({ state: 'converged' })
  expect(await nodesWithImage()).toEqual(nodes)
  const missing = await demo.runToEnd({
    kind: 'image.pull',
    image: 'shop/web:missing',
    nodes: ['demo-node4'],
  })
  expect(missing.error?.message).toContain('demo-node4')

  const { images } = await read()
  const chosen = [image, 'registry.example.com/shop/web:4.12.0'].map((name) => ({
    id: images.find((each) => each.name === name)?.id ?? '',
    name,
  }))
  const preview = await demo.preview({ kind: 'image.remove', images: chosen })
  expect(preview.consequences.map(({ text }) => text).join()).toMatch(
    /will be freed on demo-node1 and demo-node4\..*shop\/web:4\.12\.0 will not be removed from demo-node1/,
  )
  expect(await demo.runToEnd({ kind: 'image.remove', images: chosen })).toMatchObject({ state: 'converged' })
  expect(await nodesWithImage()).toEqual([])
  expect((await read()).images.map(({ name }) => name)).toContain('registry.example.com/shop/web:4.12.0')
})
