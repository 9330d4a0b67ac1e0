// The first ten minutes: the demo has one problem, shows the main jobs, and contacts nothing.
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { z } from 'zod'
import { recordContacts } from '../../electron/recordContacts.ts'
import { connectToWindow } from '../../fixtures/settled.ts'
import { expect, test } from '../../fixtures/swarmdeck.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'
import { waitUntilLoaded } from '../../pages/demoRoutes.ts'
import { StackScreen } from '../../pages/stackScreen.ts'
import { Welcome } from '../../pages/welcome.ts'

const SAMPLES: Readonly<Record<string, string>> = {
  'nodes/:node': 'demo-node1',
  'services/:service': 'shop_web',
  'tasks/:task': '1',
  'stacks/:stack': 'shop',
  'apps/:app': 'shop_web',
  'storage/:volume': 'shop_uploads',
  'secret/:name': 'shop_payment-key',
  'config/:name': 'monitoring_prometheus-yml',
  'networks/:network': 'ingress',
}

/** Reads the route table as text, because importing it needs a bundler. */
function listRoutes(): string[] {
  const source = readFileSync(new URL('../../../src/renderer/routes.tsx', import.meta.url), 'utf8')
  const table = source.slice(source.indexOf('const clusterRoutes'), source.indexOf('const routes'))
  const paths = [...table.matchAll(/'([a-z][\w/:+?-]*)'/g)].map(([, path = '']) => path)
  // Revision IDs are random. The rollback opens that page.
  return paths
    .filter((path) => !path.endsWith(':revision'))
    .map((path) =>
      path.replace('/:tab?', '').replaceAll(/(\w+)\/:\w+/g, (parameter, parent: string) => {
        if (SAMPLES[parameter] === undefined) throw new Error(`Add a sample for ${parameter}.`)
        return `${parent}/${SAMPLES[parameter]}`
      }),
    )
}

test('the demo shows the main jobs, and contacts nothing', async ({ desktop, swarmdeck }) => {
  test.setTimeout(420_000)
  // With this setting, looking up registry credentials starts a process.
  mkdirSync(join(swarmdeck.home, '.docker'), { recursive: true })
  writeFileSync(join(swarmdeck.home, '.docker/config.json'), '{ "credsStore": "absent" }')
  const server = createServer((socket) => socket.destroy()).unref()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = z.object({ port: z.number() }).parse(server.address())

  const page = await swarmdeck.open()
  await expect(page.getByRole('button', { name: 'Open the demo swarm' })).toBeVisible()
  const listContacts = await recordContacts(await desktop.launch())
  const demo = await new Welcome(page).openDemo()
  const bell = page.getByRole('button', { name: /^\d+ problems?$/ })
  const fix = demo.button(/^Raise/)
  await expect(fix).toBeVisible()

  await test.step('every page and tab', async () => {
    const routes = new Set(listRoutes())
    expect(routes.size).toBeGreaterThan(30)
    for (const route of routes) {
      await demo.goTo(route)
      await waitUntilLoaded(page)
      const links = await demo.main
        .locator('[role=tab][data-href], nav a')
        .evaluateAll((all) => all.map((each) => each.getAttribute('data-href') ?? each.getAttribute('href')))
      for (const link of links) routes.add(/\/c\/[^/]+\/(.+)/.exec(link ?? '')?.[1] ?? route)
      await expect(bell, route).toHaveAccessibleName('1 problem')
      expect.soft(await listContacts(), route).toEqual([])
    }
    expect(routes).toContain('stacks/shop/history')
  })

  await test.step('servers, repositories and sites', async () => {
    await demo.goTo('nodes')
    await demo.button('Add a node…').click()
    await expect(demo.dialog.getByRole('button', { name: /^Over SSH/ })).toBeDisabled()
    await demo.dialog.getByRole('button', { name: 'Cancel' }).click()
    await demo.goTo('apps/+new')
    await page.getByRole('textbox', { name: 'Repository' }).fill(`http://127.0.0.1:${port}/shop.git`)
    await expect(demo.main).toContainText('does not connect to real servers')
    await demo.goTo('overview')
    await demo.main.getByRole('link', { name: /shop\.example\.test/ }).click()
    await expect(page.getByText('The demo does not open websites')).toBeVisible()
  })

  await test.step('the offered fix ends the problem', async () => {
    await fix.click()
    await expect(demo.dialog).toContainText('will keep this change')
    await new ActionDialog(page).confirm('Update shop_checkout')
    await demo.operations.expectDone('shop_checkout', 90_000)
    await expect(demo.operations.item('shop_checkout')).not.toContainText('not updated')
    await expect(demo.title).toHaveText('No problems')
  })

  await test.step('a rollback', async () => {
    const stack = new StackScreen(demo)
    await demo.goTo('stacks/shop/history')
    await expect(stack.revision(3)).toContainText('checkout: memory 256 → 512 MiB')
    await stack.revision(1).getByRole('link', { name: 'Roll back to 1…' }).click()
    await expect(stack.field('shop_checkout', 'image')).toContainText('3.1.4')
    await demo.button('Roll back to revision 1').click()
    await expect(stack.outcome).toHaveAttribute('data-state', 'converged', { timeout: 90_000 })
    await demo.goTo('services/shop_checkout')
    await expect(demo.main).toContainText('3.1.4')
  })

  await test.step('the share and the tested backup', async () => {
    await demo.goTo('storage/+shares')
    await expect(demo.main).toContainText('nas.example.test:/srv/uploads')
    await demo.goTo('storage/shop_uploads')
    await expect(demo.main).toContainText('nas.example.test')
    await expect(demo.main).toContainText('shop_web')
    await demo.goTo('backups')
    await expect(
      demo.main.getByRole('row').filter({ hasText: 'auth_db' }).locator('[data-column=tested]'),
    ).toContainText('ago')
    await demo.goTo('overview')
    await expect(demo.title).toHaveText('No problems')
  })

  expect(await listContacts()).toEqual([])
  expect(desktop.openedExternally()).toEqual([])

  await test.step('a request outside the demo connects, and is recorded', async () => {
    const { client } = await connectToWindow(page, { exec: async () => '' })
    const endpoint = {
      kind: 'ssh',
      host: 'localhost',
      port,
      user: 'ada',
      auth: { kind: 'password', password: 'x' },
    } as const
    await client.connections.test({ name: 'real', endpoint }).catch(() => {})
    await expect(client.apps.refs({ url: `http://127.0.0.1:${port}/shop.git` })).rejects.toThrow()
    expect(await listContacts()).toEqual(
      expect.arrayContaining(['GETADDRINFOREQWRAP', 'TCPCONNECTWRAP', 'PROCESSWRAP']),
    )
  })
  server.close()
})

test('a rollback alone ends the problem, also in a zoomed window', async ({ swarmdeck }) => {
  const page = await swarmdeck.open()
  const demo = await new Welcome(page).openDemo()
  const stack = new StackScreen(demo)
  await expect(demo.button(/^Raise/)).toBeVisible()
  // A window of 1360 pixels at 207%.
  await page.setViewportSize({ width: 657, height: 420 })
  await demo.goTo('stacks/shop/history')
  await stack
    .revision(1)
    .getByRole('rowheader')
    .evaluate((cell) => cell.scrollIntoView())
  const rollBack = stack.revision(1).getByRole('link', { name: 'Roll back to 1…' })
  await expect(rollBack).toBeInViewport({ ratio: 0.9 })
  await rollBack.click()
  await demo.button('Roll back to revision 1').click()
  await expect(stack.outcome).toHaveAttribute('data-state', 'converged', { timeout: 90_000 })
  await demo.goTo('overview')
  await expect(demo.title).toHaveText('No problems')
})
