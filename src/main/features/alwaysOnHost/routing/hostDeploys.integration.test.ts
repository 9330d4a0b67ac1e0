import { expect, it, onTestFinished, vi } from 'vitest'
import { toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import { firstOf } from '#shared/util/streams.ts'
import { startGitServer } from '#testing/alwaysOnHost/gitServerFixture.ts'
import { waitForEnd } from '#testing/alwaysOnHost/hostFixture.ts'
import { openLinkedApps } from '#testing/alwaysOnHost/linkedApps.ts'
import { createBuildSecretStore } from '../../apps/index.ts'

const toAppLabels = (url: string) =>
  toAppRecordLabel({
    source: { url, ref: '', path: '' },
    type: 'static',
    port: 80,
    versions: [],
    autoDeploy: true,
  })

/** Deploys the stack `blog` from a private repository. */
async function deployFromGit(getLabels = (_url: string) => ({})) {
  const apps = await openLinkedApps()
  const { window, connectionId } = apps
  const git = await startGitServer('127.0.0.1', 'ops:token')
  onTestFinished(git.close)
  const { url } = git
  const web = { image: 'nginx:1.27', deploy: { replicas: 1, labels: getLabels(url) } }
  await window.apps.saveLogin({ url, username: 'ops', token: 'token' })
  const plan = async () =>
    window.stacks.plan({
      connectionId,
      stack: 'blog',
      source: await window.stacks.readGit({ url }),
      resolveImage: 'never',
    })
  const deploy = async (hostname: string) => {
    git.commit({ 'compose.yml': JSON.stringify({ services: { web: { ...web, hostname } } }) })
    const { id } = await window.actions.run({
      connectionId,
      action: { kind: 'stack.deploy', stack: 'blog', plan: (await plan()).id },
    })
    await waitForEnd(apps.laptop.client, id)
  }
  await deploy('first')
  return { ...apps, url, plan, deploy }
}

it('gives the host a stack’s credentials and values once a rule needs them, and after each deploy', async () => {
  const { window, host, connectionId, plan, deploy, cut } = await deployFromGit()
  const rule = { connectionId, name: 'Blog', on: true }
  const scale = { kind: 'service.scale', service: 'blog_web', replicas: 3 } as const
  await window.automation.add({
    ...rule,
    when: { kind: 'load', figure: 'cpu', target: 50, min: 1, max: 5 },
    actions: [scale],
  })
  expect(await host.client.apps.logins()).toEqual([])

  const takeRevisions = vi.spyOn(host.app.handlers.alwaysOn, 'takeRevisions')
  await window.automation.add({
    ...rule,
    when: { kind: 'commit' },
    actions: [{ kind: 'stack.deployNewest', stack: 'blog' }],
  })
  expect(await host.client.apps.logins()).toMatchObject([{ username: 'ops' }])
  expect(takeRevisions).toHaveBeenCalledOnce()
  await firstOf(window.actions.watch())
  await deploy('second')
  await vi.waitFor(() => expect(takeRevisions).toHaveBeenCalledTimes(2), 10_000)

  await cut()
  await window.actions.run({ connectionId, action: scale })
  expect((await plan()).findings.map(({ code }) => code)).toContain('plan.scaledByLoad')
})

it('leaves an app to the host once it has the build secrets and can read the repository', async () => {
  const { window, host, laptop, connectionId, remoteId, url } = await deployFromGit(toAppLabels)
  const app = 'blog_web'
  const onHost = createBuildSecretStore(host.app.transferSource().store.secrets, remoteId)
  await onHost.save(app, { npm: 'newer' })
  await laptop.client.alwaysOn.takeBuildSecrets({
    connectionId,
    app,
    values: { npm: 'older', pip: 'key' },
    replace: true,
  })
  await host.client.apps.saveLogin({ url, username: 'ops', token: 'expired' })
  expect(await window.alwaysOn.appLocalReason({ connectionId, app })).toContain('server cannot read')
  await window.apps.saveLogin({ url, username: 'ops', token: 'token' })
  expect(await window.alwaysOn.appLocalReason({ connectionId, app })).toBeNull()
  expect(onHost.get(app)).toEqual({ npm: 'newer', pip: 'key' })
})

it('copies credentials for an app only after the user has changed that app', async () => {
  const { window, host, connectionId } = await deployFromGit(toAppLabels)
  const target = { connectionId, app: 'blog_web' }
  await firstOf(window.actions.watch())
  expect(await window.alwaysOn.appLocalReason(target)).toContain('server cannot read')
  expect(await host.client.apps.logins()).toEqual([])
  await window.actions.run({
    connectionId,
    action: { kind: 'app.settings', app: 'blog_web', autoDeploy: true },
  })
  await vi.waitFor(async () => expect(await window.alwaysOn.appLocalReason(target)).toBeNull(), 10_000)
})
