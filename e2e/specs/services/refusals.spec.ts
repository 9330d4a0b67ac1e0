// How the window shows a change that the preflight refuses, and the ways to continue.
import { expect, test } from '../../fixtures/cluster.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const file = (tag: string) => `services:
  web:
    image: nginx:${tag}
    deploy: { update_config: { monitor: 100ms } }
  db:
    image: postgres:17
    volumes: [data:/var/lib/postgresql/data]
    environment: { RELEASE: '${tag}' }
    deploy: { update_config: { order: start-first, monitor: 100ms } }
volumes:
  data: {}
`

test('a harmful change needs a fix or a confirmation', async ({ demo }) => {
  test.setTimeout(180_000)
  const stack = new StackScreen(demo)
  const dialog = new ActionDialog(demo.page)
  await demo.goTo('deploy')
  await demo.button(/^Compose file/).click()
  await stack.name.fill('notes')
  await stack.write(file('1.27'))
  await stack.expectValid()
  await stack.plan()
  await stack.deploy('notes')
  await expect(stack.outcome).toHaveAttribute('data-state', 'converged', { timeout: 60_000 })

  await demo.goTo('services/notes_web')
  await demo.button('Change image…').click()
  await dialog.field('Image').fill('nginx:missing')
  await expect(dialog.root).toContainText('has no image nginx:missing')
  await expect(dialog.button('Update notes_web')).toBeDisabled()
  await dialog.root.getByRole('checkbox', { name: 'Continue anyway' }).check()
  await expect(dialog.button('Update notes_web')).toBeEnabled()
  await dialog.cancel.click()

  await demo.goTo('services/notes_db')
  await demo.button('Restart…').click()
  await expect(dialog.button('Restart notes_db')).toBeDisabled()
  await dialog.button('Set notes_db to stop-first').click()
  await expect(dialog.root).not.toContainText('two database servers')
  await dialog.confirm('Restart notes_db')
  await demo.operations.expectDone('Restarting notes_db')
})
