// Integration tests for previews and the webhook, using the demo swarm and a real HTTP server.
import { createHmac } from 'node:crypto'
import { request } from 'node:http'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { contract, type Client } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import type { WebHost } from '../../../server/webServer.ts'
import { startTestHost } from '#testing/server/webHostFixture.ts'
import { testApp, type TestApp } from '#testing/appFixture.ts'

let app: TestApp
let host: WebHost
let client: Client
let connectionId = ''

beforeAll(async () => {
  app = await testApp()
  host = await startTestHost(app.handlers, { receiveWebhook: app.receiveWebhook })
  client = localClient(contract, app.handlers, app.context.caller)
  ;({ id: connectionId } = await client.connections.openDemo(undefined))
})
afterAll(async () => {
  await host.close()
  await app.close()
})

const run = (action: ActionInput) => client.actions.run({ connectionId, action })
const previewTexts = async (action: ActionInput): Promise<string[]> =>
  (await client.actions.preview({ connectionId, action })).consequences.map(
    ({ tone, text }) => `${tone} ${text}`,
  )

describe('a preview', () => {
  const branchPreview = { kind: 'app.preview', app: 'shop_web', branch: 'feature/search' } as const
  beforeAll(async () => {
    const env = {
      THEME: 'dark',
      DATABASE_URL: 'postgres://db/shop',
      URL: 'https://shop.example.test',
      DBPASS: 'x',
      TZ: 'UTC',
    }
    await run({ kind: 'app.settings', app: 'shop_web', env, secrets: [], networks: [], before: 'migrate' })
  })

  it('inherits no variables or command unless configured to', async () => {
    const before = await previewTexts(branchPreview)
    expect(before).toEqual(
      expect.arrayContaining([
        'ok A preview will not share any variables, secrets or networks with shop_web.',
        'idle A preview will not inherit the variables THEME, DATABASE_URL, URL, DBPASS and TZ; the command “migrate”.',
      ]),
    )
    expect(before.join()).not.toContain('will run before')
    const settings = {
      env: { URL: 'https://{domain}' },
      shared: ['THEME', 'TZ'],
      withheld: ['THEME'],
      sharedData: ['DATABASE_URL'],
      before: 'migrate',
    }
    await run({ kind: 'app.previews', app: 'shop_web', ...settings })
    expect(await previewTexts(branchPreview)).toEqual(
      expect.arrayContaining([
        'warn A preview will share the variable DATABASE_URL.',
        'ok A preview will have its own value for URL.',
        'ok A preview will share the variable TZ.',
        'idle A preview will not inherit the variables THEME and DBPASS.',
        'warn “migrate” will run before each version is deployed.',
      ]),
    )
  })

  it('of a fork shares nothing and is only built manually, at the reviewed commit', async () => {
    const forkPreview = { kind: 'app.preview', app: 'shop_web', pullRequest: 218 } as const
    expect(await previewTexts(forkPreview)).toContain(
      'ok A preview will not share any variables, secrets or networks with shop_web.',
    )
    await expect(run({ ...forkPreview, automatic: true })).rejects.toThrow('only be built manually')
    await expect(run({ ...forkPreview, commit: '0000000' })).rejects.toThrow('has a newer commit')
  })

  it('of an unknown branch is rejected with a field error', async () => {
    await expect(run({ ...branchPreview, branch: 'refs/pull/218/head' })).rejects.toMatchObject({
      field: 'branch',
    })
  })
})

describe('the webhook', () => {
  const body = JSON.stringify({ repository: { full_name: 'Team/Other' } })
  let secret = ''
  const hex = (text: string): string => createHmac('sha256', secret).update(text).digest('hex')
  const gitHub = (text = body) => ({ 'x-github-event': 'push', 'x-hub-signature-256': `sha256=${hex(text)}` })
  /** Uses a public Host header, as a reverse proxy would. */
  const send = (headers: Record<string, string>, text = body, path = `/hooks/${connectionId}`) =>
    new Promise<number | undefined>((done, fail) => {
      const options = { method: 'POST', headers: { host: 'deploy.example.com', ...headers } }
      request(new URL(path, host.address), options, (response) => done(response.resume().statusCode))
        .on('error', fail)
        .end(text)
    })
  const last = async () => (await client.webhooks.get({ connectionId })).last

  it('rejects all requests while disabled', async () => {
    expect(await send(gitHub())).toBe(401)
    expect(await last()).toBeNull()
  })

  it('accepts GitHub, GitLab and Gitea signatures', async () => {
    ;({ secret } = await client.webhooks.renew({ connectionId }))
    const form = new URLSearchParams({ payload: body }).toString()
    const gitLabBody = JSON.stringify({ project: { path_with_namespace: 'Team/Other' } })
    const signed = createHmac('sha256', Buffer.from(secret.replace('whsec_', ''), 'base64'))
      .update(`id.1.${gitLabBody}`)
      .digest('base64')
    const gitLab = { 'x-gitlab-event': 'Push Hook' }
    for (const [server, headers, text] of [
      ['GitHub', gitHub(), body],
      ['GitLab', { ...gitLab, 'x-gitlab-token': secret }, gitLabBody],
      ['GitHub', gitHub(form), form],
      [
        'GitLab',
        {
          ...gitLab,
          'webhook-id': 'id',
          'webhook-timestamp': '1',
          'webhook-signature': `v1,old v1,${signed}`,
        },
        gitLabBody,
      ],
      ['Gitea', { 'x-gitea-event': 'push', 'x-gitea-signature': hex(body) }, body],
      // For form-encoded webhooks, Gitea signs only the JSON payload.
      ['Gitea', { 'x-gitea-event': 'push', 'x-gitea-signature': hex(body) }, form],
    ] as const) {
      expect(await send(headers, text)).toBe(202)
      expect(await last()).toMatchObject({
        server,
        state: 'ignored',
        result: 'No app or stack deploys automatically from Team/Other.',
      })
    }
  })

  it('rejects a modified body, a missing signature, a browser request and an oversized body', async () => {
    expect(await send(gitHub(), `${body} `)).toBe(401)
    expect(await last()).toMatchObject({
      state: 'refused',
      result: expect.stringContaining('Wrong signature'),
    })
    expect(await send({ 'x-github-event': 'push' })).toBe(401)
    expect(await send({ ...gitHub(), origin: 'https://deploy.example.com' })).toBe(403)
    const large = ' '.repeat(5 * 1024 * 1024 + 1)
    expect(await send(gitHub(large), large)).toBe(413)
  })

  it('exposes no other paths on its public hostname', async () => {
    for (const path of ['/', '/api/apps', '/hooks/../api/apps'])
      expect(await send(gitHub(), body, path)).toBe(403)
  })

  it('rejects the old secret after renewal', async () => {
    const renewed = await client.webhooks.renew({ connectionId })
    expect(await send(gitHub())).toBe(401)
    ;({ secret } = renewed)
    expect(await send(gitHub())).toBe(202)
  })
})

it('names a certificate retry, and offers no undo for it', async () => {
  const operation = await run({ kind: 'app.settings', app: 'shop_web', asksCertificates: true })
  expect(operation).toMatchObject({ title: 'Requesting a certificate for shop_web', undo: null })
})
