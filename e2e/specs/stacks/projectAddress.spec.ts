// Two services of a project share a domain behind a real Traefik. The visitor verifies the certificate.
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { readRoot, startAuthorities } from '#testing/apps/certificateAuthorities.ts'
import { hasTraefik } from '#testing/apps/traefikBinary.ts'
import { makeTraefikImage } from '#testing/apps/traefikImage.ts'
import { writeFiles } from '#testing/stacks/writeFiles.ts'
import { trustHosts } from '../../fixtures/connect.ts'
import { expect, test } from '../../fixtures/machines.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'
import { Cluster } from '../../pages/cluster.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const longTimeout = { timeout: 180_000 }

// Each service answers / and /api/ with its name. Without IPVS, the lab needs dnsrr.
const service = (name: string) => `  ${name}:
    image: registry.lab:5000/web:1.0
    entrypoint: [sh, -c, 'mkdir -p /tmp/api && echo ${name} | busybox tee /tmp/index.html /tmp/api/index.html && exec busybox httpd -f -p 8000 -h /tmp']
    expose: [8000]
    restart: always
    stop_grace_period: 1s
    deploy: { endpoint_mode: dnsrr }
`

test.use({ hosts: { hosts: 2, managers: 1 } })

test(
  '/ and /api of one domain go to two services, one behind a password',
  { tag: '@lab' },
  async ({ machines, swarmdeck, desktop }) => {
    test.skip(!hasTraefik, 'needs Traefik')
    test.setTimeout(600_000)
    const node1 = machines.address('node1')
    const send = (input: string | Uint8Array, ...args: string[]) =>
      execFileSync(join(import.meta.dirname, '../../lab/lab.sh'), args, {
        env: { ...process.env, LAB: machines.folder },
        encoding: 'utf8',
        input,
      })
    const hosts = `${node1} shop.test www.shop.test`
    const authorities = await startAuthorities(send, machines.address('node2'), hosts)
    await makeTraefikImage(authorities, send)
    const ca = await readRoot(authorities)
    async function visit(url: string, auth?: string) {
      const { hostname, pathname, search } = new URL(url)
      const target = {
        host: node1,
        servername: hostname,
        path: pathname + search,
        headers: { host: hostname },
      }
      const request = get({ ...target, ca, auth, agent: false, signal: AbortSignal.timeout(10_000) })
      const response: IncomingMessage = (await once(request, 'response'))[0]
      return { ...response.headers, status: response.statusCode, text: (await text(response)).trim() }
    }
    const poll = (url: string, auth?: string) =>
      expect.poll(() => visit(url, auth).catch((error: Error) => ({ error })), { timeout: 60_000 })

    const folder = join(swarmdeck.home, 'shop')
    writeFiles(folder, { 'compose.yaml': `name: shop\nservices:\n${service('web')}${service('api')}` })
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
    const web = page.getByRole('group', { name: 'Address of web' })
    const api = page.getByRole('group', { name: 'Address of api' })
    const password = api.getByLabel('Password', { exact: true })

    await test.step('the first deploy has both addresses', async () => {
      await page.getByRole('link', { name: 'Deploy', exact: true }).first().click()
      await main.getByRole('button', { name: /^Folder/ }).click()
      await page
        .getByRole('group', { name: /^Address of/ })
        .getByLabel('Service', { exact: true })
        .click()
      await page.getByRole('option', { name: 'web' }).click()
      await web.getByRole('textbox', { name: 'Domain' }).fill('shop.test, www.shop.test')
      await web.getByLabel('Redirect the other domains to shop.test').check()
      await screen.button('Add another service').click()
      await api.getByRole('textbox', { name: 'Domain' }).fill('shop.test')
      await api.getByRole('textbox', { name: 'Path' }).fill('/api')
      await api.getByLabel('Require a password').check()
      await expect(api.getByText('Enter a password.')).toBeVisible()
      await password.fill('open $esame')
      await api.getByRole('button', { name: /response header/ }).click()
      await api.getByLabel('Key of response header 1').fill('X-Frame-Options')
      await api.getByLabel('Value of response header 1').fill('DENY')
      await main.getByRole('textbox', { name: 'Email for Let’s Encrypt' }).fill('ops@lab.test')
      await screen.button('Review and deploy').click()
      await expect(stack.summary).toBeVisible(longTimeout)
      await stack.deploy('shop')
      await expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)

      await poll('https://shop.test/').toMatchObject({ status: 200, text: 'web' })
      await poll('https://www.shop.test/a?b=c').toMatchObject({
        status: 302,
        location: 'https://shop.test/a?b=c',
      })
      expect(await visit('https://shop.test/api/')).toMatchObject({ status: 401 })
      expect(await visit('https://shop.test/api/', 'admin:wrong')).toMatchObject({ status: 401 })
      expect(await visit('https://shop.test/api/', 'admin:open $esame')).toMatchObject({
        text: 'api',
        'x-frame-options': 'DENY',
      })
      const stored = send('', 'exec', 'node1', 'sh', '-c', 'docker service inspect $(docker service ls -q)')
      expect(stored).not.toContain('esame')
    })

    const edit = async (change: () => Promise<void>, sentence: RegExp) => {
      await screen.goTo('stacks/shop')
      await screen.button('Edit address…').click()
      const dialog = new ActionDialog(page)
      await change()
      await expect(dialog.root.getByText(sentence)).toBeVisible(longTimeout)
      await dialog.root.getByRole('button', { name: /^Deploy/ }).click()
      await expect(dialog.root).toBeHidden()
      await expect(screen.region('Last deploy')).toContainText('Done', longTimeout)
    }

    await test.step('another change keeps the password', async () => {
      await edit(
        () => api.getByLabel('Value of response header 1').fill('SAMEORIGIN'),
        /must sign in as admin/,
      )
      await poll('https://shop.test/api/', 'admin:open $esame').toMatchObject({
        'x-frame-options': 'SAMEORIGIN',
      })
      expect(await visit('https://shop.test/api/')).toMatchObject({ status: 401 })
    })

    await test.step('the password is removed after a warning', async () => {
      await edit(() => api.getByLabel('Require a password').uncheck(), /will no longer ask for a password/)
      await poll('https://shop.test/api/').toMatchObject({ status: 200, text: 'api' })
    })
  },
)
