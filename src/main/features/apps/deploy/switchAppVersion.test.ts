import { afterEach, expect, it } from 'vitest'
import { toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { nodeOf } from '#testing/services/swarmFixtures.ts'
import { switchAppVersion } from './switchAppVersion.ts'
import { versionLabelKey } from '#shared/apps/localImages.ts'

let fake: FakeEngine | undefined
afterEach(() => fake?.close())

const at = '2026-12-01T10:00:00.000Z'
const [current, previous] = ['b09e3d4a7f15', '74a2f1c03b9e'].map((commit) => ({
  image: `127.0.0.1:47271/shop@sha256:${commit}`,
  commit,
  at,
}))
const spec = {
  Name: 'shop',
  Labels: toAppRecordLabel({
    source: { url: 'https://git.example/shop', ref: '', path: '' },
    type: 'nodejs',
    port: 3000,
    versions: [current, previous].flatMap((version) => version ?? []),
  }),
  TaskTemplate: { ContainerSpec: { Image: current?.image } },
  Mode: { Replicated: { Replicas: 1 } },
}

async function switchBack(hasImage: boolean, Constraints: string[] = []): Promise<unknown> {
  const Spec = { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement: { Constraints } } }
  const server = await fakeEngine(({ path, method }) => {
    if (path.startsWith('/images/')) return hasImage ? { body: {} } : undefined
    return method === 'GET' ? { body: { ID: 's1', Version: { Index: 1 }, Spec } } : { body: {} }
  })
  fake = server
  const node = nodeOf('node1', { labels: { [versionLabelKey('shop', previous?.commit ?? '')]: '1' } })
  const commits = {
    app: 'shop',
    newest: current?.commit.padEnd(40, '0') ?? '',
    recent: [],
    readAt: at,
    problem: null,
  }
  const tools = toolsWith({
    logins: async () => null,
    appStore: { addBuild: () => {}, builds: () => [], forget: () => {}, commits: () => [commits] },
    clusterState: async () => ({
      ...emptyClusterState({ state: 'idle' }),
      nodes: new Map([[node.id, node]]),
    }),
    nodeHost: async () => fakeHost({ engine: server.engine }),
  })
  const action = { kind: 'app.switch', app: 'shop', image: previous?.image ?? '' } as const
  await switchAppVersion(server.engine, action, tools, new AbortController().signal)
  return server.requests.at(-1)?.body
}

it('runs the version on the nodes that have its image, and makes auto-deploy skip the latest commit', async () => {
  expect(await switchBack(true)).toMatchObject({
    Labels: { 'swarmdeck.app': expect.stringContaining(`"skipped":"${current?.commit}`) },
    TaskTemplate: {
      ContainerSpec: { Image: previous?.image },
      Placement: { Constraints: [`node.labels.swarmdeck.app.shop.${previous?.commit}==1`] },
    },
  })
})

it('asks for a rebuild if no node has the image', async () => {
  await expect(switchBack(false)).rejects.toMatchObject({ hint: 'Build this version again.' })
  expect(fake?.requests.every(({ method }) => method === 'GET')).toBe(true)
})

it('asks for a rebuild if the app has moved to a node without the image', async () => {
  await expect(switchBack(true, ['node.hostname==node2'])).rejects.toMatchObject({ code: 'image.unresolved' })
})
