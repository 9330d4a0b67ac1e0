// Follows docs/getting-started.md on three servers without Docker. The shell commands come from the page itself.
import { execFileSync } from 'node:child_process'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { visitDomain } from '#testing/apps/certificateAuthorities.ts'
import { hasTraefik } from '#testing/apps/traefikBinary.ts'
import { expect, test } from '../fixtures/machines.ts'
import { mirrorPostgres, prepareServers, SERVERS } from '../fixtures/tutorialLab.ts'
import { ActionDialog } from '../pages/actionDialog.ts'
import { setUpBackups } from '../pages/backups.ts'
import { Screen } from '../pages/cluster.ts'
import { SetupPages } from '../pages/setupPages.ts'
import { StackScreen } from '../pages/stackScreen.ts'

const root = join(import.meta.dirname, '../..')
const DOMAIN = 'shop.test'
const SLOW = { timeout: 400_000 }
const [copyShop = '', commitChange = ''] = readFileSync(join(root, 'docs/getting-started.md'), 'utf8')
  .matchAll(/```sh\n(.*?)```/gs)
  .map(([, script]) => script)

test.use({ hosts: { hosts: 3, system: 'bare', more: { node4: 'sid' } } })

test(
  'the tutorial’s shop gets a domain, a second deploy, a rollback and a restore',
  { tag: '@lab' },
  async ({ machines, swarmdeck, desktop }) => {
    test.skip(!hasTraefik, 'needs Traefik')
    test.setTimeout(1_800_000)
    await prepareServers(machines, DOMAIN)
    copyFileSync(machines.key, join(swarmdeck.home, '.ssh/id_ed25519'))
    writeFileSync(join(swarmdeck.home, '.gitconfig'), '[user]\nname = Ada\nemail = ada@lab.test\n')
    const shop = join(swarmdeck.home, 'shop')
    const run = (script: string, cwd: string) =>
      execFileSync('sh', ['-ec', script], {
        ...desktop.session.user,
        cwd,
        env: desktop.session.environment(swarmdeck.home),
        stdio: 'pipe',
      })
    const node1 = machines.address('node1')
    const expectShop = (text: RegExp) =>
      expect
        .poll(() => visitDomain(node1, DOMAIN).catch(String), { timeout: 120_000 })
        .toEqual({
          status: 200,
          text: expect.stringMatching(text),
          issuer: expect.stringContaining('Pebble'),
        })

    const page = await swarmdeck.open()
    await test.step('1. Create the swarm', async () => {
      const setup = new SetupPages(page)
      await setup.open()
      await page.getByLabel('Name', { exact: true }).fill('prod')
      await setup.check(...SERVERS.map((node) => `admin@${machines.address(node)}`))
      await setup.compareKeys(3)
      await expect(page.getByRole('checkbox', { name: /^Install Docker/ })).toBeChecked(SLOW)
      await setup.run()
      await setup.expectReady()
    })
    await mirrorPostgres(machines)
    const screen = await Screen.ofOverview(page)
    const { main } = screen
    const stack = new StackScreen(screen)
    const confirmPlan = async (label: string) => {
      await expect(stack.summary).toBeVisible(SLOW)
      await screen.button(label).click()
      await expect(stack.outcome).not.toHaveAttribute('data-state', 'running', SLOW)
      await expect(stack.outcome).toHaveAttribute('data-state', 'converged', { timeout: 1 })
    }
    const open = async (list: 'Stacks' | 'Services', name: string) => {
      await screen.go(list)
      await main.getByRole('link', { name, exact: true }).click()
    }

    await test.step('2. Get the shop', () =>
      run(copyShop, join(desktop.session.makeReadable(join(root, 'examples')), '..')))

    await test.step('3. Deploy it with a domain', async () => {
      // Playwright cannot operate native dialogs.
      await (
        await desktop.launch()
      ).evaluate(({ dialog }, path) => {
        dialog.showOpenDialog = () => Promise.resolve({ canceled: false, filePaths: [path] })
      }, shop)
      await page.getByRole('link', { name: 'Deploy', exact: true }).first().click()
      await main.getByRole('button', { name: /^Folder/ }).click()
      await main.getByRole('textbox', { name: 'Domain' }).fill(DOMAIN)
      await main.getByRole('textbox', { name: 'Email for Let’s Encrypt' }).fill('ops@lab.test')
      await screen.button('Review and deploy').click()
      await expect(screen.region('Storage node')).toContainText('shop_data', SLOW)
      await confirmPlan('Deploy shop')
      await expectShop(/\$12<.*Orders: 0/s)
      const buy = ['-fsk', '-m', '30', '--resolve', `${DOMAIN}:443:${node1}`, '-d', '', `https://${DOMAIN}`]
      for (let order = 0; order < 3; order++) await machines.exec('node4', 'curl', ...buy)
      await expectShop(/Orders: 3/)
    })

    await test.step('4. Deploy a change', async () => {
      const server = join(shop, 'server.js')
      writeFileSync(server, readFileSync(server, 'utf8').replace('$12', '$$1'))
      run(commitChange, shop)
      await open('Stacks', 'shop')
      await main.getByRole('link', { name: 'Deploy', exact: true }).click()
      await expect(stack.summary).toContainText('1 service will change', SLOW)
      await confirmPlan('Deploy shop')
      await expectShop(/\$1<.*Orders: 3/s)
      await open('Stacks', 'shop')
      await expect(screen.region('Version')).toContainText(/Live · \w+ Change the price/)
    })

    await test.step('5. Roll it back', async () => {
      await screen.tab('History').click()
      await main.getByRole('link', { name: 'Roll back to 1…' }).click()
      await confirmPlan('Roll back to revision 1')
      await expectShop(/\$12<.*Orders: 3/s)
    })

    await test.step('6. Back it up', () =>
      setUpBackups(screen, { folder: '~/backups', passphrase: 'correct horse battery staple' }))

    await test.step('7. Lose the orders, and restore them', async () => {
      await open('Services', 'shop_db')
      await main.getByRole('button', { name: 'Terminal', exact: true }).first().click()
      const terminal = page.locator('.xterm-rows')
      await expect(terminal).toContainText('#', SLOW)
      await page.keyboard.type("psql -U shop -c 'delete from orders'\n")
      await expect(terminal).toContainText('DELETE 3', SLOW)
      await expectShop(/Orders: 0/)

      await page
        .getByRole('navigation', { name: 'Cluster pages' })
        .getByRole('link', { name: 'Backups' })
        .click()
      await screen.button('Restore shop_db').click()
      const dialog = new ActionDialog(page)
      await dialog.root.getByRole('radio', { name: /^In place/ }).check()
      await dialog.typedName.fill('shop_db', SLOW)
      await dialog.confirm('Stop shop_db and restore')
      await screen.operations.expectDone('Restoring shop_db', SLOW.timeout)
      await expectShop(/Orders: 3/)
    })
  },
)
