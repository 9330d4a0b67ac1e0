// A remedy is saved in the stack's file, or its result says that it was not.
import { expectSettled } from '#testing/settled/expectSettled.ts'
import { expect, test } from '../../fixtures/cluster.ts'
import { connectToWindow } from '../../fixtures/settled.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const FILE = `services:
  web:
    image: nginx:1.27
    deploy: { placement: { constraints: [node.hostname==node2] } }
`

test('saves a removed constraint', async ({ cluster, docker, swarm }) => {
  test.slow()
  const screen = await cluster.open('deploy')
  await screen.button(/^Compose file/).click()
  const stack = new StackScreen(screen)
  await stack.name.fill('shop')
  await stack.write(FILE)
  await stack.plan()
  await stack.deploy('shop')
  await expect(stack.outcome).toHaveAttribute('data-state', 'converged', { timeout: 90_000 })
  const target = await connectToWindow(screen.page, swarm)

  await docker('node1', 'node', 'update', '--availability', 'drain', 'node2')
  await screen.goTo('services/shop_web')
  await screen.main.getByText('Show details').click({ timeout: 60_000 })
  await screen.button('Remove constraint…').click()
  const dialog = new ActionDialog(screen.page)
  await expect(dialog.root).toContainText('will keep this change')
  await dialog.confirm('Update shop_web')
  await screen.operations.expectDone('shop_web')
  await expectSettled(target)
})

test('reports a stack file that Swarmdeck does not have', async ({ faultyDemo: demo }) => {
  await demo.button('Allow 2 per node…').click()
  await new ActionDialog(demo.page).confirm('Update shop_search')
  await demo.operations.expectDone('shop_search')
  await expect(demo.operations.item('shop_search')).toContainText('stack file not updated')
  await demo.operations.expand()
  await expect(demo.operations.entry('shop_search')).toContainText('Make this change in the file of shop too')
})
