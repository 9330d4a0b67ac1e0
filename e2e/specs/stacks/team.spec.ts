// The window and a colleague's installation work on the same stack.
import { testApp } from '#testing/appFixture.ts'
import { testStack } from '#testing/stacks/testStack.ts'
import { expect, test } from '../../fixtures/cluster.ts'
import { socketOf } from '../../fixtures/demoSwarm.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const file = (mode: string, delay = '0s') => `# ${mode} version
services:
  web:
    image: nginx:1.27
    environment: { MODE: ${mode} }
    deploy: { replicas: 2, update_config: { delay: ${delay}, monitor: 1s } }
  worker:
    image: nginx:1.27
`
const source = (text: string) => ({ files: [{ path: 'stack.yml', text }], compose: ['stack.yml'] })

test('follows a colleague’s deploys, waits for them, and turns the history off', async ({
  cluster,
  swarm,
}) => {
  const app = await testApp({ user: 'bob' })
  try {
    const { handlers, context } = app
    const endpoint = { kind: 'local', socket: socketOf(swarm) } as const
    const { id: connectionId } = await handlers.connections.add(
      { name: 'lab', readOnly: false, endpoint },
      context,
    )
    const bob = testStack(app, connectionId, 'shop')
    const caller = { ...context.caller, author: 'GitHub Actions', commit: 'abcdef0123456' }
    const pipeline = testStack({ ...app, context: { ...context, caller } }, connectionId, 'shop')
    await bob.deploy(source(file('first')))
    const screen = await cluster.open('stacks/shop/history')
    const { main } = screen
    const stack = new StackScreen(screen)

    await test.step('History and the editor follow', async () => {
      await expect(stack.revision(1)).toContainText('bob@')
      await pipeline.deploy(source(file('second')))
      await expect(stack.revision(2)).toContainText(/Live.*abcdef0.*GitHub Actions/)
      await expect(main.getByRole('status', { name: 'Changed manually' })).toHaveCount(0)
      await screen.button('Compare revision 2').click()
      await main.getByText('Changes made').click()
      await expect(main.getByRole('table', { name: 'Changes made' })).toContainText('Update')
      await screen.goTo('stacks/shop/edit')
      await expect(stack.code).toContainText('# second version')
      await bob.deploy(source(file('third')))
      await expect(stack.code).toContainText('# third version')
      await stack.write(file('mine'))
    })

    const { id: plan } = await bob.plan(source(file('slow', '1h')))
    const slow = await handlers.actions.run(
      { connectionId, action: { kind: 'stack.deploy', stack: 'shop', plan } },
      context,
    )
    await test.step('a waiting deploy names the holder and can be stopped', async () => {
      await expect(main).toContainText('up to revision 4 by bob@')
      await screen.button('Keep my draft').click()
      await stack.plan()
      await stack.deploy('shop')
      await expect(stack.outcome).toContainText('Waiting for bob@')
      await screen.button('Stop the deploy').click()
      await expect(stack.outcome).toContainText('This deploy did not start.')
    })

    await test.step('a plan that changed is confirmed again, with the same draft', async () => {
      await screen.button('Review and deploy').click()
      await stack.deploy('shop')
      await expect(stack.outcome).toContainText('Waiting for bob@')
      await bob.run({ kind: 'service.scale', service: 'shop_worker', replicas: 3, stackFile: true })
      await handlers.actions.detach({ operationId: slow.id }, context)
      await expect(stack.outcome).toContainText('This deploy did not start.')
      await screen.button('Review and deploy').click()
      await expect(stack.item('worker')).toBeVisible()
      await expect(main).toContainText('up to revision 5 by bob@')
      await screen.button('Keep my draft').click()
      await stack.deploy('shop')
      await expect(stack.outcome).toContainText('shop is deployed.')
      expect(await bob.savedText()).toContain('# mine version')
    })

    await test.step('Activity names the authors', async () => {
      await screen.go('Activity')
      const row = (hasText: string) => main.getByRole('listitem').filter({ hasText })
      await expect(row('shop revision 2 (commit abcdef0) deployed')).toContainText('GitHub Actions')
      await expect(row('shop revision 5 deployed')).toContainText('bob@')
      // The window’s own revision is inside the row of its action.
      await expect(row('Deployed shop')).toContainText('4 events')
    })

    await test.step('the setting applies to everyone, and local histories stay', async () => {
      await screen.go('Cluster')
      const panel = screen.region('Shared stack history')
      const dialog = new ActionDialog(screen.page)
      await panel.getByRole('button', { name: 'Turn off…' }).click()
      await expect(screen.dialog).toContainText('deleted for everyone')
      await dialog.confirm('Turn off and delete')
      await panel.getByRole('button', { name: 'Turn on…' }).click()
      expect(await handlers.stacks.historySettings({ connectionId }, context)).toEqual({ shared: false })
      expect(await bob.revisions()).toHaveLength(6)
      await dialog.confirm('Turn on')
      await expect(panel).toContainText('On. ')
    })
  } finally {
    await app.close()
  }
})
