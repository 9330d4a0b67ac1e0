// A server joins with the Docker CLI after the wizard has set up the swarm with its defaults. node3 has no
// firewall of its own, so it gets Swarmdeck's port restriction. The other servers use ufw.
import { expect, test } from '../../fixtures/machines.ts'
import { AddNodeDialog } from '../../pages/addNodeDialog.ts'
import { Screen } from '../../pages/cluster.ts'
import { SetupPages } from '../../pages/setupPages.ts'

const longTimeout = { timeout: 120_000 }
const nodes = ['node1', 'node2', 'node3']

test.use({ hosts: { hosts: 4, system: 'server' } })

test(
  'the join command works behind the wizard’s firewall rules',
  { tag: '@lab' },
  async ({ machines, swarmdeck, cli }) => {
    test.setTimeout(900_000)
    await machines.exec('node3', 'ufw', 'disable')
    const page = await swarmdeck.open()
    const setup = new SetupPages(page)
    await setup.open()
    await setup.check(...nodes.map((node) => `ssh -i ${machines.key} admin@${machines.address(node)}`))
    await setup.compareKeys(3)
    await setup.setTestImage('registry.lab:5000/web:1.0')
    await setup.run()
    await setup.expectReady()

    const screen = await Screen.ofOverview(page)
    const ports = screen.region('Swarm ports')
    const add = new AddNodeDialog(page)
    const readRules = () =>
      Promise.all(
        nodes.map((node) =>
          machines.exec(node, 'sh', '-c', 'ufw show added; iptables -t security -S; iptables -t mangle -S'),
        ),
      )
    const listReachable = async () => {
      const probe = (node: string) =>
        `timeout 3 bash -c '</dev/tcp/${machines.address(node)}/2377' && echo ${node}`
      return (await machines.exec('node4', 'sh', '-c', `${nodes.map(probe).join('; ')}; true`))
        .split(/\s+/)
        .filter(Boolean)
    }
    const allowNewServer = async () => {
      await add.open('With a join command')
      await add.address.fill(machines.address('node4'), longTimeout)
      await add.button('Allow address').click()
      await expect(add.root).toContainText('is allowed on 3 of 3 nodes', longTimeout)
    }

    await test.step('the new swarm has no security warning', async () => {
      await screen.go('Cluster')
      await expect(ports).toHaveText(/Restricted on all nodes$/, longTimeout)
      await expect(screen.region('Exposure')).toContainText('SSH accepts passwords')
      await expect(screen.button('Install SSH key…')).toBeHidden()
      expect(await listReachable()).toEqual([])
    })

    await test.step('an address that does not join can be removed', async () => {
      const before = await readRules()
      await allowNewServer()
      expect(await listReachable()).toEqual(nodes)
      await add.button('Close').click()
      await screen.go('Cluster')
      await ports.getByRole('button', { name: 'Remove…' }).click(longTimeout)
      await screen.dialog.getByRole('button', { name: 'Remove address' }).click()
      await screen.operations.expectDone('Closing the swarm ports', longTimeout.timeout)
      expect(await readRules()).toEqual(before)
    })

    const tokens = new AddNodeDialog(page, 'Join tokens')
    const joinAsManager = async () => {
      const manager = tokens.root.getByRole('region', { name: 'Manager' })
      await manager.getByRole('button', { name: 'Show the token' }).click()
      await expect(manager).not.toContainText('•')
      await machines.exec('node4', 'bash', '-ec', await manager.locator('pre').innerText())
    }

    await test.step('Join tokens asks for the address, and the join times out without it', async () => {
      await screen.button('Join tokens…').click()
      await expect(tokens.address).toBeFocused(longTimeout)
      await tokens.button('Show the tokens').click()
      await expect(tokens.root).toContainText('only from an allowed address')
      await expect(joinAsManager()).rejects.toThrow(/Timeout was reached|timeout/)
      await machines.exec(
        'node4',
        'bash',
        '-ec',
        await tokens.root.getByText('docker swarm leave').innerText(),
      )
    })

    await test.step('the server joins as a manager with the displayed commands', async () => {
      await tokens.button('Allow an address').click()
      await tokens.address.fill(machines.address('node4'))
      await tokens.button('Allow address').click()
      await expect(tokens.root).toContainText('is allowed on 3 of 3 nodes', longTimeout)
      await machines.exec('node4', 'bash', '-ec', await tokens.firewallCommand.innerText())
      await joinAsManager()
      await expect(tokens.root).toContainText('node4 joined the swarm', longTimeout)
      await tokens.button('Done').click()
      expect(await cli('node1', 'node', 'inspect', 'node4', '-f', '{{.ManagerStatus.Reachability}}')).toMatch(
        /^reachable/,
      )
    })

    await test.step('a node that is not connected is named', async () => {
      await add.open('With a join command')
      await add.address.fill(machines.address('node4').replace(/\d+$/, '99'), longTimeout)
      await add.button('Allow address').click()
      await expect(add.root).toContainText(
        /3 of 4 nodes. Swarmdeck cannot change the firewall on node4/,
        longTimeout,
      )
      await add.button('Connect nodes…').click()
      const connect = page.getByRole('dialog', { name: 'Connect nodes' })
      await connect.getByRole('button', { name: 'Trust this key' }).click(longTimeout)
      await expect(connect).toContainText('4 of 4 nodes connected', longTimeout)
      await connect.getByRole('button', { name: 'Close' }).click()
      await add.button('Remove address…').click()
      await screen.dialog.getByRole('button', { name: 'Remove address', exact: true }).click()
      await expect.poll(async () => (await readRules()).join(), longTimeout).not.toMatch(/\.99\b/)
    })

    await test.step('after a reboot, containers on all four nodes reach each other', async () => {
      for (const node of ['node2', 'node3', 'node4']) {
        await machines.lab('kill', node)
        await machines.lab('start', node)
      }
      await expect(async () =>
        expect(
          await cli('node4', 'node', 'ls', '-f', 'role=manager', '--format', '{{.ManagerStatus}}'),
        ).not.toContain('Unreachable'),
      ).toPass(longTimeout)
      await cli('node1', 'network', 'create', '-d', 'overlay', 'mesh')
      await cli(
        'node1',
        ...'service create -d --name web --mode global --network mesh --endpoint-mode dnsrr registry.lab:5000/web:1.0'.split(
          ' ',
        ),
      )
      const fetchAll = `docker exec $(docker ps -q) sh -c 'for ip in $(nslookup -type=a tasks.web | sed -n "s/^Address: //p"); do timeout 5 wget -qO- http://$ip/ >/dev/null && echo ok; done'`
      await expect(async () =>
        expect((await machines.exec('node4', 'sh', '-c', fetchAll)).match(/ok/g)).toHaveLength(4),
      ).toPass(longTimeout)
      await screen.go('Cluster')
      await expect(ports).toHaveText(/Restricted on all nodes$/, longTimeout)
    })
  },
)
