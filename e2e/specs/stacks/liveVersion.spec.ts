// The pages name the commit that answers, during and after a failed rollout.
import { join } from 'node:path'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import { expect, test } from '../../fixtures/cluster.ts'
import { connectToWindow } from '../../fixtures/settled.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const longTimeout = { timeout: 120_000 }
const INTERNAL_NAME = /_build|127\.0\.0\.1|sha256|swarmdeck\./
const dockerfile = 'FROM registry.lab:5000/web:1.0\nCOPY page.txt /www/\nEXPOSE 80\nSTOPSIGNAL SIGKILL\n'
const composeFile = `services:
  web:
    build: .
    restart: always
    ports: [{ target: 80, published: 8080, mode: host }]
  db:
    image: registry.lab:5000/web:1.0
    restart: always
    stop_grace_period: 0s
`

test(
  'a project’s page follows a service’s rollback and a crashing commit',
  { tag: '@lab' },
  async ({ cluster, lab, swarmdeck }) => {
    test.setTimeout(600_000)
    const repository = new TestRepository(join(swarmdeck.home, 'memo'))
    const commit = (...args: Parameters<TestRepository['commit']>) => repository.commit(...args).slice(0, 7)
    const first = commit('One', { 'compose.yaml': composeFile, Dockerfile: dockerfile, 'page.txt': 'one' })
    const screen = await cluster.open('deploy')
    const { main, dialog } = screen
    const stack = new StackScreen(screen)
    const version = screen.region('Version')
    const readPage = () =>
      Promise.any(
        (['node1', 'node2', 'node3'] as const).map(async (node) =>
          (await fetch(`http://${lab.address(node)}:8080/page.txt`)).text(),
        ),
      )
    const finish = async (state: string) => {
      await expect(stack.outcome).toHaveAttribute('data-state', state, longTimeout)
      await screen.goTo('stacks/memo')
    }
    const deployNewest = async (state: string) => {
      await main.getByRole('link', { name: 'Deploy', exact: true }).click()
      await expect(stack.summary).toBeVisible(longTimeout)
      await stack.deploy('memo')
      await finish(state)
    }

    await main.getByRole('textbox', { name: 'Search or paste' }).fill(repository.url)
    await screen.button(/^Folder/).click()
    await stack.plan()
    await stack.deploy('memo')
    await finish('converged')
    const second = commit('Two', { 'page.txt': 'two' })
    await deployNewest('converged')
    await expect(version).toContainText(`Live · ${second} Two`)

    await screen.goTo('services/memo_web')
    await screen.button('Roll back…').click()
    await expect(dialog).toContainText(new RegExp(`built from ${second}.*built from ${first}`))
    await expect(dialog).not.toContainText(INTERNAL_NAME, { useInnerText: true })
    await new ActionDialog(screen.page).confirm('Roll memo_web back')
    await screen.goTo('stacks/memo')
    await expect(version).toContainText(`Live · ${first} One`, longTimeout)
    await expect(version).not.toContainText(second)
    expect(await readPage()).toBe('one')

    await expect(screen.region('Last deploy')).toContainText(`Done · ${first}`, longTimeout)
    await lab.exec('node1', 'docker', 'service', 'rollback', 'memo_web')
    await expect(version).toContainText(`Live · ${second} Two`, longTimeout)
    expect(await readPage()).toBe('two')
    const drift = main.getByRole('status', { name: 'Changed manually' })
    await expect(drift).toContainText(`built from ${second} (was built from ${first})`)
    await expect(drift).not.toContainText(INTERNAL_NAME)

    commit('Crash', { Dockerfile: `${dockerfile}ENTRYPOINT ["sh", "-c", "exit 3"]\n` })
    await deployNewest('paused')
    await expect(version).toContainText('No revision is live')
    await screen.goTo('stacks/memo/history')
    await stack.revision(2).getByRole('link', { name: 'Roll back to 2…' }).click()
    await expect(main).toContainText('no revision is live', longTimeout)
    await expect(screen.button('Edit these files')).toBeEnabled()
    await screen.button('Roll back to revision 2').click()
    await finish('converged')
    await expect(version).toContainText(`Live · ${second} Two`)
    expect(await readPage()).toBe('two')
  },
)

test(
  'an app’s answering version stays live while a commit never listens',
  { tag: '@lab' },
  async ({ cluster, lab, swarmdeck }) => {
    test.setTimeout(600_000)
    const repository = new TestRepository(join(swarmdeck.home, 'notes'))
    const screen = await cluster.open('apps')
    const { client, connectionId } = await connectToWindow(screen.page, lab)
    const row = (commit: string) =>
      screen.main.getByRole('list', { name: 'Versions' }).getByRole('listitem').filter({ hasText: commit })
    const deploy = async (...args: Parameters<TestRepository['commit']>) => {
      repository.commit(...args)
      const source = { url: repository.url, ref: '', path: '' }
      const { plan, context, commit, subject } = await client.apps.look(source)
      const build = {
        type: plan.type,
        dockerfile: plan.dockerfile,
        port: plan.port,
        context,
        commit,
        subject,
      }
      await client.actions.run({
        connectionId,
        action: { kind: 'app.deploy', app: 'notes', replicas: 1, source, ...build },
      })
      await screen.goTo('apps/notes')
      return commit.slice(0, 7)
    }
    const isBusy = async () => {
      for await (const { operations } of client.actions.watch())
        return operations.some(({ state }) => state === 'running')
      return true
    }
    const expectIdle = () => expect.poll(isBusy, longTimeout).toBe(false)

    const first = await deploy('One', { Dockerfile: dockerfile, 'page.txt': 'one' })
    await expectIdle()
    const second = await deploy('Two', { 'page.txt': 'two' })
    await expectIdle()
    await row(first).getByRole('button', { name: 'Switch back…' }).click()
    await new ActionDialog(screen.page).confirm('Switch notes')
    await expect(row(second)).toContainText('Earlier', longTimeout)
    await expectIdle()

    const third = await deploy('Sleep', { Dockerfile: `${dockerfile}ENTRYPOINT ["sleep", "100000"]\n` })
    await expect(row(third)).toContainText('Updating', longTimeout)
    await expect(row(first)).toContainText('Live')
    await expect(row(second)).toContainText('Earlier')
    await screen.goTo('apps')
    await expect(screen.table('Apps').row('notes')).toContainText(first)
  },
)
