// Tests saved registry credentials: Docker verifies them, services receive them, and they still work after a
// service update.
import { startPrivateRegistry } from '../../fixtures/privateRegistry.ts'
import { expect, test } from '../../fixtures/cluster.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'

const longTimeout = { timeout: 60_000 }

test(
  'an image update gives the nodes the saved credentials by default',
  { tag: '@lab' },
  async ({ cluster, docker, lab }) => {
    test.setTimeout(300_000)
    const registry = await startPrivateRegistry(lab, docker, ['web:1.0', 'web:2.0'])
    const image = (tag: string) => `${registry.server}/web:${tag}`
    try {
      const screen = await cluster.open('services')
      await expect(screen.title).toHaveText('Services')
      const { page } = screen
      await page.evaluate(() => (location.hash = '/settings'))
      const panel = page.getByRole('region', { name: 'Registries' })
      await panel.getByRole('button', { name: 'Log in…' }).click()
      const dialog = page.getByRole('dialog')
      await dialog.getByRole('textbox', { name: 'Registry' }).fill(`https://${registry.server}/v2/`)
      await dialog.getByRole('textbox', { name: 'User name' }).fill(registry.user)
      const password = dialog.getByRole('textbox', { name: 'Password or access token' })
      await password.fill('wrong')
      await dialog.getByRole('button', { name: 'Log in', exact: true }).click()
      await expect(dialog.getByRole('alert')).toHaveAttribute('data-code', 'registry.refused')
      await password.fill(registry.password)
      await dialog.getByRole('button', { name: 'Log in', exact: true }).click()
      await expect(dialog).toBeHidden()
      await expect(panel).toContainText(`${registry.user},`)
      await panel.getByRole('button', { name: 'Test' }).click()
      await expect(panel).toContainText('Login Succeeded')

      // The service is created without credentials, so no node can pull its image yet.
      await docker.run('priv', image('1.0'), '--mode', 'global')
      await screen.goTo('services/priv')
      await screen.button('Change image…').click()
      const update = new ActionDialog(page)
      await update.field('Image').fill(image('2.0'))
      await update.root.getByRole('button', { name: /^Update priv/ }).click()
      await expect(update.root).toBeHidden()
      const running = async (tag: string) =>
        (await docker.tasks('priv')).filter(
          (task) => task['CurrentState']?.startsWith('Running') && task['Image']?.includes(tag),
        ).length
      await expect.poll(() => running('web:2.0'), longTimeout).toBe(3)

      // node2 and node3 never ran `docker login`. They can pull the image only because Docker stored the
      // credentials with the service.
      await screen.button('Change image…').click()
      await update.field('Image').fill(image('1.0'))
      await update.root.getByRole('button', { name: /^Update priv/ }).click()
      await expect(update.root).toBeHidden()
      await expect.poll(() => running('web:1.0'), longTimeout).toBe(3)
      expect((await docker.inspect('service', 'priv')).Spec.TaskTemplate.ContainerSpec.Image).toContain(
        '@sha256:',
      )
    } finally {
      await registry.close()
    }
  },
)
