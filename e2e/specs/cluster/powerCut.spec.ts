// Recovery from a power cut: locked managers, and a damaged Raft log.
import { trustHosts } from '../../fixtures/connect.ts'
import { expect, test } from '../../fixtures/machines.ts'
import { Cluster } from '../../pages/cluster.ts'
import { ClusterPage } from '../../pages/clusterPage.ts'

const longTimeout = { timeout: 180_000 }
const nodes = ['node1', 'node2', 'node3'] as const

test.use({ hosts: { hosts: 3, managers: 3 } })

test(
  'unlocks all managers, and names a damaged Raft log',
  { tag: '@lab' },
  async ({ swarmdeck, machines, cli }) => {
    test.setTimeout(1_200_000)
    trustHosts(swarmdeck, machines, ...nodes)
    const id = await swarmdeck.save({ name: 'prod', endpoint: machines.ssh('node1') })
    const screen = await new Cluster(swarmdeck, id).open('cluster')
    const page = new ClusterPage(screen)
    await expect(page.autolock).not.toBeChecked(longTimeout)
    await page.toggleAutolock()
    await page.dialog.button('Turn autolock on').click()
    await screen.dialog.getByLabel('Save the key in Swarmdeck').check(longTimeout)
    await screen.dialog.getByLabel('I have stored the key').check()
    await page.dialog.button('Close').click()
    await screen.operations.expectDone('autolock')
    await screen.goTo('overview')

    for (const node of nodes) await machines.lab('kill', node)
    for (const node of nodes) await machines.lab('start', node)
    await expect(screen.title).toHaveText(/is locked/, longTimeout)
    await screen.button('Unlock with the saved key').click()
    await screen.operations.expectDone('Unlocking the swarm', 600_000)
    for (const node of nodes)
      expect(await cli(node, 'info', '--format', '{{.Swarm.LocalNodeState}}')).toBe('active')

    // A single locked manager is unlocked from its finding.
    await machines.lab('kill', 'node3')
    await machines.lab('start', 'node3')
    await screen.button('Unlock…').click(longTimeout)
    await screen.dialog.getByRole('button', { name: 'Unlock with the saved key' }).click()
    await expect(screen.button('Unlock…')).toBeHidden(longTimeout)
    await expect
      .poll(() => cli('node3', 'info', '--format', '{{.Swarm.LocalNodeState}}'), longTimeout)
      .toBe('active')
    const running = screen.page.locator('[data-state=running]')
    await expect(screen.operations.item('Unlocking the swarm').and(running)).toHaveCount(0, {
      timeout: 600_000,
    })

    for (const node of nodes) await cli(node, 'swarm', 'leave', '--force')
    await expect(screen.title).toHaveText(/not in a swarm/, longTimeout)
    await cli('node1', 'swarm', 'init', '--advertise-addr', machines.address('node1'))
    await expect(screen.title).toHaveText('No problems', longTimeout)
    const damage =
      'printf damaged | dd of=$(ls /var/lib/docker/swarm/raft/wal*/*.wal) bs=1 seek=1000 conv=notrunc'
    await machines.exec('node1', 'sh', '-c', `service docker stop; ${damage}; service docker start`)
    await expect(screen.title).toHaveText(/is damaged/, longTimeout)
    await expect(screen.button('Leave swarm…')).toBeVisible(longTimeout)
    await screen.button('Leave swarm…').click()
    await page.dialog.typedName.fill('prod')
    await page.dialog.confirm('Leave swarm')
    await expect(screen.button('Create a swarm…')).toBeVisible(longTimeout)
  },
)
