// Terminals in a task's container.
import { expect, test } from '../fixtures/cluster.ts'

test(
  'a terminal survives navigation and reloads, and asks before stopping a running program',
  { tag: '@core' },
  async ({ cluster, docker }) => {
    // Run the task on the manager. Its SSH host key is already trusted, so the terminal opens without a prompt.
    await docker.run('web', 'registry.lab:5000/web:1.0', '--constraint', 'node.role==manager')
    const { page } = await cluster.open('services/web')
    await page.getByRole('button', { name: 'Terminal in web.1' }).click()
    await page.keyboard.type('echo typed-in-order\n')
    const terminal = page.getByRole('group', { name: 'Terminal web.1' })
    await expect(terminal).toContainText(/typed-in-order.*typed-in-order/s)

    await page.getByRole('link', { name: /^Nodes/ }).click()
    await expect(terminal).toContainText('typed-in-order')
    await page.reload()
    await expect(terminal).toContainText(/typed-in-order.*typed-in-order/s)

    await terminal.click()
    await page.keyboard.type('sleep 600\n')
    await expect(terminal).toContainText('sleep 600')
    await page.getByRole('button', { name: 'Close terminal web.1' }).click()
    const dialog = page.getByRole('dialog')
    await expect(dialog).toContainText('sleep')
    await dialog.getByRole('button', { name: 'Close terminal' }).click()
    await expect(page.getByRole('region', { name: 'Terminals' })).toBeHidden()
  },
)
