import { expect, test } from '../../fixtures/cluster.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const longTimeout = { timeout: 90_000 }

test('deploys the demo’s sample project twice, and rolls back', async ({ demo }) => {
  test.setTimeout(300_000)
  const { main } = demo
  const stack = new StackScreen(demo)
  const deploy = async (button: string) => {
    await demo.button(button).click()
    await stack.plan()
    await stack.deploy('guestbook')
    await expect(main.getByRole('log', { name: 'Build log' })).toContainText('This build is simulated')
    await expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)
    await expect(demo.region('Steps')).toContainText('Simulated')
    await main.getByRole('link', { name: 'Open guestbook' }).click()
  }
  await demo.goTo('deploy')
  await deploy('Open the sample project')
  await deploy('Open the next version')

  await demo.goTo('stacks/guestbook/history')
  await stack.revision(1).getByRole('link', { name: 'Roll back to 1…' }).click()
  await demo.button('Roll back to revision 1').click()
  await expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)
})
