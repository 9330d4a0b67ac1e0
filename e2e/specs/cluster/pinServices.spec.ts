// Pins services that the Docker CLI deployed to a swarm of one node.
import { expect, test } from '../../fixtures/machines.ts'
import { AddNodeDialog } from '../../pages/addNodeDialog.ts'
import { Cluster } from '../../pages/cluster.ts'
import { SetupPages } from '../../pages/setupPages.ts'

test.use({ hosts: { hosts: 2 } })

test(
  'offers pins on Overview and when adding a node',
  { tag: '@lab' },
  async ({ machines, swarmdeck, cli }) => {
    test.setTimeout(300_000)
    const create = (name: string, ...flags: string[]) =>
      cli(
        'node1',
        'service',
        'create',
        '-q',
        `--name=${name}`,
        `--mount=source=${name},target=/data`,
        ...flags,
        'registry.lab:5000/web:1.0',
      )
    await cli('node1', 'swarm', 'init', '--advertise-addr', machines.address('node1'))
    await Promise.all([create('notes'), create('wiki')])
    const id = await swarmdeck.save({ name: 'prod', endpoint: machines.ssh('node1', 'root') })
    const screen = await new Cluster(swarmdeck, id).open('overview')
    const { page } = screen
    await screen.button('Pin 2 services').click()
    await screen.operations.expectDone('Pinning 2 services')
    await expect(screen.button('Pin 2 services')).toBeHidden()

    await create('shop_db', '--label=com.docker.stack.namespace=shop')
    const pin = screen.button('Pin 1 service')
    await screen.button(/^Dismiss: Keep a service/).click()
    await expect(pin).toBeHidden()

    await screen.go('Nodes')
    const addNode = new AddNodeDialog(page)
    await addNode.open('With a join command')
    await addNode.button('Pin 1 service').click()
    const dialog = page.getByRole('dialog', { name: 'Pin shop_db to node1?' })
    await expect(dialog.getByRole('group', { name: 'Lines for the stack file' })).toContainText(
      'node.hostname==node1',
    )
    await dialog.getByRole('button', { name: 'Cancel' }).click()
    await addNode.button('Close').click()

    await addNode.open('Over SSH')
    await new SetupPages(page).check(`ssh -i ${machines.key} root@${machines.address('node2')}`)
    await pin.click()
    await dialog.getByRole('button', { name: 'Pin shop_db' }).click()
    await expect(page.getByText('Keep a service with its data')).toBeHidden()
  },
)
