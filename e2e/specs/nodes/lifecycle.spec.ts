// Connecting to a node over SSH, and removing it from the swarm.
import { keygenLine, trustHosts } from '../../fixtures/connect.ts'
import { expect, test } from '../../fixtures/machines.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'
import { Cluster } from '../../pages/cluster.ts'
import { HostKeyDialog } from '../../pages/hostKeyDialog.ts'
import { NodeScreen } from '../../pages/nodeScreen.ts'

const longTimeout = { timeout: 90_000 }

test.use({ hosts: { hosts: 3, managers: 1 } })

test(
  'trusts the host key of a node, sets a custom connection, and removes the node over SSH',
  { tag: '@lab' },
  async ({ swarmdeck, machines, cli }) => {
    test.setTimeout(240_000)
    trustHosts(swarmdeck, machines, 'node1', 'node2')
    const id = await swarmdeck.save({ name: 'lab', endpoint: machines.ssh('node1') })
    const screen = await new Cluster(swarmdeck, id).open('nodes')
    const nodes = screen.table('Nodes')
    const dialog = new ActionDialog(screen.page)
    // Swarmdeck has already connected to the nodes to read their metrics, so the table shows each connection's
    // status.
    await expect(nodes.row('node1').getByText('Ready')).toHaveCount(2)
    await expect(nodes.row('node2').getByText('Ready')).toHaveCount(2)
    await expect(nodes.row('node3').getByText('New key')).toBeVisible()

    // Swarmdeck cannot connect to the node to run `docker swarm leave`. The dialog shows the error and offers
    // forced removal.
    const { ID } = await cli.inspect('node', 'node3')
    await screen.goTo(`nodes/${ID}`)
    const node = new NodeScreen(screen, 'node3')
    await node.choose('Remove…')
    await expect(dialog.error).toHaveAttribute('data-code', 'ssh.hostKeyUnknown')
    await expect(dialog.root.getByRole('checkbox', { name: 'Remove it by force' })).not.toBeChecked()
    await dialog.cancel.click()

    await screen.tab('Details').click()
    await expect(node.connection.getByRole('alert')).toContainText('node3')
    await node.connection.getByRole('button', { name: 'Verify host key…' }).click()
    const keyDialog = new HostKeyDialog(screen.page)
    expect(await keyDialog.fingerprint()).toBe(machines.fingerprint('node3'))
    await keyDialog.paste(keygenLine(machines, 'node2'))
    await expect(keyDialog.trust).toBeDisabled()
    await keyDialog.paste(keygenLine(machines, 'node3'))
    await keyDialog.accept()
    await expect(node.state).toContainText('Ready', longTimeout)
    await expect(node.connection).toContainText(`root@${machines.address('node3')}`)
    const kernel = (await machines.exec('node3', 'uname', '-r')).trim()
    await expect(screen.region('Machine').getByText(kernel)).toBeVisible()

    // Enter the address of node2 as the SSH address of node3. Swarmdeck must detect that it is the wrong node.
    await node.connection.getByRole('button', { name: 'Set custom route…' }).click()
    const routeDialog = screen.page.getByRole('dialog', { name: 'Custom route to node3' })
    await routeDialog.getByLabel('Host', { exact: true }).first().fill(machines.address('node2'))
    await routeDialog.getByLabel('Login', { exact: true }).first().fill('ops')
    await routeDialog.getByRole('button', { name: 'Test and save' }).click()
    await expect(routeDialog.getByRole('alert')).toHaveAttribute(
      'data-code',
      'nodeLink.otherMachine',
      longTimeout,
    )
    await routeDialog.getByLabel('Host', { exact: true }).first().fill(machines.address('node3'))
    await routeDialog.getByRole('button', { name: 'Test and save' }).click()
    await expect(routeDialog).toBeHidden(longTimeout)
    await expect(node.connection).toContainText(`ops@${machines.address('node3')}`)
    await expect(node.state).toContainText('Ready')
    await node.connection.getByRole('button', { name: 'Remove custom route…' }).click()
    await node.connection.page().getByRole('button', { name: 'Remove route' }).click()
    await expect(node.connection).toContainText(`root@${machines.address('node3')}`)

    await node.choose('Remove…')
    await expect(dialog.commands).toHaveText([
      'docker node update --availability drain node3',
      `ssh root@${machines.address('node3')} docker swarm leave`,
      'docker node rm node3',
    ])
    await expect(dialog.button('Remove node3')).toBeDisabled()
    await dialog.typedName.fill('node3')
    await dialog.confirm('Remove node3')
    await screen.operations.expectDone('Removing node3')
    expect((await cli.list('node', 'ls')).map((each) => `${each.Hostname}`).sort()).toEqual([
      'node1',
      'node2',
    ])
    expect(await cli('node3', 'info', '--format', '{{.Swarm.LocalNodeState}}')).toBe('inactive')
    await expect(screen.page).toHaveURL(/\/nodes$/)
  },
)
