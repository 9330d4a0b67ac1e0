import { afterEach, expect, it } from 'vitest'
import { recordLabel } from '../../../shared/apps/appRecord.ts'
import { toolsWith } from '../../../testing/actions/toolsFixture.ts'
import { fakeHost } from '../../../testing/docker/fakeHost.ts'
import { fakeEngine, type FakeEngine } from '../../../testing/engine/fakeEngine.ts'
import { emptyClusterState } from '../../core/state/clusterState.ts'
import { nodeOf } from '../../../testing/services/sceneFixture.ts'
import { versionLabels } from './appSpec.ts'
import { switchApp } from './switchApp.ts'

let fake: FakeEngine | undefined
afterEach(() => fake?.close())

const at = '2026-12-01T10:00:00.000Z'
const [now, before] = ['b09e3d4a7f15', '74a2f1c03b9e'].map((commit) => ({
  image: `127.0.0.1:47271/shop@sha256:${commit}`,
  commit,
  at,
}))
const spec = {
  Name: 'shop',
  Labels: recordLabel({
    source: { url: 'https://git.example/shop', ref: '', path: '' },
    type: 'nodejs',
    port: 3000,
    versions: [now, before].flatMap((version) => version ?? []),
  }),
  TaskTemplate: { ContainerSpec: { Image: now?.image } },
  Mode: { Replicated: { Replicas: 1 } },
}

async function switchBack(hasImage: boolean): Promise<unknown> {
  const own = await fakeEngine(({ path, method }) => {
    if (path.startsWith('/images/')) return hasImage ? { body: {} } : undefined
    return method === 'GET' ? { body: { ID: 's1', Version: { Index: 1 }, Spec: spec } } : { body: {} }
  })
  fake = own
  const node = nodeOf('node1', { labels: { [versionLabels('shop', before?.commit ?? '')]: '1' } })
  const commits = {
    app: 'shop',
    newest: now?.commit.padEnd(40, '0') ?? '',
    recent: [],
    readAt: at,
    problem: null,
  }
  const tools = toolsWith({
    logins: async () => null,
    appBook: { addBuild: () => {}, builds: () => [], forget: () => {}, commits: () => [commits] },
    picture: async () => ({ ...emptyClusterState({ state: 'idle' }), nodes: new Map([[node.id, node]]) }),
    nodeHost: async () => fakeHost({ engine: own.engine }),
  })
  const wish = { kind: 'app.switch', app: 'shop', image: before?.image ?? '' } as const
  await switchApp(own.engine, wish, tools, new AbortController().signal)
  return own.requests.at(-1)?.body
}

it('runs the version on the nodes that have its image, and makes auto-deploy skip the latest commit', async () => {
  expect(await switchBack(true)).toMatchObject({
    Labels: { 'swarmdeck.app': expect.stringContaining(`"skipped":"${now?.commit}`) },
    TaskTemplate: {
      ContainerSpec: { Image: before?.image },
      Placement: { Constraints: [`node.labels.swarmdeck.app.shop.${before?.commit}==1`] },
    },
  })
})

it('asks for a rebuild if no node has the image', async () => {
  await expect(switchBack(false)).rejects.toMatchObject({ hint: 'Build this version again.' })
  expect(fake?.requests.every(({ method }) => method === 'GET')).toBe(true)
})
