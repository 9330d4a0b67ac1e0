// Tests the main job on servers like rented ones: systemd, a sudo user, `ufw limit ssh` and the containerd store.
import { connect } from 'node:net'
import { expect, test } from '../fixtures/machines.ts'
import type { FreshLab } from '../lab/freshLab.ts'
import { ActionDialog } from '../pages/actionDialog.ts'
import { Screen } from '../pages/cluster.ts'
import { ConnectionStatus } from '../pages/connectionStatus.ts'
import { Logs } from '../pages/logs.ts'
import { SetupPages } from '../pages/setupPages.ts'
import { StackScreen } from '../pages/stackScreen.ts'

const nodes = ['node1', 'node2'] as const
const longTimeout = { timeout: 120_000 }

const stackFile = `services:
  chat:
    image: registry.lab:5000/chatty:1.0
    environment: { RATE: 1 }
    stop_grace_period: 1s
    deploy:
      mode: global
`

// A reboot resets the firewall's counters, so a unit saves the count when the server shuts down.
const prepareServer = `ufw limit ssh
: >/etc/apt/sources.list
: >/root/rejected
echo "iptables -nvxL ufw-user-limit | awk '/REJECT/ { print \\$1 }'" >/root/count
systemd-run --remain-after-exit -p After=ufw.service -p Before=ssh.service -p 'ExecStop=sh -c "sh /root/count >>/root/rejected"' true`

/** Returns the number of SSH connections that ufw rejected, for each boot. */
const countRejections = async (machines: FreshLab, node: string): Promise<string[]> =>
  (await machines.exec(node, 'sh', '-c', 'cat /root/rejected; sh /root/count')).trim().split('\n')

test.use({ hosts: { hosts: 2, system: 'server' } })

test(
  'set up a swarm, deploy a stack, read its logs, promote a worker and reboot the connected manager',
  { tag: ['@lab', '@core'] },
  async ({ machines, swarmdeck, cli }) => {
    test.setTimeout(900_000)
    await Promise.all(nodes.map((node) => machines.exec(node, 'sh', '-ec', prepareServer)))
    expect(await cli('node1', 'info', '--format', '{{.DriverStatus}}')).toContain('containerd')
    const page = await swarmdeck.open()
    const dialog = new ActionDialog(page)
    const listNodes = () =>
      cli('node1', 'node', 'ls', '--format', '{{.Status}} {{.Availability}} {{.ManagerStatus}}')
    const twoManagers = /^(Ready Active (Leader|Reachable)\n?){2}$/

    await test.step('set up a swarm', async () => {
      const setup = new SetupPages(page)
      await setup.open()
      await setup.check(...nodes.map((node) => `ssh -i ${machines.key} admin@${machines.address(node)}`))
      await setup.compareKeys(2)
      await setup.setTestImage('registry.lab:5000/web:1.0')
      for (const node of nodes)
        await expect(setup.server(node).getByRole('checkbox', { name: /^Open / })).toBeChecked(longTimeout)
      await setup.run()
      await setup.expectReady()
    })
    const screen = await Screen.ofOverview(page)
    const expectLogs = async () => {
      await screen.goTo('services/shop_chat/logs')
      const { lines } = new Logs(page)
      for (const node of nodes)
        await expect(async () => {
          const container = await cli(node, 'ps', '-q')
          expect(container).not.toBe('')
          expect(await lines.textContent()).toContain(`from ${container}`)
        }).toPass(longTimeout)
    }

    await test.step('deploy a stack', async () => {
      const stack = new StackScreen(screen)
      await screen.goTo('deploy')
      await screen.button(/^Compose file/).click()
      await stack.name.fill('shop')
      await stack.write(stackFile)
      await stack.expectValid()
      await stack.plan()
      await stack.deploy('shop')
      await expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)
    })

    await test.step('read its logs', expectLogs)

    await test.step('promote the worker', async () => {
      await screen.goTo('nodes/node2')
      await screen.button('Promote…').click()
      await dialog.confirm('Promote node2')
      await screen.operations.expectDone('Promoting node2')
      expect(await listNodes()).toMatch(twoManagers)
    })

    await test.step('reboot the connected manager', async () => {
      await machines.exec('node1', 'touch', '/run/reboot-required')
      await screen.go('Nodes')
      await screen.button('Manage').click()
      await page.getByRole('menuitem', { name: 'Update nodes…' }).click()
      await expect(dialog.warnings).toContainText(['You will not be able to manage the swarm'], longTimeout)
      await dialog.root.getByRole('checkbox', { name: 'Allow a temporary loss of quorum' }).check()
      await dialog.confirm('Update nodes')
      await screen.operations.expectDone('Updating nodes', 400_000)
      expect(await listNodes()).toMatch(twoManagers)
      await screen.go('Overview')
      await new ConnectionStatus(page).expectConnected()
      await expectLogs()
    })

    await test.step('the firewall rejected no SSH connection', async () => {
      expect(await countRejections(machines, 'node1')).toEqual(['0', '0'])
      expect(await countRejections(machines, 'node2')).toEqual(['0'])
      // Check that the limit was in effect.
      for (let attempt = 0; attempt < 6; attempt++)
        await new Promise((resolve) => {
          const socket = connect(22, machines.address('node1'), () => resolve(socket.destroy()))
          socket.on('error', resolve)
        })
      expect(await countRejections(machines, 'node1')).not.toEqual(['0', '0'])
    })
  },
)
