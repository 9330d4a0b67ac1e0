// Tests the lifecycle of previews on the lab swarm, driven by webhooks. If GITEA_PATH is set, the test uses
// a real Gitea server. Gitea then hosts the repository, pull requests and forks. It also sends the webhooks.
import { createHmac } from 'node:crypto'
import { basename } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import type { WebHost } from '../../../src/main/server/webServer.ts'
import { startTestHost } from '#testing/server/webHostFixture.ts'
import { keychain } from '#testing/appFixture.ts'
import { hasLab, tryOn } from '#testing/lab/labMachines.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { labRepository } from '#testing/lab/labRepository.ts'
import { startGitea, type Gitea } from '#testing/apps/giteaFixture.ts'

const giteaPath = process.env['GITEA_PATH'] ?? ''
const nodes = [1, 2, 3]

describe.skipIf(!hasLab)('previews, on the lab', { timeout: 600_000 }, () => {
  let lab: LabApp
  let host: WebHost
  let hook = { url: '', secret: '' }
  beforeAll(async () => {
    lab = await labApp(nodes, true, { secrets: keychain })
    host = await startTestHost(lab.app.handlers, { receiveWebhook: lab.app.receiveWebhook })
    for (const name of services()) tryOn(1, 'docker', 'service', 'rm', name)
    const { secret } = await lab.app.handlers.webhooks.renew(cluster(), lab.context)
    hook = { secret, url: new URL((await webhook()).path, host.address).href }
  })
  afterAll(async () => {
    await host?.close()
    await lab?.close()
  })

  const cluster = () => ({ connectionId: lab.connectionId })
  const webhook = () => lab.app.handlers.webhooks.get(cluster(), lab.context)
  const lines = (text: string): string[] => text.split('\n').filter((line) => line !== '')
  const services = (): string[] => lines(dockerOn(1, 'service', 'ls', '--format', '{{.Name}}')).sort()
  const onNodes = (...args: string[]): string => nodes.map((node) => dockerOn(node, ...args)).join('\n')
  /** Runs a command in each task of a service and returns the outputs. */
  const inTasks = (service: string, command: string): string[] =>
    nodes.flatMap((node) =>
      lines(dockerOn(node, 'ps', '-q', '--filter', `label=com.docker.swarm.service.name=${service}`)).map(
        (id) => dockerOn(node, 'exec', id, 'sh', '-c', command),
      ),
    )
  const waitFor = (check: () => unknown) => vi.waitFor(check, { timeout: 240_000, interval: 2000 })
  const expectSuccess = async (action: ActionInput): Promise<void> => {
    const done = await lab.runToEnd(action, 300_000)
    expect(done.state, formatOperation(done)).toBe('converged')
  }
  /** Waits until the deploy has finished and the app's single task serves this page. */
  const expectPage = (app: string, page: string) =>
    waitFor(async () => {
      const [build] = await lab.app.handlers.apps.builds({ ...cluster(), app }, lab.context)
      expect(build).toMatchObject({ subject: page, state: 'deployed' })
      expect(inTasks(app, 'wget -qO- http://127.0.0.1/page.txt')).toEqual([page])
    })
  const expectCleanedUp = (name: string) =>
    waitFor(() => {
      const remaining = [
        ...services(),
        onNodes('images', '--digests'),
        onNodes('volume', 'ls'),
        dockerOn(1, 'node', 'inspect', '-f', '{{.Spec.Labels}}', 'node1', 'node2', 'node3'),
      ]
      expect(remaining.join('\n')).not.toContain(name)
    })

  describe('of branches', () => {
    const { folder, git, commit, write, deploy, remove } = labRepository('shop', () => lab)
    afterAll(remove)
    const search = 'shop-preview-feature-search'
    async function sendPushWebhook(): Promise<void> {
      const body = JSON.stringify({ repository: { full_name: basename(folder) } })
      const signature = createHmac('sha256', hook.secret).update(body).digest('hex')
      const headers = { 'x-github-event': 'push', 'x-hub-signature-256': `sha256=${signature}` }
      expect((await fetch(hook.url, { method: 'POST', headers, body })).status).toBe(202)
    }
    function writeOn(branch: string, page: string): void {
      git('checkout', '-qB', branch)
      write(page)
      git('checkout', '-q', 'main')
    }

    it('is created for a matching branch, with its own port and volume and no database access', async () => {
      write('live')
      const env = { THEME: 'dark', DATABASE_URL: 'postgres://db/shop' }
      await deploy({ env, volumes: [{ name: 'shop-data', path: '/data' }], before: 'touch /data/migrated' })
      await expectSuccess({
        kind: 'app.previews',
        app: 'shop',
        branches: ['feature/*'],
        shared: ['THEME'],
        env: { OWN: 'hush-{name}' },
      })
      writeOn('feature/search', 'search')
      await sendPushWebhook()
      await expectPage(search, 'search')
      expect(inTasks(search, 'echo $THEME,$DATABASE_URL,$OWN,$(ls /data)')).toEqual([`dark,,hush-${search},`])
      expect(inTasks('shop', 'ls /data')).toEqual(['migrated'])
      const [app, preview] = await lab.app.handlers.apps.list(cluster(), lab.context)
      expect(preview?.url).toMatch(/^http:\/\/[\d.]+:\d+$/)
      expect(preview?.url).not.toBe(app?.url)
      expect(
        await lab.app.handlers.previews.shares({ ...cluster(), app: search }, lab.context),
      ).toMatchObject({
        variables: ['THEME'],
        volumes: [],
        lacks: { variables: ['DATABASE_URL'] },
      })
      expect([lab.hasRecorded('hush-'), lab.hasRecorded(hook.secret)]).toEqual([false, false])
    })

    it('deploys a commit after a signed webhook, which also refreshes the parent app', async () => {
      writeOn('feature/search', 'better search')
      const before = new Date().toISOString()
      await sendPushWebhook()
      expect((await webhook()).last).toMatchObject({
        state: 'accepted',
        result: expect.stringContaining(search),
      })
      await expectPage(search, 'better search')
      // Without auto-deploy, the app's repository is polled only every ten minutes. If the commits were
      // fetched recently, the webhook must have triggered the fetch.
      const commits = await lab.app.handlers.apps.commits(cluster(), lab.context)
      expect(commits.filter(({ app, readAt }) => app === 'shop' && (readAt ?? '') >= before)).toHaveLength(1)
      expect(inTasks('shop', 'cat /www/page.txt')).toEqual(['live'])
    })

    it('is removed with its images and volume when the branch is deleted', async () => {
      expect(onNodes('volume', 'ls')).toContain(`${search}-data`)
      expect(onNodes('images')).toContain(search)
      git('branch', '-D', 'feature/search')
      await sendPushWebhook()
      await expectCleanedUp(search)
      expect(inTasks('shop', 'ls /data')).toEqual(['migrated'])
    })

    it('can be created manually for any branch, and is removed with its app', async () => {
      writeOn('try', 'try')
      await expectSuccess({ kind: 'app.preview', app: 'shop', branch: 'try' })
      await expectPage('shop-preview-try', 'try')
      await expectSuccess({ kind: 'app.remove', app: 'shop' })
      await expectCleanedUp('shop-preview-try')
      expect(onNodes('volume', 'ls')).toContain('shop-data')
      for (const node of nodes) tryOn(node, 'docker', 'volume', 'rm', 'shop-data')
    })

    it('shares the webhook with a stack that follows its branch', async () => {
      const { stacks, automation } = lab.app.handlers
      const stack = 'wiki'
      const update = (tag: string) =>
        commit(tag, { 'compose.yml': `services:\n  web:\n    image: registry.lab:5000/web:${tag}\n` })
      update('1.0')
      const source = await stacks.readGit({ url: folder, ref: '', path: '' }, lab.context)
      const plan = await stacks.plan(
        { ...cluster(), stack, source, prune: true, resolveImage: 'always' },
        lab.context,
      )
      await expectSuccess({ kind: 'stack.deploy', stack, plan: plan.id })
      const actions = [{ kind: 'stack.deployNewest', stack } as const]
      await automation.add(
        { ...cluster(), name: 'Follow', on: true, when: { kind: 'commit' }, actions, overlap: 'skip' },
        lab.context,
      )
      update('2.0')
      await sendPushWebhook()
      expect((await webhook()).last?.result).toContain('wiki')
      await waitFor(() => expect(inTasks('wiki_web', 'cat /www/index.html').join()).toContain('2.0'))
      await expectSuccess({ kind: 'stack.remove', stack })
    })
  })

  describe.skipIf(giteaPath === '')('of pull requests in Gitea', () => {
    const { git, write, deploy, remove } = labRepository('blog', () => lab)
    let gitea: Gitea
    beforeAll(async () => {
      gitea = await startGitea(giteaPath, ['ada', 'eve'])
    }, 300_000)
    afterAll(async () => {
      await gitea?.close()
      remove()
    })
    const repository = '/repos/ada/blog'
    function push(user: string, branch: string, page: string): void {
      write(page)
      git('push', '-q', gitea.addressFor(user, 'blog'), `HEAD:refs/heads/${branch}`)
    }
    const openPullRequest = (user: string, head: string) =>
      waitFor(() => gitea.request(user, 'POST', `${repository}/pulls`, { head, base: 'main', title: head }))

    it('is created for a pull request in a private repository, and follows its commits', async () => {
      await gitea.request('ada', 'POST', '/user/repos', { name: 'blog', private: true })
      await gitea.request('ada', 'POST', `${repository}/hooks`, {
        type: 'gitea',
        active: true,
        events: ['push', 'delete', 'pull_request'],
        config: { ...hook, content_type: 'json' },
      })
      push('ada', 'main', 'live')
      const url = `${gitea.origin}/ada/blog.git`
      await lab.app.handlers.apps.saveLogin({ url, username: 'ada', token: gitea.password }, lab.context)
      await deploy({ source: { url, ref: '', path: '' }, replicas: 1, env: { THEME: 'dark' } })
      await expectSuccess({ kind: 'app.previews', app: 'blog', pullRequests: true })
      push('ada', 'comments', 'comments')
      await openPullRequest('ada', 'comments')
      await expectPage('blog-pr-1', 'comments')
      push('ada', 'comments', 'threads')
      await expectPage('blog-pr-1', 'threads')
      expect((await webhook()).last).toMatchObject({ server: 'Gitea', state: 'accepted' })
    })

    it('is removed when the pull request closes, and is not created for a fork', async () => {
      await gitea.request('ada', 'PUT', `${repository}/collaborators/eve`, { permission: 'read' })
      await gitea.request('eve', 'POST', `${repository}/forks`, {})
      push('eve', 'comments', 'from a fork')
      await openPullRequest('eve', 'eve:comments')
      await gitea.request('ada', 'PATCH', `${repository}/pulls/1`, { state: 'closed' })
      await expectCleanedUp('blog-pr-1')
      expect(await lab.app.handlers.previews.report({ ...cluster(), app: 'blog' }, lab.context)).toEqual({
        problems: [],
        missing: [],
      })
      expect(services()).toEqual(['blog'])
    })

    it('can be created manually for a fork, without the app’s variables or auto-deploy', async () => {
      await expectSuccess({ kind: 'app.preview', app: 'blog', pullRequest: 2 })
      await expectPage('blog-pr-2', 'from a fork')
      expect(inTasks('blog-pr-2', 'echo ,$THEME')).toEqual([','])
      await expect(lab.run({ kind: 'app.settings', app: 'blog-pr-2', autoDeploy: true })).rejects.toThrow(
        'fork cannot be deployed automatically',
      )
      push('eve', 'comments', 'unread')
      await waitFor(async () => {
        const { recent } = await lab.app.handlers.apps.lookUp({ ...cluster(), app: 'blog-pr-2' }, lab.context)
        expect(recent[0]?.subject).toBe('unread')
      })
      await gitea.request('ada', 'PATCH', `${repository}/pulls/2`, { state: 'closed' })
      await expectCleanedUp('blog-pr-2')
      await expectSuccess({ kind: 'app.remove', app: 'blog' })
    })
  })
})
