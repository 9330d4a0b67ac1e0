import { expect, it } from 'vitest'
import { toolsWith } from '../../../../testing/actions/actionDepsFixture.ts'
import { fakeEngine } from '../../../../testing/engine/fakeEngine.ts'
import { fakeHost } from '../../../../testing/docker/fakeHost.ts'
import { sampleNode, sampleState } from '../../../../testing/state/samples.ts'
import { restoreProject } from './restoreProject.ts'

it('runs nothing on the node for a preview, which a viewer can request', async ({
  onTestFinished,
  signal,
}) => {
  const fake = await fakeEngine(() => ({ body: { ID: 'ABCD' } }))
  onTestFinished(() => fake.close())
  const stdout = 'command=docker compose\nversion=2.40\nid=ABCD\nDB_PASSWORD: Marker-77\n'
  const host = fakeHost({ engine: fake.engine, run: () => ({ stdout }) })
  const node = sampleNode({ hostname: 'alpha' })
  const tools = toolsWith({
    clusterState: async () => sampleState({ nodes: [node] }),
    nodeHost: async () => host,
  })
  const context = { engine: fake.engine, tools, signal }
  const guess = (text: string) => ({
    kind: 'compose.restore' as const,
    project: 'shop',
    stack: 'shop',
    node: node.id,
    folder: '/opt/shop',
    files: ['/opt/shop/compose.yaml'],
    envFiles: [],
    services: [],
    variables: [],
    paths: [text],
  })

  for (const text of ['Marker-7', 'Marker-6'])
    expect((await restoreProject.preview(guess(text), context)).intro).toContain('with the data on alpha')
  expect(host.ran).toEqual([])
  await expect(restoreProject.run(guess('/opt/other'), context)).rejects.toThrow('mount other folders')
})
