// A task's page on the demo swarm: processes, the terminal, file transfers, and replacing the task.
import { readFileSync } from 'node:fs'
import { expect, test } from '../../fixtures/swarmdeck.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'
import { Screen } from '../../pages/cluster.ts'
import { Files } from '../../pages/files.ts'

test.use({ acceptDownloads: true })

test('inspects a task, transfers files, and replaces the task', async ({ swarmdeck }) => {
  const endpoint = { kind: 'demo', nodes: 3, services: 12 } as const
  const id = await swarmdeck.save({ name: 'tasks', endpoint })
  const screen = new Screen(await swarmdeck.open(`/c/${id}/services/shop_api`), id)
  const { page, main } = screen
  await screen.table('Tasks of shop_api').grid.getByRole('link', { name: 'shop_api.2', exact: true }).click()
  await expect(screen.title).toHaveText('shop_api.2')
  await screen.tab('Processes').click()
  await expect(screen.table('Processes of shop_api.2').rows.first()).toContainText(/\d ?%.*MiB.*server\.js/)

  // The terminal keeps running in the dock after the user leaves the page.
  await screen.tab('Terminal').click()
  // Type immediately: input sent before the shell starts must not be lost.
  await page.keyboard.type('echo still-here\n')
  const terminal = page.getByRole('group', { name: 'Terminal shop_api.2' })
  await expect(terminal).toContainText(/still-here.*still-here/s)
  await expect(page.getByRole('region', { name: 'Terminals' })).toBeHidden()
  await screen.tab('Logs').click()
  await screen.tab('Terminal').click()
  await page.keyboard.type('echo back-again\n')
  await expect(terminal).toContainText(/back-again.*back-again/s)
  await screen.go('Nodes')
  const dock = page.getByRole('region', { name: 'Terminals' })
  await dock.getByRole('button', { name: /^shop_api\.2/ }).click()
  await expect(terminal).toContainText(/still-here.*still-here/s)
  await page.goBack()
  await expect(dock).toBeHidden()
  await expect(terminal).toContainText(/still-here.*still-here/s)

  await screen.tab('Files').click()
  const files = screen.table('Files of shop_api.2')
  await files.rows.getByRole('button', { name: 'app', exact: true }).click()
  await files.rows.getByRole('button', { name: 'config.yml', exact: true }).click()
  const pane = new Files(screen)
  await expect(pane.editor).toContainText('service: shop_api')
  await pane.closeFile()
  await expect(files.row('config.yml')).toBeFocused()
  const upload = async (text: string): Promise<void> => {
    const chooser = page.waitForEvent('filechooser')
    await screen.button('Upload').click()
    await page.getByRole('menuitem', { name: 'Files…' }).click()
    await (await chooser).setFiles({ name: 'note.txt', mimeType: 'text/plain', buffer: Buffer.from(text) })
  }
  const download = async (): Promise<string> => {
    const started = page.waitForEvent('download')
    await screen.button('Download note.txt').click()
    return readFileSync(await (await started).path(), 'utf8')
  }
  await upload('first')
  await expect(files.row('note.txt')).toContainText('5 B')
  await upload('second')
  await screen.dialog.getByRole('button', { name: 'Cancel' }).click()
  expect(await download()).toBe('first')
  await upload('second')
  await screen.dialog.getByRole('button', { name: 'Replace file' }).click()
  await expect(files.row('note.txt')).toContainText('6 B')
  expect(await download()).toBe('second')

  // Files can also be uploaded by drag and drop, and Enter opens a folder.
  const dropped = await page.evaluateHandle(() => {
    const data = new DataTransfer()
    data.items.add(new File(['dropped'], 'dropped'))
    return data
  })
  await files.grid.dispatchEvent('drop', { dataTransfer: dropped })
  await expect(files.row('dropped')).toContainText('7 B')
  // A file without an extension keeps its name.
  const [saved] = await Promise.all([
    page.waitForEvent('download'),
    screen.button('Download dropped').click(),
  ])
  expect(saved.suggestedFilename()).toBe('dropped')
  await files.row('public').focus()
  await page.keyboard.press('Enter')
  await expect(files.row('index.html')).toBeVisible()

  await screen.tab('Metrics').click()
  const container = await screen.fact('Container').innerText()
  await screen.button('Replace task…').click()
  const dialog = new ActionDialog(page)
  await expect(dialog.consequences).toContainText(['shop_api.2'])
  await dialog.confirm('Replace task')
  await screen.operations.expectDone('Replacing shop_api.2')
  await expect(screen.fact('Container')).not.toHaveText(container)
  await expect(main.getByText('Running', { exact: true })).toBeVisible()
})

test('unsaved changes to a file survive a reload', { tag: '@browser' }, async ({ swarmdeck }) => {
  const id = await swarmdeck.save({ name: 'tasks', endpoint: { kind: 'demo', nodes: 3, services: 12 } })
  const screen = new Screen(await swarmdeck.open(`/c/${id}/services/shop_api/tasks/2/files?path=/app`), id)
  const files = new Files(screen)
  await files.replaceFirstLine('config.yml', 'service: edited')
  await screen.page.reload()
  await expect(files.editor).toContainText('service: edited')
  await files.save()
  await screen.page.reload()
  await expect(files.editor).toContainText('service: edited')
  await expect(screen.button('Discard changes')).toBeHidden()
})
