// Tests the generic `settings` list of a new service, which holds the options that have no dedicated field.
import { expect, it } from 'vitest'
import { action, commandLine } from '#shared/actions/index.ts'
import { runAction } from '#testing/actions/runAction.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'

it('creates a service with secrets, logging and a user, matching the displayed Docker command', async () => {
  const fake = await fakeEngine(({ method, path }) => {
    if (path === '/secrets') return { body: [{ ID: 's1', Spec: { Name: 'key' } }] }
    if (path === '/services') return { body: [] }
    return method === 'POST' ? { status: 201, body: { ID: 'id-web' } } : undefined
  })
  const request = action.parse({
    kind: 'service.create',
    draft: {
      name: 'web',
      image: 'web:1',
      mode: { kind: 'global' },
      settings: [
        { field: 'user', to: 'www' },
        { field: 'secrets', to: [{ name: 'key', target: 'key.pem' }] },
        { field: 'logging', to: { driver: 'local', options: { 'max-size': '1m' } } },
      ],
    },
  })
  expect(commandLine(request)).toEqual([
    'docker service create --name web --mode global --user www --secret source=key,target=key.pem ' +
      '--log-driver local --log-opt max-size=1m web:1',
  ])
  const tools = toolsWith({ logins: async () => null })
  await runAction(request, { engine: fake.engine, tools, signal: new AbortController().signal })
  await fake.close()
  expect(fake.requests.find(({ path }) => path === '/services/create')?.body).toMatchObject({
    TaskTemplate: {
      ContainerSpec: {
        Image: 'web:1',
        User: 'www',
        Secrets: [
          { File: { Name: 'key.pem', UID: '0', GID: '0', Mode: 0o444 }, SecretID: 's1', SecretName: 'key' },
        ],
      },
      LogDriver: { Name: 'local', Options: { 'max-size': '1m' } },
    },
  })
})
