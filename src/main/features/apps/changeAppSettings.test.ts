import { afterEach, expect, it } from 'vitest'
import { readAppRecord, toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { rawSpec } from '#core/state/read/rawService.ts'
import { labelsOf } from './appSpec.ts'
import { changeAppSettings, previewChange } from './changeAppSettings.ts'

let fake: FakeEngine | undefined
afterEach(() => fake?.close())

it('changing a variable that the last build used requires a rebuild', async () => {
  const Labels = toAppRecordLabel({
    source: { url: 'https://git.example/shop', ref: '', path: '' },
    type: 'dockerfile',
    port: 3000,
    versions: [],
    buildVariables: ['API_URL', 'VERSION'],
  })
  const Env = ['PORT=3000', 'API_URL=https://old.example', 'GREETING=hello']
  const spec = { Name: 'shop', Labels, TaskTemplate: { ContainerSpec: { Env } }, Mode: { Replicated: {} } }
  fake = await fakeEngine(({ method }) =>
    method === 'GET' ? { body: { ID: 's1', Version: { Index: 1 }, Spec: spec } } : { body: {} },
  )
  const tools = toolsWith({
    clusterState: async () => emptyClusterState({ state: 'idle' }),
    nodeMetrics: () => [],
  })
  const { signal } = new AbortController()
  const env = { API_URL: 'https://new.example', GREETING: 'good day' }
  const action = { kind: 'app.settings', app: 'shop', env } as const
  const { consequences } = await previewChange(fake.engine, action, tools, signal)
  expect(consequences.map(({ text }) => text)).toContain('Changing API_URL requires a new build.')
  await changeAppSettings(fake.engine, action, tools, signal)
  const changed = readAppRecord(labelsOf(rawSpec.parse(fake.requests.at(-1)?.body)))
  expect(changed?.unbuilt).toEqual(['API_URL'])
})
