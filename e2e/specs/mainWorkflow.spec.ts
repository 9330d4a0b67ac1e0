// Tests the main workflow from the first launch, in the desktop app and on a real swarm.
import { expect, keygenLine, test } from '../fixtures/connect.ts'
import { Screen } from '../pages/cluster.ts'
import { AddNodeDialog } from '../pages/addNodeDialog.ts'
import { HostKeyDialog } from '../pages/hostKeyDialog.ts'
import { Logs } from '../pages/logs.ts'
import { StackScreen } from '../pages/stackScreen.ts'

// The test swarm has no routing mesh, so the port is published in host mode.
const stackFile = `services:
  web:
    image: registry.lab:5000/web:2.0
    stop_grace_period: 1s
    ports:
      - { target: 80, published: 8080, mode: host }
    deploy:
      placement:
        constraints: [node.hostname == node1]
`

test(
  'connect over SSH, copy a join token, deploy a stack, open its port and read its logs',
  { tag: ['@lab', '@core'] },
  async ({ desktop, show, lab, docker }) => {
    const { page, welcome, connection } = await show()

    await test.step('connect and trust the host key', async () => {
      const form = await welcome.addByAddress()
      await form.ssh({ name: 'prod', host: lab.address('node1'), user: 'root', keyPath: lab.key() })
      await form.add()
      await connection.notice.getByRole('button', { name: 'Verify host key…' }).click()
      const keyDialog = new HostKeyDialog(page)
      await keyDialog.paste(keygenLine(lab, 'node2'))
      await expect(keyDialog.comparisonResult).toHaveAttribute('data-status', 'bad')
      await expect(keyDialog.compared).toBeHidden()
      await expect(keyDialog.trust).toBeDisabled()
      await keyDialog.paste(keygenLine(lab, 'node1'))
      await keyDialog.accept()
      await connection.expectConnected()
    })
    const screen = await Screen.ofOverview(page)

    await test.step('see the nodes', async () => {
      await screen.go('Nodes')
      for (const node of ['node1', 'node2', 'node3'])
        await expect(screen.table('Nodes').row(node)).toContainText('Ready')
    })

    await test.step('copy the join command', async () => {
      const add = new AddNodeDialog(screen.page)
      await add.open('With a join command')
      await add.button('Copy').click()
      const command = /docker swarm join --token .*/.exec(
        await docker('node1', 'swarm', 'join-token', 'worker'),
      )
      await expect.poll(() => desktop.clipboardText()).toBe(command?.[0])
      await add.button('Close').click()
    })

    await test.step('deploy a stack', async () => {
      const stack = new StackScreen(screen)
      await screen.goTo('deploy')
      await screen.button(/^Compose file/).click()
      await stack.name.fill('shop')
      await stack.write(stackFile)
      await stack.expectValid()
      await stack.plan()
      await stack.deploy('shop')
      await expect(stack.outcome).toHaveAttribute('data-state', 'converged', { timeout: 90_000 })
    })

    const url = `http://${lab.address('node1')}:8080/`
    await test.step('open its port', async () => {
      // Swarmdeck polls less often if the manager responds slowly, so the new service can take a while to appear.
      await screen.main.getByRole('link', { name: /^http:.*:8080/ }).click({ timeout: 90_000 })
      await expect.poll(() => desktop.openedExternally()).toEqual([url])
      expect(await (await fetch(url)).text()).toBe('web 2.0\n')
    })

    await test.step('find that request in its logs', async () => {
      await screen.goTo('services/shop_web/logs')
      await expect(new Logs(page).lines).toContainText('response:200')
    })

    await test.step('reopen the cluster after a restart, without prompts', async () => {
      await desktop.stop()
      const again = await show()
      await again.connection.expectConnected()
    })
  },
)
