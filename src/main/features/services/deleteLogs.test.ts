// @module-tag linux
import { expect, it, onTestFinished } from 'vitest'
import { action, getAffectedResources } from '#shared/actions/index.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { runAction } from '#testing/actions/runAction.ts'
import { createSandboxHost } from '#testing/docker/sandboxHost.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'

const edit = action.parse({
  kind: 'service.edit',
  service: 'web',
  changes: [{ field: 'logging', to: { driver: 'local' } }],
  deleteLogsOn: 'n1',
})
const files = ['a/a-json.log', 'a/config.v2.json', 'b/b-json.log'].map(
  (each) => `/var/lib/docker/containers/${each}`,
)

it('empties only the service’s logs, and only if the change passes the preflight', async () => {
  const Spec = { Name: 'web', Mode: { Global: {} }, TaskTemplate: { ContainerSpec: { Image: 'web:1' } } }
  const fake = await fakeEngine(({ path, url }) => {
    if (path !== '/containers/json') return { body: { ID: 's1', Version: { Index: 1 }, Spec } }
    return { body: url.includes('service.id=s1') ? [{ Id: 'a' }] : [{ Id: 'a' }, { Id: 'b' }] }
  })
  onTestFinished(() => fake.close())
  const { engine } = fake
  const host = createSandboxHost({})
  host.write(Object.fromEntries(files.map((path) => [path, 'text'])))
  const run = (tools: Partial<ActionTools>) =>
    runAction(edit, {
      engine,
      tools: toolsWith({ nodeHost: async () => ({ ...host, engine: async () => engine }), ...tools }),
      signal: new AbortController().signal,
    })

  await expect(run({ preflight: () => Promise.reject(new Error('refused')) })).rejects.toThrow('refused')
  expect(files.map(host.read)).toEqual(['text', 'text', 'text'])
  await run({})
  expect(files.map(host.read)).toEqual(['', 'text', 'text'])
})

it('is not available to stack-scoped tokens', () => {
  expect(getAffectedResources([edit])).toBeNull()
})
