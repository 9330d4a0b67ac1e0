// Follows a Git checkout from its folder to a domain with HTTPS, behind a real Traefik and a test certificate authority.
import { execFileSync, spawnSync } from 'node:child_process'
import { appendFileSync, cpSync } from 'node:fs'
import { join } from 'node:path'
import { startAuthorities, visitDomain } from '#testing/apps/certificateAuthorities.ts'
import { hasTraefik } from '#testing/apps/traefikBinary.ts'
import { makeTraefikImage } from '#testing/apps/traefikImage.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import { trustHosts } from '../../fixtures/connect.ts'
import { expect, test } from '../../fixtures/machines.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'
import { Cluster } from '../../pages/cluster.ts'
import { countClicks } from '../../pages/countClicks.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const root = join(import.meta.dirname, '../../..')
const longTimeout = { timeout: 180_000 }

// Without IPVS, the lab needs a host port and dnsrr.
const files = {
  'compose.yaml': `name: shop
services:
  migrate:
    build: .
    entrypoint: [sh, /migrate.sh]
    healthcheck: { disable: true }
  web:
    build: .
    restart: always
    stop_grace_period: 1s
    ports: [{ target: 8000, published: 8080, mode: host }]
    deploy: { endpoint_mode: dnsrr }
    depends_on:
      migrate: { condition: service_completed_successfully }
`,
  Dockerfile: `FROM registry.lab:5000/web:1.0
COPY migrate.sh /
COPY index.html /site/
HEALTHCHECK --interval=1s CMD ["busybox", "wget", "-qO-", "127.0.0.1:8000"]
ENTRYPOINT ["busybox", "httpd", "-f", "-p", "8000", "-h", "/site"]
`,
  'migrate.sh': 'echo migrated\n',
  'index.html': 'Shop 1\n',
}

test.use({ hosts: { hosts: 2, managers: 1 } })

test(
  'a checkout gets a domain, which outlasts new commits, a rollback and another clone',
  { tag: '@lab' },
  async ({ machines, swarmdeck, desktop }) => {
    test.skip(!hasTraefik, 'needs Traefik')
    test.setTimeout(900_000)
    const node1 = machines.address('node1')
    const send = (input: string | Uint8Array, ...args: string[]) =>
      execFileSync(join(root, 'e2e/lab/lab.sh'), args, {
        env: { ...process.env, LAB: machines.folder },
        encoding: 'utf8',
        input,
      })
    const hosts = `${node1} shop.test store.test`
    await makeTraefikImage(await startAuthorities(send, machines.address('node2'), hosts), send)
    const expectSite = (domain: string, text: string) =>
      expect
        .poll(() => visitDomain(node1, domain).catch(String), { timeout: 60_000 })
        .toEqual({ status: 200, text, issuer: expect.stringContaining('Pebble') })

    const folder = join(swarmdeck.home, 'checkout')
    const repository = new TestRepository(folder)
    const commit = (subject: string, changed: Readonly<Record<string, string>>) =>
      `${repository.commit(subject, changed).slice(0, 7)} ${subject}`
    const first = commit('Open the shop', files)
    trustHosts(swarmdeck, machines, 'node1', 'node2')
    const id = await swarmdeck.save({ name: 'lab', endpoint: machines.ssh('node1') })
    const app = await desktop.launch()
    // Playwright cannot operate native dialogs.
    await app.evaluate(({ dialog }, path) => {
      dialog.showOpenDialog = () => Promise.resolve({ canceled: false, filePaths: [path] })
    }, folder)
    const screen = await new Cluster(swarmdeck, id).open()
    const { main, page } = screen
    const stack = new StackScreen(screen)
    const deploy = async (state: string) => {
      await expect(stack.summary).toBeVisible(longTimeout)
      await stack.deploy('shop')
      await expect(stack.outcome).not.toHaveAttribute('data-state', 'running', longTimeout)
      await expect(stack.outcome).toHaveAttribute('data-state', state, { timeout: 1 })
    }
    const deployFolder = async (state: string) => {
      await screen.goTo('stacks/shop')
      await main.getByRole('link', { name: 'Deploy', exact: true }).click()
      await deploy(state)
      await screen.goTo('stacks/shop')
    }
    const clicks = await countClicks(page)

    await test.step('from the folder to HTTPS in four clicks and two fields', async () => {
      await page.getByRole('link', { name: 'Deploy', exact: true }).first().click()
      await main.getByRole('button', { name: /^Folder/ }).click()
      await main.getByRole('textbox', { name: 'Domain' }).fill('shop.test')
      await main.getByRole('textbox', { name: 'Email for Let’s Encrypt' }).fill('ops@lab.test')
      await expect(main.getByText('No DNS record yet')).toBeVisible()
      await screen.button('Review and deploy').click()
      await deploy('converged')
      expect(await clicks()).toBe(4)
      await expectSite('shop.test', 'Shop 1')
      await screen.goTo('stacks/shop')
      await expect(screen.region('Version')).toContainText(`Live · ${first}`)
      await expect(screen.region('Address')).toContainText('shop.test')
    })

    const second = commit('Gift cards', { 'index.html': 'Shop 2\n' })
    await test.step('a new commit is live after two clicks', async () => {
      await deployFolder('converged')
      expect(await clicks()).toBe(6)
      await expect(screen.region('Version')).toContainText(`Live · ${second}`)
      await expectSite('shop.test', 'Shop 2')
    })

    await test.step('a failed migration leaves that commit live', async () => {
      commit('Coupons', { 'index.html': 'Shop 3\n', 'migrate.sh': 'echo no such table; exit 1\n' })
      await deployFolder('failed')
      await expect(screen.region('Version')).toContainText(`Live · ${second}`)
      await expect(main.getByText('Down', { exact: true })).toBeHidden()
      await expectSite('shop.test', 'Shop 2')
    })

    await test.step('a changed domain stays after a rollback, as does the migration’s output', async () => {
      await screen.button('Edit address…').click()
      const dialog = new ActionDialog(page)
      await dialog.root.getByRole('textbox', { name: 'Domain' }).fill('https://store')
      await expect(dialog.root.getByText('Enter a domain')).toBeVisible()
      await dialog.root.getByRole('textbox', { name: 'Domain' }).fill('store.test')
      await expect(dialog.root.getByText(/Traefik will route store.test/)).toBeVisible()
      await dialog.root.getByRole('button', { name: 'Deploy shop' }).click()
      await expectSite('store.test', 'Shop 2')
      await expect(screen.region('Last deploy')).toContainText(`Done · ${second}`, longTimeout)

      await screen.goTo('stacks/shop/history')
      await stack.revision(1).getByRole('link', { name: 'Roll back to 1…' }).click()
      await expect(stack.summary).toBeVisible(longTimeout)
      await screen.button('Roll back to revision 1').click()
      await expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)
      await expectSite('store.test', 'Shop 1')
      await screen.goTo('stacks/shop/history')
      await expect(stack.revision(5)).toContainText(/Live.*Rolled back to 1/)
      await screen.button('Log of revision 3').click()
      await expect(page.getByRole('log')).toContainText('no such table')
    })

    await test.step('swarmdeck up from another clone keeps the domain', async () => {
      const fourth = commit('Fix the migration', { 'migrate.sh': files['migrate.sh'] })
      const clone = join(swarmdeck.home, 'clone')
      cpSync(folder, clone, { recursive: true })
      appendFileSync(join(swarmdeck.home, '.ssh/config'), `IdentityFile ${machines.key}\n`)
      const up = spawnSync(
        process.execPath,
        [join(root, 'out/main/cli.js'), 'up', '-H', `ssh://root@${node1}`],
        {
          env: { PATH: process.env['PATH'], HOME: swarmdeck.home },
          cwd: clone,
          encoding: 'utf8',
        },
      )
      expect(up.stdout + up.stderr).toContain('Revision 6 is live at https://store.test')
      await expectSite('store.test', 'Shop 3')
      await screen.goTo('stacks/shop')
      await expect(screen.region('Version')).toContainText(`Live · ${fourth}`)
    })
  },
)
