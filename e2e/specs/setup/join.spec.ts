// Adding real servers to an existing swarm with the setup wizard.
import { expect, test } from '../../fixtures/machines.ts'
import { AddNodeDialog } from '../../pages/addNodeDialog.ts'
import { Cluster } from '../../pages/cluster.ts'
import { SetupPages } from '../../pages/setupPages.ts'

test.use({ hosts: { hosts: 3, system: 'server' } })

test(
  'adds servers to a swarm from the Cluster page',
  { tag: '@lab' },
  async ({ machines, swarmdeck, cli }) => {
    test.setTimeout(300_000)
    await cli('node1', 'swarm', 'init', '--advertise-addr', machines.address('node1'))
    await machines.exec('node1', 'usermod', '-aG', 'docker', 'admin')
    const id = await swarmdeck.save({ name: 'prod', endpoint: machines.ssh('node1', 'admin') })
    const { page } = await new Cluster(swarmdeck, id).open('cluster')
    await new AddNodeDialog(page).open('Over SSH')

    const setup = new SetupPages(page)
    await setup.check(
      ...['node2', 'node3'].map((node) => `ssh -i ${machines.key} admin@${machines.address(node)}`),
    )
    await setup.compareKeys(2)
    await setup.setTestImage('registry.lab:5000/web:1.0')
    await setup.run()
    // The wizard finishes on the Nodes page.
    await expect(page).toHaveURL(new RegExp(`/c/${id}/nodes$`), { timeout: 200_000 })
    for (const node of ['node1', 'node2', 'node3'])
      await expect(page.getByRole('link', { name: node, exact: true })).toBeVisible({ timeout: 30_000 })
    const listed = await cli(
      'node1',
      'node',
      'ls',
      '--format',
      '{{.Hostname}} {{.Status}} {{.ManagerStatus}}',
    )
    expect(
      listed
        .split('\n')
        .map((line) => line.trim())
        .toSorted(),
    ).toEqual(['node1 Ready Leader', 'node2 Ready Reachable', 'node3 Ready Reachable'])
  },
)
