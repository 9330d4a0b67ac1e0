import { expect, test } from '../../fixtures/cluster.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const image = 'registry.lab:5000/web:1.0'
const longTimeout = { timeout: 90_000 }
const file = `services:
  cache:
    image: ${image}
    stop_grace_period: 1s
    volumes: ['data:/data', 'new:/new']
    deploy: { placement: { constraints: [node.hostname == node1] } }
volumes: { data: {}, new: {} }
`

test('protects a volume that existed before the stack', { tag: '@lab' }, async ({ cluster, docker }) => {
  test.setTimeout(240_000)
  await docker('node1', 'volume', 'create', '--label', 'com.docker.compose.project=blog', 'blog_data')
  await docker('node1', 'create', '--name', 'old-blog', '-v', 'blog_data:/data', image)
  const screen = await cluster.open('deploy')
  const stack = new StackScreen(screen)
  const dialog = new ActionDialog(screen.page)
  const option = (name: string) => dialog.root.getByRole('checkbox', { name: `${name} on node1` })
  await screen.button(/^Compose file/).click()
  await stack.name.fill('blog')
  await stack.write(file)
  await stack.expectValid()
  await stack.plan()
  await stack.deploy('blog')
  await expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)

  await screen.goTo('storage')
  await screen.operations.undo('Deploying blog').click()
  await expect(option('blog_new')).toBeVisible()
  await expect(option('blog_data')).toBeHidden()
  await screen.page.keyboard.press('Escape')
  await expect(screen.main).toContainText('old-blog, blog_cache')

  await screen.goTo('stacks/blog')
  await screen.chooseAction('Remove…')
  await expect(dialog.root.getByText('Existed before blog was deployed')).toHaveCount(1)
  await expect(option('blog_data')).not.toBeChecked()
  await option('blog_data').check()
  await dialog.typedName.fill('blog')
  await dialog.confirm('Remove blog')
  await screen.operations.expand()
  await expect(screen.operations.entry('Removing blog').first()).toContainText(
    'the container old-blog uses it',
  )
  await docker('node1', 'rm', 'old-blog')
})
