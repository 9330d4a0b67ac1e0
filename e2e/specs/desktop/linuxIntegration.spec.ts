// Tests how the app integrates with a Linux desktop: the keyring, notifications and autostart. Also tests
// Chromium's network stack.
import { once } from 'node:events'
import { existsSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import { stripTypeScriptTypes } from 'node:module'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { mergeTests } from '@playwright/test'
import packageJson from '../../../package.json' with { type: 'json' }
import { createAlertStore } from '../../../src/main/features/alerts/alertStore.ts'
import type { SafeStorage } from '#core/store/keychain.ts'
import { openDatabase } from '#core/store/database.ts'
import { DesktopApp } from '../../electron/desktopApp.ts'
import { electronFlags } from '../../electron/session.ts'
import { hasName, test as withBus } from '../../fixtures/bus.ts'
import { test as base, expect } from '../../fixtures/cluster.ts'
import { stop } from '../../fixtures/browserHost.ts'
import { Screen } from '../../pages/cluster.ts'
import { NativeUi } from '../../pages/nativeUi.ts'
import { StackScreen } from '../../pages/stackScreen.ts'
import { isLinux } from '#testing/platform/needs.ts'

interface Fixtures {
  /** Starts a web server on loopback and resolves to its origin. */
  serve: (listener: RequestListener) => Promise<string>
  /** Writes a small Electron app and returns its folder. */
  writeApp: (manifest: object, source: string) => string
  /**
   * Creates a variant of the app with extra package.json fields. This variant uses the system keyring, which
   * Playwright normally disables.
   */
  customApp: (manifest?: object) => DesktopApp
}

const test = mergeTests(base, withBus).extend<Fixtures>({
  serve: async ({}, provide) => {
    const stops: Array<() => void> = []
    await provide(async (listener) => {
      const server = createServer(listener).listen(0, '127.0.0.1')
      stops.push(() => server.close().closeAllConnections())
      await once(server, 'listening')
      // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- TCP servers return an AddressInfo
      return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    })
    for (const each of stops) each()
  },
  writeApp: async ({ desktop, folders }, provide) => {
    await provide((manifest, source) => {
      const folder = mkdtempSync(join(folders.home, 'app-'))
      const content = { version: '0.1.0', type: 'module', ...manifest, main: 'index.js' }
      writeFileSync(join(folder, 'package.json'), JSON.stringify(content))
      writeFileSync(join(folder, 'index.js'), source)
      desktop.session.giveToUser(join(folders.home, '..'))
      return folder
    })
  },
  customApp: async ({ desktop: { session }, folders, writeApp }, provide) => {
    const source = `import { app } from 'electron'
      app.commandLine.removeSwitch('password-store')
      await import(${JSON.stringify(join(session.appDir, packageJson.main))})`
    let app: DesktopApp | undefined
    await provide((manifest) => {
      const appDir = writeApp({ ...packageJson, ...manifest }, source)
      return (app = new DesktopApp({ ...session, appDir }, { folders }))
    })
    await app?.stop()
  },
})

test.skip(!isLinux, 'needs a Linux desktop')

test('a draft survives a crash and a quit, and its password is never on disk in plain text', async ({
  customApp,
  cluster,
  bus,
  folders,
}) => {
  test.setTimeout(300_000)
  const password = 'correct-horse-battery'
  const findPassword = () =>
    readdirSync(folders.data, { recursive: true, withFileTypes: true })
      .filter((each) => each.isFile())
      .map((each) => join(each.parentPath, each.name))
      .filter((path) => {
        try {
          const content = readFileSync(path)
          // Chromium stores some text as UTF-16.
          return content.includes(password) || content.includes(password, 0, 'utf16le')
        } catch (error) {
          // Chromium renames its temporary files at any time.
          if (existsSync(path)) throw error
          return false
        }
      })
  bus.start('gnome-keyring-daemon', '--foreground', '--unlock', '--components=secrets').stdin?.end('password')
  await expect.poll(hasName(bus, 'org.freedesktop.secrets')).toBe(true)
  const desktop = customApp()
  const start = async (path: string) => {
    const app = await desktop.launch({ env: bus.env })
    const screen = new Screen(await desktop.open(`/c/${cluster.id}/${path}`), cluster.id)
    return { app, screen, stack: new StackScreen(screen) }
  }

  const first = await start('deploy')
  await first.screen.button(/^Compose file/).click()
  await first.stack.name.fill('blog')
  await first.stack.write(
    `services: { web: { image: nginx, environment: { A: ${password}, B: "\${DB_PASSWORD}" } } }`,
  )
  await first.screen.main.getByLabel('DB_PASSWORD', { exact: true }).fill(password)
  // Drafts are saved in order, so the stack's draft is on disk once the service's draft is.
  await first.screen.goTo('services/new')
  await first.screen.main.getByRole('textbox', { name: 'Image', exact: true }).fill(password)
  await expect(first.screen.main).toContainText('draft saved')
  await desktop.kill()
  expect(findPassword()).toEqual([])

  const second = await start('services/new')
  await expect(second.screen.main.getByRole('textbox', { name: 'Image', exact: true })).toHaveValue(password)
  await second.screen.page.evaluate(() => (location.hash = '/'))
  await second.screen.region('Drafts').getByRole('link', { name: 'New stack' }).click()
  await expect(second.screen.main.getByRole('status', { name: 'Draft' })).toContainText('restored')
  await expect(second.stack.code).toContainText(password)
  await expect(second.screen.main.getByLabel('DB_PASSWORD', { exact: true })).toHaveValue(password)
  const native = await NativeUi.attach(second.app)
  const exited = once(second.app.process(), 'exit')
  await second.stack.name.fill('wiki')
  await native.clickMenuItem('Quit Swarmdeck')
  await exited
  expect(findPassword()).toEqual([])

  const third = await start('stacks/+new?step=plan')
  await expect(third.stack.summary).toBeVisible()
  await third.stack.deploy('wiki')
  await expect(third.stack.outcome).toHaveAttribute('data-state', 'converged', { timeout: 60_000 })
  await desktop.kill()

  const fourth = await start('stacks/wiki/edit')
  await expect(fourth.stack.code).toContainText('nginx')
  await expect(fourth.screen.main).not.toContainText(/draft/i)
})

test('saving secrets requires a keyring, and uses the same keyring entry as the first release', async ({
  customApp,
  cluster,
  bus,
  serve,
  writeApp,
}) => {
  const desktop = customApp()
  const openAlerts = async () =>
    new Screen(await desktop.open(`/c/${cluster.id}/automation/alerts`), cluster.id)
  const received: string[] = []
  const origin = await serve((request, response) => {
    received.push(request.url ?? '')
    response.end()
  })
  await desktop.launch({ env: bus.env })
  await expect((await desktop.open('/settings')).getByRole('main')).toContainText(
    'No unlocked keyring was found',
  )
  await desktop.stop()

  bus.start('gnome-keyring-daemon', '--foreground', '--unlock', '--components=secrets').stdin?.end('password')
  await expect.poll(hasName(bus, 'org.freedesktop.secrets')).toBe(true)
  // Encrypt a secret as the first release did. That release had no productName, so Electron named its
  // keychain entry after the package (`swarmdeck`). The current app must still be able to decrypt the secret.
  const released = writeApp(
    { name: 'swarmdeck' },
    `import { app, safeStorage } from 'electron'
        app.whenReady().then(async () => {
          const encrypt = safeStorage.encryptStringAsync ?? safeStorage.encryptString
          process.stdout.write((await encrypt.call(safeStorage, 'hunter2')).toString('hex'), () => app.quit())
        })`,
  )
  const sealed = await text(bus.start(desktop.session.runtime.executable, released, ...electronFlags).stdout!)

  const app = await desktop.launch({ env: bus.env })
  const { main, dialog } = await openAlerts()
  await main.getByRole('button', { name: 'Add…' }).click()
  await dialog.getByText('Webhook', { exact: true }).click()
  await dialog.getByRole('textbox', { name: 'Name' }).fill('ops')
  await dialog.getByRole('textbox', { name: 'Address' }).fill(`${origin}/secret-hook`)
  await dialog.getByRole('button', { name: 'Add', exact: true }).click()
  await expect(main.getByRole('list', { name: 'Channels' })).toContainText('ops')
  const opened = await app.evaluate(async ({ app: { name }, safeStorage }, hex) => {
    const storage = safeStorage as SafeStorage
    const bytes = Buffer.from(hex, 'hex')
    return [
      name,
      'decryptStringAsync' in storage
        ? (await storage.decryptStringAsync(bytes)).result
        : storage.decryptString(bytes),
    ]
  }, sealed)
  expect(opened).toEqual(['Swarmdeck', 'hunter2'])
  await desktop.stop()

  await desktop.launch({ env: bus.env })
  await (await openAlerts()).main.getByRole('button', { name: /test/ }).click()
  await expect.poll(() => received).toEqual(['/secret-hook'])
})

test('an alert sets the app badge and shows a notification that opens the cluster when clicked', async ({
  desktop,
  cluster,
  docker,
  folders,
  bus,
}) => {
  const database = openDatabase(folders.data)
  createAlertStore(database).updateSettings(({ rules, channels }) => ({
    rules: rules.map((rule) => ({ ...rule, on: rule.id === 'service', minutes: 0 })),
    channels,
  }))
  database.close()
  let notifications = ''
  const dunst = bus.start('dunst', '-print')
  dunst.stdout?.on('data', (chunk: Buffer) => (notifications += chunk.toString()))
  await expect.poll(hasName(bus, 'org.freedesktop.Notifications')).toBe(true)
  const app = await desktop.launch({ env: bus.env })
  const { page, main } = await cluster.open('nodes')
  await expect(main).toContainText('node3')
  // The test desktop has no dock to show the badge, so record the badge count in an environment variable.
  await app.evaluate(({ app: electronApp }) => {
    electronApp.setBadgeCount = (count) => Boolean((process.env.BADGE = String(count)))
  })
  const failInBackground = async (service: string) => {
    await app.evaluate(({ BrowserWindow }) => BrowserWindow.getAllWindows()[0]?.minimize())
    await docker.run(service, 'nginx:1.27', '--no-resolve-image', '--constraint', 'node.hostname==nowhere')
  }

  await failInBackground('first')
  await expect.poll(() => notifications, { timeout: 90_000 }).toContain('first')
  await expect.poll(() => app.evaluate(() => process.env.BADGE)).toBe('1')
  bus.start('dunstctl', 'action', '0')
  await expect(page).toHaveURL(/\/overview$/)
  await expect
    .poll(() => app.evaluate(({ BrowserWindow }) => BrowserWindow.getAllWindows()[0]?.isMinimized()))
    .toBe(false)

  await test.step('without a notification service, the page says so', async () => {
    await stop(dunst)
    await failInBackground('second')
    await expect(page.getByRole('region', { name: 'Notices' })).toContainText('second', { timeout: 90_000 })
  })
})

test('"start at login" writes an autostart entry that launches the app hidden', async ({
  desktop,
  folders,
}) => {
  const entry = join(folders.home, '.config', 'autostart', 'swarmdeck.desktop')
  const toggle = (await desktop.open('/settings')).getByLabel('Start at login')
  await toggle.click()
  await expect(toggle).toBeChecked()
  expect(readFileSync(entry, 'utf8')).toContain(`"--data=${folders.data}" "--hidden"`)
  await toggle.click()
  await expect.poll(() => existsSync(entry)).toBe(false)
  await desktop.stop()

  // The test display has no system tray, so the app shows a minimized window instead of a tray icon.
  const app = await desktop.launch({ args: ['--hidden'] })
  const minimized = () =>
    app.evaluate(({ BrowserWindow }) => BrowserWindow.getAllWindows().map((each) => each.isMinimized()))
  expect(await minimized()).toEqual([])
  await expect.poll(minimized).toEqual([true])
})

test('"Check for Updates" compares the app version with the latest release', async ({ customApp, serve }) => {
  let latest: string | null = null
  const origin = await serve((_request, response) => {
    response.writeHead(latest === null ? 404 : 302, { location: `/releases/tag/${latest}` }).end()
  })
  const release = customApp({ releasePage: `${origin}/releases` })
  await release.open()
  const native = await NativeUi.attach(await release.launch())
  const check = async (tag: string | null, button: string) => {
    latest = tag
    await native.clickMenuItem('Check for Updates…')
    return await native.answer(button)
  }
  expect(await check(null, 'Close')).toMatch(/Could not check[^]*HTTP 404/)
  expect(await check('v0.0.9', 'OK')).toContain('up to date')
  expect(await check('v10.0.0', 'Open Release Page')).toContain('10.0.0 is available')
  await expect.poll(() => release.openedExternally()).toEqual([`${origin}/releases`])
})

test('fetch behaves the same with Chromium’s network stack as in Node.js', async ({
  desktop,
  folders,
  serve,
  writeApp,
}) => {
  let count = 0
  const other = await serve((request, response) => response.end(request.headers.authorization ?? 'anonymous'))
  const origin = await serve((request, response) => {
    if (request.url === '/redirect') response.writeHead(307, { location: other }).end()
    else if (request.url === '/login')
      response.writeHead(401, { 'www-authenticate': 'Basic realm="x"' }).end('no')
    else if (request.url === '/cut')
      response
        .writeHead(200, { 'content-length': 9000 })
        .write('x'.repeat(4000), () => setTimeout(() => response.destroy(), 200))
    else if (request.url === '/hang') response.writeHead(200).write('x'.repeat(4000))
    else {
      response.writeHead(200, { 'cache-control': 'max-age=600', 'set-cookie': 'a=b' })
      response.end(
        `${(count += 1)} ${request.headers.cookie ?? 'no cookie'} ${request.headers['content-length'] ?? 0}`,
      )
    }
  })
  const closed = createServer().listen(0, '127.0.0.1')
  await once(closed, 'listening')
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- TCP servers return an AddressInfo
  const refusing = `http://127.0.0.1:${(closed.address() as AddressInfo).port}`
  closed.close()

  /** Runs twice: in this process with Node's `fetch`, and in Electron's main process. */
  const probe = async (_: unknown, urls: { origin: string; refusing: string }) => {
    const outcome = (url: string, init?: RequestInit) =>
      fetch(url, init)
        .then(async (response) => `${response.status} ${await response.text()}`)
        .catch((error: Error & { cause?: { code?: string } }) =>
          error.cause?.code === 'ECONNREFUSED' ? `${error.name} ECONNREFUSED` : error.name,
        )
    const signed = { host: new URL(urls.origin).host, 'content-length': '4' }
    return [
      await outcome(urls.origin),
      await outcome(urls.origin),
      await outcome(urls.origin, { method: 'PUT', body: 'data', headers: signed }),
      await outcome(`${urls.origin}/redirect`, { headers: { authorization: 'Bearer secret' } }),
      await outcome(`${urls.origin}/redirect`, { redirect: 'error' }),
      await outcome(`${urls.origin}/login`),
      await outcome(`${urls.origin}/cut`),
      await outcome(`${urls.origin}/hang`, { signal: AbortSignal.timeout(1500) }),
      await outcome(urls.refusing),
      await outcome('file:///etc/hostname'),
    ]
  }
  const expected = await probe(null, { origin, refusing })
  expect(expected.slice(0, 4)).toEqual([
    '200 1 no cookie 0',
    '200 2 no cookie 0',
    '200 3 no cookie 4',
    '200 anonymous',
  ])

  count = 0
  const source = readFileSync(new URL('../../../src/main/desktop/systemFetch.ts', import.meta.url), 'utf8')
  const appDir = writeApp(
    { name: 'fetch' },
    `${stripTypeScriptTypes(source)}\nglobalThis.fetch = systemFetch`,
  )
  const electron = new DesktopApp({ ...desktop.session, appDir }, { folders })
  try {
    const app = await electron.launch()
    await app.evaluate((modules) => modules.app.whenReady())
    expect(await app.evaluate(probe, { origin, refusing })).toEqual(expected)
  } finally {
    await electron.stop()
  }
})
