// From “Set up backups” to a message about a failed backup, on a server that needs sudo.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isOnPath } from '../../../scripts/lab/debianPackages.ts'
import { startNtfy } from '#testing/alerts/realServers.ts'
import { createCertificate, startSmtpServer } from '#testing/alerts/smtpServer.ts'
import { waitUntilRunning } from '../../fixtures/docker.ts'
import { expect, test } from '../../fixtures/sudoServer.ts'
import { setUpBackups } from '../../pages/backups.ts'

const SLOW = { timeout: 120_000 }

const stopServers: (() => unknown)[] = []
test.afterEach(async () => {
  for (const stop of stopServers.splice(0)) await stop()
})

test.skip(!isOnPath('micromamba'), 'needs micromamba')

test(
  'the channels that are added after the backup setup report a failed backup',
  { tag: '@lab' },
  async ({ cluster, swarmdeck, desktop, cli }) => {
    test.setTimeout(900_000)
    const { key, cert, certPath } = createCertificate(swarmdeck.home)
    const smtp = await startSmtpServer({ key, cert })
    stopServers.push(smtp.close)
    const ntfy = await startNtfy()
    stopServers.push(ntfy.stop)
    await cli.run('web', 'registry.lab:5000/web:1.0', '--mount=type=volume,source=pages,target=/data')
    await waitUntilRunning(cli, 'web')
    const folder = join(swarmdeck.home, 'vault')
    mkdirSync(folder)
    await desktop.launch({ env: { SSL_CERT_FILE: certPath } })
    const screen = await cluster.open()
    const { page, dialog } = screen
    const field = (label: string) => dialog.getByLabel(label, { exact: true })
    const channel = page.getByRole('list', { name: 'Channels' }).getByRole('listitem').last()
    const saveAndTest = async (button: string, result: string) => {
      await dialog.getByRole('button', { name: button, exact: true }).click()
      await expect(dialog).toBeHidden()
      await channel.getByRole('button', { name: 'Send a test' }).click()
      await expect(channel).toContainText(result)
    }

    await setUpBackups(screen, { folder, passphrase: 'correct horse battery staple' })
    await screen.button('Add a channel…').click()
    await field('SMTP server').fill(smtp.endpoint.server)
    await field('Port').fill(String(smtp.endpoint.port))
    await field('User name').fill(smtp.endpoint.user)
    await field('Password').fill('mistyped')
    for (const label of ['From', 'To']) await field(label).fill('ana@lab.test')
    await saveAndTest('Add', 'app password')
    await screen.button('Edit Email').click()
    await field('Password').fill(smtp.endpoint.password)
    await saveAndTest('Save', 'Check your inbox')

    await screen.button('Add…').click()
    await dialog.getByText('ntfy', { exact: true }).click()
    await field('Server').fill(ntfy.url)
    const topic = await field('Topic').inputValue()
    await saveAndTest('Add', 'Check the ntfy app')

    await screen.goTo('backups')
    await expect(screen.region('Backup status')).toBeVisible()
    await expect(screen.button('Add a channel…')).toBeHidden()
    rmSync(folder, { recursive: true })
    writeFileSync(folder, '')
    await screen.goTo('automation')
    await screen.main.getByRole('row', { name: /Back up all data/ }).click({ button: 'right' })
    await page.getByRole('menuitem', { name: 'Run now' }).click()
    const readTopic = async () => (await fetch(`${ntfy.url}/${topic}/json?poll=1`)).text()
    await expect.poll(readTopic, SLOW).toMatch(/test alert.*lab: backup failed/s)
    await expect.poll(() => smtp.messages.join(), SLOW).toMatch(/test alert.*lab: backup failed/s)
  },
)
