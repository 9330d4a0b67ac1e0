// Tests running commands in containers through the REST API, on the demo swarm. It covers the results and
// the permissions to run and view commands.
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { contract, type Client } from '#shared/contract/index.ts'
import { commandResults, operation, type Operation } from '#shared/state/operation.ts'
import { personDraft, type PersonDraft } from '#shared/model/person.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { testApp, type TestApp } from '#testing/appFixture.ts'
import type { WebHost } from '../webServer.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'

type Exec = Extract<ActionInput, { kind: 'service.exec' }>

const SECRET = 'hunter2'
const WAIT = { timeout: 20_000, interval: 20 }

let app: TestApp
let host: WebHost
let admin: Client
let connectionId = ''
beforeAll(async () => {
  app = await testApp()
  host = await startTestHost(app.handlers, { people: app.people })
  admin = localClient(contract, app.handlers, app.context.caller)
  ;({ id: connectionId } = await admin.connections.openDemo(undefined))
}, 30_000)
afterAll(async () => {
  await host.close()
  await app.close()
})

const exec = (command: Exec['command'], overrides: Partial<Exec> = {}): Exec => ({
  kind: 'service.exec',
  service: 'shop_web',
  command,
  ...overrides,
})
const post = (body: unknown) => sendRequest(host, 'POST', '/api/actions?wait=60', body)
const waitForOperation = (
  operationId: string,
  isReady: (current: Operation) => boolean,
): Promise<Operation> =>
  vi.waitUntil(async () => {
    const current = await admin.actions.get({ operationId })
    return isReady(current) && current
  }, WAIT)

async function first<T>(stream: AsyncIterable<T>): Promise<T> {
  for await (const item of stream) return item
  throw new Error('The stream is empty.')
}

async function clientFor(draft: Partial<PersonDraft>): Promise<Client> {
  const { token } = await admin.people.add(personDraft.parse({ name: crypto.randomUUID(), ...draft }))
  const session = app.people.authenticate(token, 'a test', () => {})
  if (session === null) throw new Error('The token was rejected.')
  return localClient(contract, app.handlers, { via: 'browser', ...session.caller })
}

describe('results', { timeout: 30_000 }, () => {
  it('returns the output of one task, run as the given user in the given directory', async () => {
    const { status, json } = await post(exec('whoami; pwd', { user: 'app', workdir: '/etc' }))
    expect(status).toBe(200)
    expect(commandResults(operation.parse(json?.['data']))).toMatchObject([
      { task: 'shop_web.1', exitCode: 0, output: 'app\n/etc\n', truncated: false },
    ])
  })

  it('fails with the exit code, after running in all tasks', async () => {
    const { status, json } = await post(exec('echo oops; exit 3', { tasks: 'all' }))
    expect([status, json]).toMatchObject([502, { code: 'command.failed', details: { exitCode: 3 } }])
    const results = commandResults(operation.parse(json?.['data']))
    expect(results.length).toBeGreaterThan(1)
    for (const result of results) expect(result).toMatchObject({ exitCode: 3, output: 'oops\n' })
  })

  it('needs an argument list in an image without a shell', async () => {
    const service = 'shop_checkout'
    expect((await post(exec('date', { service }))).json).toMatchObject({ code: 'terminal.noShell' })
    expect((await post(exec(['date'], { service }))).status).toBe(200)
  })

  it('reports a timed-out command that it could not stop', async () => {
    // The command cannot be stopped, because neither the image nor the demo nodes have a shell.
    const { json } = await post(exec(['sleep', '600'], { service: 'shop_checkout', timeoutSeconds: 1 }))
    expect(json).toMatchObject({ code: 'command.failed', details: { timedOut: true, stopped: false } })
  })

  it('stops a canceled command and skips the remaining tasks', async () => {
    const action = exec('echo started; sleep 600', { tasks: 'all' })
    const { id } = await admin.actions.run({ connectionId, action })
    await waitForOperation(id, (current) => commandResults(current)[0]?.output === 'started\n')
    await admin.actions.detach({ operationId: id })
    const finished = await waitForOperation(id, ({ state }) => state !== 'running')
    expect(finished.state).toBe('stopped')
    expect(commandResults(finished)).toHaveLength(1)
  })

  it('previews the docker command without running it', async () => {
    const { json } = await post({ ...exec('ls -l', { user: 'app' }), dryRun: true })
    expect(json?.['data']).toMatchObject({
      commands: [
        expect.stringMatching(/^# on /),
        expect.stringMatching(/^docker exec --user app \w{12} sh -c 'ls -l'$/),
      ],
    })
  })

  it('refuses a service without a running task', async () => {
    const draft = { name: 'idle', image: 'nginx:1.27', mode: { kind: 'replicated', replicas: 0 } }
    await sendRequest(host, 'POST', '/api/actions', { kind: 'service.create', draft })
    expect((await post(exec('date', { service: 'idle' }))).json).toMatchObject({ code: 'engine.conflict' })
  })

  it.each([
    [exec(' '), 'command'],
    [exec([]), 'command'],
    [exec('…'), 'command'],
    [exec('date', { workdir: 'app' }), 'workdir'],
    [exec('date', { timeoutSeconds: 0 }), 'timeoutSeconds'],
  ])('rejects %j', async (action, field) => {
    expect((await post(action)).json).toMatchObject({ code: 'input.invalid', field })
  })
})

describe('access', { timeout: 30_000 }, () => {
  const addRule = async (client: Client, action: Exec, on = connectionId) => {
    const when = await client.automation.readSchedule({ schedule: 'yearly', timeZone: 'UTC' })
    const draft = { connectionId: on, name: 'Clean up', on: true, actions: [action] }
    return client.automation.add({ ...draft, when: { kind: 'schedule', ...when } })
  }

  it.each([
    [{ role: 'viewer' }, 'access.denied'],
    [{ role: 'operator', stacks: ['other'] }, 'engine.notFound'],
    [{ role: 'operator', stacks: ['shop'] }, 'allowed'],
  ] satisfies [Partial<PersonDraft>, string][])(
    'follows the same rules as a terminal for %j',
    async (draft, expected) => {
      const client = await clientFor({ ...draft, ...('stacks' in draft && { clusters: [connectionId] }) })
      const tasks = await admin.services.tasks({ connectionId, service: 'shop_web' })
      const target = { kind: 'task', id: tasks.find(({ phase }) => phase === 'running')?.id ?? '' } as const
      const outcomes = await Promise.allSettled([
        client.terminals.open({ connectionId, target, size: { cols: 80, rows: 24 } }),
        client.actions.run({ connectionId, action: exec('date') }),
        addRule(client, exec('date')),
      ])
      expect(outcomes).toMatchObject(
        outcomes.map(() =>
          expected === 'allowed' ? { status: 'fulfilled' } : { reason: { code: expected } },
        ),
      )
    },
  )

  it('is refused on a read-only connection', async () => {
    const endpoint = { kind: 'local', socket: `${app.home}/none.sock` } as const
    const { id } = await admin.connections.add({ name: 'read-only', readOnly: true, endpoint })
    const readOnlyError = { code: 'connection.readOnly' }
    await expect(admin.actions.run({ connectionId: id, action: exec(SECRET) })).rejects.toMatchObject(
      readOnlyError,
    )
    await expect(addRule(admin, exec(SECRET), id)).rejects.toMatchObject(readOnlyError)
    await admin.connections.remove({ id })
  })

  it('shows the command line and the output only to operators', async () => {
    const { id } = await addRule(admin, exec(`echo ${SECRET}; exit 1`))
    await admin.automation.run({ id })
    const rulesFor = (client: Client) => first(client.automation.watch({ connectionId }))
    const run = await vi.waitUntil(async () => {
      const { runs } = await rulesFor(admin)
      return runs.find(({ ruleId, outcome }) => ruleId === id && outcome === 'failed')
    }, WAIT)

    const operator = await clientFor({ role: 'operator' })
    expect((await rulesFor(operator)).runs.find((each) => each.id === run.id)).toMatchObject({
      results: [{ output: `${SECRET}\n` }],
    })
    const { operations } = await first(operator.actions.watch(undefined))
    const withSecret = operations.filter((each) => JSON.stringify(each).includes(SECRET))
    expect(withSecret).toHaveLength(1)

    const viewer = await clientFor({ role: 'viewer' })
    const { token } = await admin.people.add(personDraft.parse({ name: 'script', role: 'viewer' }))
    const get = async (path: string) => {
      const { status, text } = await sendRequest(host, 'GET', path, undefined, {
        authorization: `Bearer ${token}`,
      })
      expect(status).toBe(200)
      return text
    }
    const visible = [
      await rulesFor(viewer),
      await first(viewer.actions.watch(undefined)),
      await viewer.actions.get({ operationId: withSecret[0]?.id ?? '' }),
      await get('/api/automation'),
      await get(`/api/automation/${id}/runs`),
      await admin.actions.audit({}),
      // These fields must not contain the secret, because alerts and webhooks include them.
      [run.detail, run.log],
      app.logged,
    ]
    expect(JSON.stringify(visible)).not.toContain(SECRET)
  })
})
