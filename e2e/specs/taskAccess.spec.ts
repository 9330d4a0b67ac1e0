// Links, terminals, files and forwarded ports with a sudo login, where each Docker request takes an SSH session.
import { execFile } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { waitUntilRunning } from '../fixtures/docker.ts'
import { expect, test } from '../fixtures/sudoServer.ts'

const timeout = { timeout: 60_000 }
const fetchText = async (url: string | null) => (await fetch(url ?? '')).text()

for (const { maxSessions, maxTerminals } of [
  { maxSessions: 10, maxTerminals: 10 },
  { maxSessions: 2, maxTerminals: 2 },
])
  test.describe(`with MaxSessions ${maxSessions}`, () => {
    test.use({ maxSessions, acceptDownloads: true })

    test(
      'a task is accessible while all terminals are in use',
      { tag: '@lab' },
      async ({ cluster, cli, machines }) => {
        test.setTimeout(400_000)
        await cli.run('web', 'registry.lab:5000/web:1.0', '--publish=published=8080,target=80,mode=host')
        await waitUntilRunning(cli, 'web')
        const screen = await cluster.open('services/web')
        const { page } = screen
        const dock = page.getByRole('region', { name: 'Terminals' })
        const terminal = page.getByRole('group', { name: 'Terminal web.1' })
        const tabs = dock.getByRole('button', { name: 'Close terminal web.1' })
        const openTerminal = () => page.getByRole('button', { name: 'Terminal in web.1' }).click()
        const expectShell = async (number: number) => {
          await page.keyboard.type(`echo shell-$((${number}))\n`)
          await expect(terminal.filter({ hasText: `shell-${number}` })).toBeVisible(timeout)
        }

        await test.step('the link uses the SSH address', async () => {
          const url = `http://${machines.address('node1')}:8080`
          await expect(page.getByRole('link', { name: 'node1:8080' })).toHaveAttribute('href', url, timeout)
          expect(await fetchText(url)).toContain('1.0')
        })

        await test.step('open terminals up to the limit', async () => {
          for (let number = 1; number <= maxTerminals; number += 1) {
            await openTerminal()
            await expectShell(number)
          }
          await openTerminal()
          await expect(dock.getByRole('status')).toContainText('docker group', timeout)
          await expect(dock.getByRole('button', { name: /^web\.1/ }).last()).toBeInViewport()
          await tabs.last().click()
        })

        await test.step('forward a port', async () => {
          await screen.button('More actions for web').click()
          await page.getByRole('menuitem', { name: 'Forward a port…' }).click()
          await screen.dialog.getByRole('button', { name: 'Forward port' }).click()
          const link = screen.dialog.getByRole('link', { name: 'Open in browser' })
          expect(await fetchText(await link.getAttribute('href'))).toContain('1.0')
          await page.keyboard.press('Escape')
        })

        await test.step('upload and download a file', async () => {
          await screen.table('Tasks of web').grid.getByRole('link', { name: 'web.1', exact: true }).click()
          await screen.tab('Files').click()
          await expect(screen.table('Files of web.1').row('bin')).toBeVisible(timeout)
          const chooser = page.waitForEvent('filechooser')
          await screen.button('Upload').click()
          await page.getByRole('menuitem', { name: 'Files…' }).click()
          await (
            await chooser
          ).setFiles({ name: 'a.txt', mimeType: 'text/plain', buffer: Buffer.from('note') })
          const [download] = await Promise.all([
            page.waitForEvent('download'),
            screen.button('Download a.txt').click(),
          ])
          expect(readFileSync(await download.path(), 'utf8')).toBe('note')
        })

        await test.step('a terminal whose connection hangs offers a new shell', async () => {
          // As after a change of network, only new connections work.
          await machines.exec(
            'node1',
            'sh',
            '-ec',
            `for port in $(ss -Htn state established sport = 22 | sed 's/.*://'); do
            iptables -I INPUT -p tcp --sport $port -j DROP; iptables -I OUTPUT -p tcp --dport $port -j DROP
          done`,
          )
          await expect(dock.getByRole('status')).toContainText('has not responded', timeout)
          await dock.getByRole('button', { name: 'Open a new shell' }).click()
          await expect(tabs).toHaveCount(maxTerminals + 1, timeout)
          await expectShell(99)
        })
      },
    )
  })

test(
  'the command line prints a link with the address of an SSH alias',
  { tag: '@lab' },
  async ({ machines, swarmdeck: { home } }) => {
    const address = machines.address('node1')
    const web = { image: 'registry.lab:5000/web:1.0', ports: [{ published: 8080, target: 80, mode: 'host' }] }
    writeFileSync(join(home, 'stack.yml'), JSON.stringify({ services: { web } }))
    mkdirSync(join(home, '.ssh'), { recursive: true })
    writeFileSync(join(home, '.ssh/config'), `Host prod\nHostName ${address}\nIdentityFile ${machines.key}\n`)
    const program = join(import.meta.dirname, '../../src/cli/index.ts')
    const args = `deploy -H ssh://admin@prod --host-key ${machines.fingerprint('node1')} -c stack.yml shop`
    const { stderr } = await promisify(execFile)(process.execPath, [program, ...args.split(' ')], {
      cwd: home,
      env: { HOME: home, PATH: process.env['PATH'] },
    })
    expect(stderr).toContain(`Open http://${address}:8080`)
  },
)
