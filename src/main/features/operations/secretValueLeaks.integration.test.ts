// Tests every way to set a secret's value. The value must not appear in any response, operation, audit entry,
// log line or file. One fake engine accepts the value, and another echoes it in an error message.
import { afterEach, beforeEach, expect, it } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { fakeEncrypt } from '#testing/appFixture.ts'
import { respondWith, context, createLeakTestApp, type LeakTestApp } from '#testing/operations/leakTestApp.ts'

const value = 'correct-horse "battery"\nstaple'
const repeated = [value, Buffer.from(value).toString('base64'), Buffer.from(value).toString('hex')]
const forms = [...repeated, 'correct-horse', 'staple']
const password = 'registry-p4ssw0rd'
const respond = respondWith({
  '/secrets': [{ ID: 's1', Spec: { Name: 'db', Labels: {} } }],
  '/configs': [{ ID: 'c1', Spec: { Name: 'site', Labels: {}, Data: '' } }],
})
let watched: LeakTestApp
let connectionId = ''

beforeEach(async () => {
  watched = await createLeakTestApp(respond)
  ;({ connectionId } = watched)
})
afterEach(() => watched.close())

function acceptWrites(): void {
  watched.fake.intercept = (request) =>
    request.method === 'POST' ? { status: 201, body: { ID: 'new' } } : respond(request)
}

function echoWrites(): void {
  watched.fake.intercept = (request) =>
    request.method === 'POST'
      ? {
          status: 500,
          body: {
            message: `cannot do ${JSON.stringify(request.body)}, that is ${[...repeated, 'staple'].join(' or ')}`,
          },
        }
      : respond(request)
}

function expectNone(text: string, secrets: readonly string[]): void {
  for (const secret of secrets) {
    expect(text).not.toContain(secret)
    expect(text).not.toContain(JSON.stringify(secret).slice(1, -1))
  }
}

const text = { from: 'text', text: value } as const
const base64 = { from: 'base64', text: Buffer.from(value).toString('base64') } as const
const allActions: readonly ActionInput[] = [
  { kind: 'secret.create', name: 'fresh', data: text },
  { kind: 'secret.create', name: 'other', data: base64 },
  { kind: 'secret.rotate', secret: 'db', data: text },
  { kind: 'secret.rotate', secret: 'db', data: base64, keep: 0 },
  { kind: 'config.create', name: 'page', data: text },
  { kind: 'config.rotate', config: 'site', data: base64 },
]

it('no action leaks or stores a value, whether it is accepted or rejected', async () => {
  for (const input of allActions) {
    acceptWrites()
    await watched.previewAndRun(input)
    echoWrites()
    await watched.previewAndRun(input)
  }
  const audit = await watched.app.handlers.actions.audit({ connectionId, limit: 500 }, context)
  expect(new Set(audit.map(({ what }) => what))).toEqual(
    new Set(['connection.add', ...allActions.map(({ kind }) => kind)]),
  )
  expect(audit.filter(({ outcome }) => outcome === 'refused')).toHaveLength(allActions.length)
  expectNone(JSON.stringify(watched.seen), forms)
  expectNone(JSON.stringify(audit), forms)
  expectNone(watched.logged.join('\n'), forms)
  expectNone(watched.readDataFolder(), forms)
  // Confirm that the value was really sent to Docker. Otherwise the checks above would prove nothing.
  expect(JSON.stringify(watched.fake.postsTo('/secrets/create'))).toContain(base64.text)
})

it('a generated value is sent only to Docker', async () => {
  await watched.previewAndRun({
    kind: 'secret.create',
    name: 'made',
    data: { from: 'generated', length: 40 },
  })
  const body = JSON.stringify(watched.fake.postsTo('/secrets/create').at(-1)?.body)
  const generated = Buffer.from(/"Data":"([^"]+)"/.exec(body)?.[1] ?? '', 'base64').toString()
  expect(generated).toMatch(/^[A-Za-z0-9]{40}$/)
  for (const output of [JSON.stringify(watched.seen), watched.logged.join('\n'), watched.readDataFolder()])
    expect(output).not.toContain(generated)
})

it('a registry password is stored only encrypted, and does not leak after a failed login', async () => {
  const login = { connectionId, server: 'registry.example.com', username: 'ana', password }
  watched.fake.intercept = (request) =>
    request.path === '/auth'
      ? { status: 500, body: { message: `unauthorized: ${JSON.stringify(request.body)}` } }
      : respond(request)
  await watched.attempt(() => watched.app.handlers.registries.logIn(login, context))
  expect(await watched.app.handlers.registries.list(undefined, context)).toEqual([])
  watched.fake.intercept = (request) =>
    request.path === '/auth' ? { body: { Status: 'Login Succeeded' } } : respond(request)
  await watched.attempt(() => watched.app.handlers.registries.logIn(login, context))
  expect(await watched.app.handlers.registries.list(undefined, context)).toMatchObject([
    { server: 'registry.example.com', username: 'ana', source: 'saved', kept: 'saved', shadowed: false },
  ])
  await watched.attempt(() => watched.app.handlers.registries.test(login, context))
  watched.seen.push(await watched.app.handlers.actions.audit({ limit: 500 }, context))
  expect(watched.readDataFolder()).toContain(fakeEncrypt(JSON.stringify({ password })).toString('latin1'))
  for (const output of [JSON.stringify(watched.seen), watched.logged.join('\n'), watched.readDataFolder()])
    expectNone(output, [password])
  expect(JSON.stringify(watched.fake.postsTo('/auth').at(-1)?.body)).toContain(password)
  await watched.app.handlers.registries.logOut({ server: 'registry.example.com' }, context)
  expect(await watched.app.handlers.registries.list(undefined, context)).toEqual([])
})
