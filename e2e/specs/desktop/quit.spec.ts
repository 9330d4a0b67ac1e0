// Closing the window and quitting.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdirSync, readdirSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { installMissing } from '../../../scripts/lab/debianPackages.ts'
import { hasSystemTray } from '../../../src/main/desktop/systemTray.ts'
import { expect, test } from '../../fixtures/cluster.ts'
import { socketOf } from '../../fixtures/demoSwarm.ts'
import { waitUntilRunning } from '../../fixtures/docker.ts'
import { stop } from '../../fixtures/browserHost.ts'
import { Cluster } from '../../pages/cluster.ts'
import { NativeUi } from '../../pages/nativeUi.ts'
import { StackScreen } from '../../pages/stackScreen.ts'
import { isLinux, isPosix, isRoot } from '#testing/platform/needs.ts'

/** Proxies a Docker socket, but stalls requests for a volume's files so that a backup stays in progress. */
async function stallDownloads(engineSocket: string, path: string) {
  const stalled = Promise.withResolvers<void>()
  const server = createServer({ allowHalfOpen: true }, (client) => {
    const engine = connect(engineSocket)
    engine.pipe(client)
    client.on('data', (chunk) => {
      if (/^GET \S+\/archive/.test(chunk.toString('latin1'))) stalled.resolve()
      else engine.write(chunk)
    })
    client.on('end', () => engine.end())
    client.on('error', () => engine.destroy())
    engine.on('error', () => client.destroy())
  })
  await once(server.listen(path).unref(), 'listening')
  chmodSync(path, 0o666)
  return { stalled: stalled.promise }
}

for (const { title, tag, usesSignal } of [
  {
    title: 'quitting during a backup asks, and restarts the stopped service',
    tag: ['@core'],
    usesSignal: false,
  },
  {
    title: 'SIGTERM to the process group during a backup restarts the stopped service',
    tag: [],
    usesSignal: true,
  },
])
  test(title, { tag }, async ({ swarm, docker, desktop, swarmdeck }) => {
    test.skip(usesSignal && !isPosix, 'needs Linux or macOS')
    const mount = 'type=volume,source=uploads,target=/data'
    await docker.run('files', 'nginx:1.27', '--mount', mount, '--constraint', 'node.hostname==node1')
    await waitUntilRunning(docker, 'files')
    const replicas = async () => (await docker.list('service', 'ls'))[0]?.['Replicas']
    const [socket, folder] = [join(swarmdeck.home, 'proxy.sock'), join(swarmdeck.home, 'backups')]
    mkdirSync(folder)
    const { stalled } = await stallDownloads(socketOf(swarm), socket)
    const id = await swarmdeck.save({ name: 'prod', endpoint: { kind: 'local', socket } })
    const screen = await new Cluster(swarmdeck, id).open('backups')
    const app = await desktop.launch()
    const native = await NativeUi.attach(app)
    // Electron assigns power save blocker IDs starting at 0, so the app's first blocker has ID 0.
    const preventsSleep = () => app.evaluate(({ powerSaveBlocker }) => powerSaveBlocker.isStarted(0))
    expect(await preventsSleep()).toBe(false)

    await screen.chooseAction('Back up…', 'uploads')
    await screen.dialog.getByRole('textbox', { name: 'Name' }).fill('disk')
    await screen.dialog.getByRole('textbox', { name: 'Folder' }).fill(folder)
    await screen.dialog.getByRole('button', { name: 'Add destination' }).click()
    await screen.dialog.getByText('Details', { exact: true }).click()
    await screen.dialog.getByRole('combobox', { name: 'During the backup' }).click()
    await screen.page.getByRole('option', { name: 'Stop services that write to the volumes' }).click()
    await screen.dialog.getByRole('button', { name: /back up/i }).click()
    await stalled
    expect(await replicas()).toBe('0/0')
    expect(await preventsSleep()).toBe(true)

    await native.clickMenuItem('Quit Swarmdeck')
    expect(await native.answer('Keep Running')).toMatch(/an operation is running[^]*Back.*\(prod\)/)
    expect(await replicas()).toBe('0/0')

    const exited = once(app.process(), 'exit')
    // Playwright starts the app in a process group of its own.
    if (usesSignal) process.kill(-Number(app.process().pid), 'SIGTERM')
    else {
      await native.clickMenuItem('Quit Swarmdeck')
      await native.answer('Quit Anyway')
    }
    expect(await exited).toEqual([0, null])
    expect(await replicas()).toBe('1/1')
    const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((each) =>
      each.isFile(),
    )
    // The partial backup has been deleted. Only the file that marks the folder as a backup destination remains.
    expect(files.map(({ name }) => name)).toEqual(['.swarmdeck'])
  })

test(
  'closing the window keeps alerts running',
  { tag: '@core' },
  async ({ desktop, cluster, docker, swarmdeck }) => {
    test.skip(!isLinux || !isRoot, 'needs root on Linux, to install a system tray')
    expect(await installMissing({ trayer: ['trayer'] })).toBeNull()
    await docker.run('web', 'nginx:1.27')
    const screen = await cluster.open('services/web/edit')
    const { page } = screen
    const app = await desktop.launch()
    const native = await NativeUi.attach(app)

    await test.step('without a keyring, quitting asks about a draft, and canceling leaves the app working', async () => {
      await page.getByRole('textbox', { name: 'Image', exact: true }).fill('nginx:1.28')
      await expect(screen.main).toContainText('draft kept until Swarmdeck quits')
      await native.clickMenuItem('Quit Swarmdeck')
      expect(await native.answer('Keep Running')).toContain('discard your draft')
      await page.getByRole('textbox', { name: 'Image', exact: true }).press('Control+Enter')
      await expect.poll(async () => (await docker.list('service', 'ls'))[0]?.['Image']).toBe('nginx:1.28')
      await screen.goTo('deploy')
      await screen.button(/^Compose file/).click()
    })

    await test.step('without a tray, it asks', async () => {
      await native.clickMenuItem('Close Window')
      expect(await native.answer('Cancel')).toContain('no system tray')
      expect(await native.windowCount()).toBe(1)
    })

    const env = desktop.session.environment(swarmdeck.home)
    const tray = spawn('trayer', ['--edge', 'top', '--widthtype', 'request'], { env, stdio: 'ignore' })
    try {
      await test.step('with a tray, it says so the first time', async () => {
        await expect.poll(() => hasSystemTray('linux', env)).toBe(true)
        await new StackScreen(screen).write('# my only copy')
        await native.clickMenuItem('Close Window')
        expect(await native.answer('OK')).toContain('will keep running in the tray')
        await expect.poll(() => native.windowCount()).toBe(0)
      })

      await test.step('a second start reopens the same page with its draft, and closes without a prompt', async () => {
        await desktop.launchSecondInstance()
        await expect((await desktop.open()).getByRole('main')).toContainText('# my only copy')
        await native.clickMenuItem('Close Window')
        await expect.poll(() => native.windowCount()).toBe(0)
      })

      const exited = once(app.process(), 'exit')
      await native.clickMenuItem('Quit Swarmdeck')
      expect(await native.answer('Quit Anyway')).toContain('discard your draft')
      expect(await exited).toEqual([0, null])
      expect(desktop.log()).not.toMatch(/"level":"(warn|error)"/)
    } finally {
      await stop(tray)
    }
  },
)
