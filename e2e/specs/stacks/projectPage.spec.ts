// Follows a Git checkout's page through a new commit, a failed build, a failed migration and a rollback.
import { join } from 'node:path'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import { expect, test } from '../../fixtures/cluster.ts'
import { connectToWindow } from '../../fixtures/settled.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const longTimeout = { timeout: 120_000 }
const dockerfile = 'FROM registry.lab:5000/web:1.0\nCOPY page.txt migrate.sh /\n'
const composeFile = `services:
  migrate:
    build: app
    entrypoint: [sh, /migrate.sh]
  web:
    build: app
    restart: always
    stop_grace_period: 1s
    ports: [{ target: 80, published: 8080, mode: host }]
    depends_on:
      migrate: { condition: service_completed_successfully }
`

test(
  'a project’s page names the live commit, the address and the result of the last deploy',
  { tag: '@lab' },
  async ({ cluster, lab, swarmdeck }) => {
    test.setTimeout(600_000)
    const repository = new TestRepository(join(swarmdeck.home, 'shop'))
    const commit = (...args: Parameters<TestRepository['commit']>) => repository.commit(...args).slice(0, 7)
    const first = commit('Open the shop', {
      'compose.yaml': composeFile,
      'app/Dockerfile': dockerfile,
      'app/page.txt': 'one',
      'app/migrate.sh': 'true',
    })
    const screen = await cluster.open('stacks')
    const { main, page } = screen
    const stack = new StackScreen(screen)
    const { client, connectionId } = await connectToWindow(page, lab)
    const deploy = async () => {
      const read = await client.stacks.readFolder({ path: repository.url })
      const target = { connectionId, stack: 'shop' }
      const { source } = await client.stacks.adapt({ ...target, source: read })
      const { id } = await client.stacks.plan({ ...target, source })
      await client.actions.run({ connectionId, action: { kind: 'stack.deploy', stack: 'shop', plan: id } })
      await screen.goTo('stacks/shop')
    }
    const [version, lastDeploy] = [screen.region('Version'), screen.region('Last deploy')]

    await deploy()
    await expect(lastDeploy).toContainText(`Done · ${first} Open the shop`, longTimeout)
    const second = commit('Gift cards', { 'app/page.txt': 'two' })
    await deploy()
    await expect(lastDeploy).toContainText(`Done · ${second} Gift cards`, longTimeout)
    await expect(version).toContainText(`Live · ${second} Gift cards`)
    await expect(screen.region('Address')).toContainText(':8080')
    await expect(main.getByRole('row', { name: /web/ })).toContainText(`built from ${second}`)

    commit('Break the build', { 'app/Dockerfile': `${dockerfile}RUN exit 7\n` })
    await deploy()
    await expect(lastDeploy).toContainText(/nothing was changed.*RUN exit 7/, longTimeout)

    const third = commit('Add a column', {
      'app/Dockerfile': dockerfile,
      'app/migrate.sh': 'echo no such table; exit 1',
    })
    await deploy()
    await expect(lastDeploy).toContainText(`Failed · ${third} Add a column`, longTimeout)
    await expect(version).toContainText(`Live · ${second} Gift cards`)

    await screen.goTo('stacks/shop/history')
    await screen.button('Compare revision 2').click()
    await expect(stack.field('shop_web', 'image')).toContainText(new RegExp(`${first}.*${second}`))
    await expect(main).not.toContainText(/_build|47271/)
    await stack.revision(1).getByRole('link', { name: 'Roll back to 1…' }).click()
    await expect(stack.item('web')).toContainText(`built from ${first}`)
    await expect(main).toContainText('revision 2 is live')
    await screen.button('Roll back to revision 1').click()
    await expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)

    await screen.goTo('stacks/shop/history')
    await expect(stack.revision(4)).toContainText(`LiveRolled back to 1 · ${first} Open the shop`)
    await swarmdeck.restart()
    const reopened = await cluster.open('stacks/shop/history')
    await reopened.button('Log of revision 3').click()
    await expect(reopened.region('Log of revision 3')).toContainText(/COPY page.txt.*no such table/)
  },
)
