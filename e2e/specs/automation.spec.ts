// Creating, running, editing and disabling an automation rule.
import { expect, test } from '../fixtures/cluster.ts'

test('a service is restarted by a rule', { tag: '@core' }, async ({ cluster, docker }) => {
  await docker.run('web', 'registry.lab:5000/web:1.0', '--replicas', '1')
  const screen = await cluster.open('automation')
  const { page } = screen
  await screen.main.getByRole('button', { name: 'New rule' }).first().click()
  const dialog = page.getByRole('dialog')
  await page.getByRole('menuitem', { name: 'Restart a service' }).click()
  await dialog.getByRole('combobox', { name: 'Service' }).click()
  await page.getByRole('option').first().click()
  await dialog.getByRole('button', { name: 'Next' }).click()
  const schedule = dialog.getByLabel('Schedule', { exact: true })
  await schedule.fill('whenever')
  await expect(schedule).toHaveAttribute('aria-invalid', 'true')
  await expect(dialog.getByRole('button', { name: 'Create rule' })).toBeDisabled()
  await schedule.fill('weekdays at 8')
  await expect(dialog.getByText(/^Next: .*08:00/)).toBeVisible()
  await dialog.getByRole('button', { name: 'Create rule' }).click()

  const row = screen.main.getByRole('row', { name: /^Active Restart / })
  await expect(row).toContainText('weekdays at 08:00')
  await row.getByText(/^Restart /).click()
  await screen.button('Run now').click()
  const runs = screen.main.getByRole('region', { name: /^Runs of Restart / })
  await expect(runs.getByText('Done', { exact: true })).toBeVisible({ timeout: 60_000 })
  await expect(runs).toContainText('Restarting')

  await screen.button('Edit…').click()
  await schedule.fill('daily at 5')
  await dialog.getByRole('button', { name: 'Save' }).click()
  await expect(row).toContainText('daily at 05:00')
  await expect(dialog).toBeHidden()

  await screen.main.getByRole('switch', { name: 'Run “' }).press('Space')
  await expect(screen.main.getByRole('row', { name: /^Off Restart / })).toBeVisible()
})
