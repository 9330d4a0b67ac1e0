// A debug shell for a task whose image has no shell.
import { pinnedImage } from '#shared/imageTags.ts'
import { expect, test } from '../fixtures/sudoServer.ts'
import { waitUntilRunning } from '../fixtures/docker.ts'

const image = 'registry.lab:5000/bare:1.0'
const tools = 'registry.lab:5000/web:1.0'
const prepareImages = `set -e; cd $(mktemp -d); mkdir www; cp /bin/busybox httpd; echo from-the-task >www/index.html
tar -c www httpd | docker import -c 'CMD ["/httpd","-f","-p","8080","-h","/www"]' - ${image}; docker push -q ${image}
docker pull -q ${tools}; docker tag ${tools} ${pinnedImage('busybox')}`
const timeout = { timeout: 60_000 }

// The lowest limit at which a debug shell fits.
test.use({ maxSessions: 2 })

test(
  'a debug shell reaches the task’s processes, network and files, and never outlives its tab',
  { tag: '@lab' },
  async ({ cluster, desktop, cli: docker, machines: lab }) => {
    await lab.exec('node1', 'sh', '-c', prepareImages)
    const options = ['--constraint=node.hostname==node1', '--user=1234:99', '--cap-drop=NET_RAW']
    await docker.run('bare', image, ...options, '--mount=type=volume,source=bare,target=/data')
    await waitUntilRunning(docker, 'bare')
    const task = await docker('node1', 'ps', '-q', '--no-trunc', '--filter', 'name=bare')
    const debugContainers = () => docker('node1', 'ps', '-aq', '--filter', 'label=swarmdeck.debug-shell')
    const { page } = await cluster.open('services/bare')
    const dock = page.getByRole('region', { name: 'Terminals' })
    const terminal = page.getByRole('group', { name: 'Terminal bare.1' })
    const openDebugShell = async (): Promise<void> => {
      await dock.getByRole('status').getByRole('button', { name: 'Open a debug shell' }).click()
      await expect(dock).toContainText('debug shell on node1', timeout)
    }

    await page.getByRole('button', { name: 'Terminal in bare.1' }).click()
    await expect(dock.getByRole('status')).toContainText('Files and Processes', timeout)
    await openDebugShell()
    await page.keyboard.type('ps; wget -qO- 127.0.0.1:8080; cat /proc/1/root/www/index.html; id\n')
    await expect(terminal).toContainText(/\/httpd -f.*from-the-task.*from-the-task.*uid=1234 gid=99/s)
    const [inspected] = JSON.parse(await docker('node1', 'inspect', await debugContainers()))
    expect(inspected).toMatchObject({
      Mounts: [],
      HostConfig: { Privileged: false, CapDrop: ['CAP_NET_RAW'], PidMode: `container:${task}` },
    })

    // Closing the tab also stops a command that ignores SIGHUP.
    await page.keyboard.type('busybox nohup sleep 4321 >/dev/null & echo started-$?\n')
    await expect(terminal).toContainText('started-0')
    await dock.getByRole('button', { name: 'Close terminal bare.1' }).last().click()
    await expect.poll(debugContainers, timeout).toBe('')
    expect(await lab.exec('node1', 'ps', '-eo', 'args')).not.toContain('sleep 4321')

    await openDebugShell()
    await page.keyboard.type('exit\n')
    await expect.poll(debugContainers, timeout).toBe('')
    await page.reload()
    await expect(dock.getByRole('status')).toContainText('The shell exited')
    expect(await debugContainers()).toBe('')

    await dock.getByRole('button', { name: 'Start again' }).click()
    await expect(dock).toContainText('debug shell on node1', timeout)
    await desktop.kill()
    await expect.poll(debugContainers, timeout).toBe('')
    expect(await docker('node1', 'ps', '-q', '--no-trunc', '--filter', 'name=bare')).toBe(task)
  },
)
