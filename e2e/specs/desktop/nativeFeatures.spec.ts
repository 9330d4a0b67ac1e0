// Features that need the desktop shell: native file dialogs, downloads and additional windows.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from '../../fixtures/swarmdeck.ts'

test(
  'chooses a path, reports a download and opens a row in a new window',
  { tag: '@core' },
  async ({ desktop, folders }) => {
    const app = await desktop.launch({ args: ['--demo'] })
    const page = await desktop.open()
    const sidebar = page.getByRole('navigation', { name: 'Cluster pages' })
    const caFile = join(folders.home, 'certificates', 'ca.pem')
    const savedFile = join(folders.home, 'map.svg')
    // Playwright cannot operate native dialogs, so the test stubs them in the main process.
    await app.evaluate(
      ({ dialog, session }, paths) => {
        dialog.showOpenDialog = () => Promise.resolve({ canceled: false, filePaths: [paths.caFile] })
        session.defaultSession.on('will-download', (_event, item) => item.setSavePath(paths.savedFile))
      },
      { caFile, savedFile },
    )

    await page.getByRole('button', { name: 'Add a cluster' }).click()
    const dialog = page.getByRole('dialog')
    await dialog.getByText('TLS', { exact: false }).first().click()
    await dialog.getByRole('button', { name: 'Browse…' }).first().click()
    await expect(dialog.getByLabel('CA file')).toHaveValue(caFile)
    await dialog.getByRole('button', { name: 'Cancel' }).click()

    await sidebar.getByRole('link', { name: 'Overview' }).click()
    await page.getByRole('link', { name: 'Topology' }).click()
    await page.getByRole('button', { name: 'Save as SVG' }).click()
    await expect(page.getByText('Saved map.svg')).toBeVisible()
    expect(readFileSync(savedFile, 'utf8')).toContain('<svg')

    await sidebar.getByRole('link', { name: /^Nodes/ }).click()
    const opened = app.waitForEvent('window')
    const row = page.getByRole('row', { name: /node2/ })
    await row.locator('[data-column="role"]').click({ modifiers: ['ControlOrMeta'] })
    await expect(await opened).toHaveTitle(/^demo-node2 · Nodes · /)
    await expect(page).toHaveTitle(/^Nodes · /)
  },
)
