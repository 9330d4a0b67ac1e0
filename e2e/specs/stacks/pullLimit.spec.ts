import { expect, test } from '../../fixtures/cluster.ts'
import { failRegistry } from '../../lab/failingRegistry.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const composeOf = (color: string) => `services:
  web:
    image: registry.lab:5000/web:1.0
    environment: { COLOR: ${color} }
    stop_grace_period: 1s
    deploy: { placement: { constraints: [node.role==worker] } }
  db:
    image: registry.lab:5000/chatty:1.0
    stop_grace_period: 1s
    deploy: { placement: { constraints: [node.hostname==node2] } }
`

test('a deploy at the pull limit keeps the running images', { tag: '@lab' }, async ({ cluster, lab }) => {
  test.setTimeout(240_000)
  const screen = await cluster.open()
  const stack = new StackScreen(screen)
  const readDatabaseTasks = () => lab.exec('node1', 'docker', 'service', 'ps', '-q', 'shop_db')
  const deploy = async () => {
    await stack.deploy('shop')
    await expect(stack.outcome).toHaveAttribute('data-state', 'converged', { timeout: 90_000 })
  }
  await screen.goTo('deploy')
  await expect(screen.main.getByRole('textbox', { name: 'Search or paste' })).toBeFocused()
  await screen.page.keyboard.insertText('docker run registry.lab:5000/web:1.0')
  await screen.page.keyboard.press('Enter')
  await stack.name.fill('shop')
  await stack.write(composeOf('red'))
  await stack.plan()
  await deploy()
  const databaseTasks = await readDatabaseTasks()

  const restoreRegistry = await failRegistry(lab, 429)
  try {
    await screen.goTo('stacks/shop/edit')
    await stack.write(composeOf('blue'))
    await stack.plan()
    await expect(screen.button('Deploy shop anyway')).toBeDisabled()
    await screen.button('Keep running images').click()
    await expect(screen.main.locator('[data-code="plan.imagesKept"]')).toBeVisible()
    await expect(stack.item('db')).toBeHidden()
    await deploy()
    expect(await readDatabaseTasks()).toBe(databaseTasks)
  } finally {
    await restoreRegistry()
  }
})
