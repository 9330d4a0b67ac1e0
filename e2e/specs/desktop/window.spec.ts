// Tests the window's sandbox and its menu. Starting Electron is slow, so each test checks several things.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from '../../fixtures/cluster.ts'
import { NativeUi } from '../../pages/nativeUi.ts'
import { isLinux } from '#testing/platform/needs.ts'

test(
  'the page is sandboxed, and the first launch makes no network requests',
  { tag: '@core' },
  async ({ desktop, folders }) => {
    const netLog = join(folders.home, 'net.json')
    const app = await desktop.launch({ args: [`--log-net-log=${netLog}`] })
    const page = await desktop.open()
    await expect(page.getByRole('button', { name: 'Open the demo swarm' })).toBeVisible()

    await test.step('it is sandboxed, and has only the IPC bridge', async () => {
      const pid = await app.evaluate(({ webContents }) =>
        webContents.getAllWebContents()[0]?.getOSProcessId(),
      )
      // Check that the process is sandboxed. `Seccomp: 2` means that system calls are filtered. A second number
      // after `NSpid` means that the process has its own PID namespace.
      if (isLinux) {
        expect(readFileSync(`/proc/${pid}/status`, 'utf8')).toMatch(/^NSpid:\s+\d+\s+\d+[^]*^Seccomp:\s+2$/m)
      }
      expect(await page.evaluate('[typeof require, typeof process, Object.keys(swarmdeckWire)]')).toEqual([
        'undefined',
        'undefined',
        ['send', 'onFrame', 'onClosed', 'getPath'],
      ])
    })

    await test.step('it runs no inline script, and reads no file outside its assets', async () => {
      const violated = await page.evaluate(
        () =>
          new Promise((resolve) => {
            document.addEventListener('securitypolicyviolation', (event) => resolve(event.effectiveDirective))
            document.head.append(Object.assign(document.createElement('script'), { textContent: '0' }))
          }),
      )
      expect(violated).toBe('script-src-elem')
      const outside = ['app://elsewhere/', 'app://swarmdeck/assets/%2e%2e%2f%2e%2e%2fpackage.json']
      const statuses = await app.evaluate(
        ({ net }, urls) => Promise.all(urls.map(async (url) => (await net.fetch(url)).status)),
        outside,
      )
      expect(statuses).toEqual([404, 404])
    })

    await test.step('it may write to the clipboard, and nothing else', async () => {
      const states = await page.evaluate<string[]>(`Promise.all(
      ['clipboard-write', 'clipboard-read', 'geolocation', 'notifications'].map(
        async (name) => (await navigator.permissions.query({ name })).state))`)
      expect(states).toEqual(['granted', 'denied', 'denied', 'denied'])
    })

    await test.step('web links open in the browser, and other links nowhere', async () => {
      if (!isLinux) return
      const web = ['http://localhost:8080/', 'https://localhost:8443/']
      for (const url of ['file:///etc/hostname', 'smb://localhost/share', 'app://swarmdeck.test/', web[0]]) {
        await page.evaluate((target) => void window.open(target), url)
      }
      await page.evaluate((target) => location.assign(target), web[1]!)
      await expect.poll(() => desktop.openedExternally().sort()).toEqual(web)
      expect(app.windows().map((each) => each.url())).toEqual(['app://swarmdeck/#/'])
    })

    await test.step('a foreign page in the window gets no reply', async () => {
      await app.evaluate(({ webContents }) =>
        webContents.getAllWebContents()[0]?.loadURL('data:text/html,foreign'),
      )
      await page.evaluate(`swarmdeckWire.send('id', '{"v":1,"kind":"call","id":1,"method":"app.info"}')`)
      await expect.poll(() => desktop.log()).toContain('Refused an IPC frame from an untrusted sender')
    })

    await desktop.stop()
    const requests = readFileSync(netLog, 'utf8').match(/"(?:url|host)":"[^"]*"/g) ?? []
    expect(requests.filter((each) => !/"(app|data):/.test(each))).toEqual([])
  },
)

test(
  'handles menu commands, additional windows and a crashed page',
  { tag: '@core' },
  async ({ desktop, cluster }) => {
    const { page, dialog, main } = await cluster.open('automation/alerts')
    const app = await desktop.launch()
    const native = await NativeUi.attach(app)

    await test.step('a command channel needs consent outside the page', async () => {
      await main.getByRole('button', { name: 'Add…' }).click()
      await dialog.getByText('Command', { exact: true }).click()
      await dialog.getByRole('textbox', { name: 'Name' }).fill('On call')
      await dialog.getByRole('textbox', { name: 'Command' }).fill('echo s3cret')
      await dialog.getByRole('button', { name: 'Add', exact: true }).click()
      expect(await native.answer('Cancel')).toContain('echo s3cret')
      await expect(dialog.getByRole('alert')).toBeVisible()
      await dialog.getByRole('button', { name: 'Add', exact: true }).click()
      await native.answer('Allow')
      await expect(main.getByRole('list', { name: 'Channels' }).getByRole('listitem')).toHaveCount(1)
    })

    await test.step('menu commands reach the page', async () => {
      await native.clickMenuItem('Settings…')
      await expect(page).toHaveURL(/#\/settings$/)
      await native.clickMenuItem('Back')
      await expect(page).toHaveURL(/\/alerts$/)
    })

    await test.step('the color scheme also applies to the menu bar', async () => {
      await native.clickMenuItem('Settings…')
      await main.getByRole('radiogroup', { name: 'Color scheme' }).getByText('Dark').click()
      await expect.poll(() => app.evaluate(({ nativeTheme }) => nativeTheme.themeSource)).toBe('dark')
    })

    await test.step('diagnostics name the versions, but no cluster and no secret', async () => {
      expect(await native.menuLabels('Help')).not.toContain('Check for Updates…')
      await native.clickMenuItem('Copy Diagnostics')
      await native.answer('OK')
      const text = await app.evaluate(({ clipboard }) => clipboard.readText())
      expect(text).toMatch(/Runtime: Electron \d+[^]*info connected$/m)
      expect(text).not.toMatch(/s3cret|docker\.sock|\blab\b/)
    })

    await test.step('a second start with --demo shows the demo in the running app', async () => {
      expect(await desktop.launchSecondInstance({ args: ['--demo'] })).toBe(0)
      await expect(page).toHaveTitle(/^Overview · Demo swarm/)
    })

    await test.step('a second window works on its own', async () => {
      const opened = app.waitForEvent('window')
      await native.clickMenuItem('New Window')
      await expect((await opened).getByRole('main')).toContainText('Demo swarm')
      await native.clickMenuItem('Close Window')
      await expect.poll(() => native.windowCount()).toBe(1)
    })

    await test.step('a crash is logged, and the page can be reloaded', async () => {
      await app.evaluate(({ webContents }) => {
        process.kill(webContents.getAllWebContents()[0]!.getOSProcessId(), 'SIGKILL')
      })
      expect(await native.answer('Reload')).toContain('This window crashed')
      expect(desktop.log()).toContain('The page crashed')
      // Playwright cannot access a page after a crash, even once it has reloaded. Read the page's text
      // through the main process.
      const text = () =>
        app.evaluate(({ webContents }) => {
          const [contents] = webContents.getAllWebContents()
          return contents?.isCrashed() === false ? contents.executeJavaScript('document.body.innerText') : ''
        })
      await expect.poll(text).toContain('Connected')
    })
  },
)
