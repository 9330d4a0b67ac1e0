// The Cluster page: join commands, swarm settings and the CA, verified with the Docker CLI.
import { expect, test } from '../../fixtures/cluster.ts'
import { AddNodeDialog } from '../../pages/addNodeDialog.ts'
import { ClusterPage } from '../../pages/clusterPage.ts'

test(
  'shows and rotates join tokens, changes settings, and rotates the CA',
  { tag: '@core' },
  async ({ cluster, docker, swarmdeck }) => {
    const screen = await cluster.open('cluster')
    const page = new ClusterPage(screen)
    const { dialog } = page
    const token = (role: string) => docker('node1', 'swarm', 'join-token', '-q', role)
    const address = await docker('node1', 'info', '--format', '{{.Swarm.NodeAddr}}')
    const line = (secret: string) => `docker swarm join --token ${secret} ${address}:2377`

    const old = await token('worker')
    const add = new AddNodeDialog(screen.page)
    await add.open('With a join command')
    await expect(add.joinCommand).toContainText(/^docker swarm join --token SWMTKN-1-[a-z0-9]{4}/)
    await expect(add.joinCommand).not.toContainText(old)
    await add.button('Show the token').click()
    await expect(add.joinCommand).toHaveText(line(old))
    await add.root.getByText('Details', { exact: true }).click()
    await add.button('Rotate the worker token…').click()
    await expect(dialog.commands).toHaveText(['docker swarm join-token --rotate worker'])
    await dialog.confirm('Rotate token')
    await expect.poll(() => token('worker')).not.toBe(old)
    const fresh = await token('worker')

    await add.open('With a join command')
    await add.button('Show the token').click()
    await expect(add.joinCommand).toHaveText(line(fresh))
    await add.root.getByText('Manager', { exact: true }).click()
    await add.button('Copy').click()
    await expect(add.button('Copied')).toBeVisible()
    await add.button('Close').click()
    expect(await page.clipboard()).toBe(line(await token('manager')))
    await screen.go('Cluster')

    await screen.main.getByText('Advanced', { exact: true }).click()
    const raft = screen.region('Raft and scheduling')
    await screen.button('Edit the settings…').click()
    await dialog.field('Snapshot interval').fill('0')
    await expect(dialog.field('Snapshot interval')).toHaveAttribute('aria-invalid', 'true')
    await expect(dialog.button('Change settings')).toBeDisabled()
    await dialog.field('Snapshot interval').fill('9000')
    await dialog.field('Stopped tasks to keep').fill('7')
    await dialog.field('Node certificate lifetime').fill('30')
    await expect(dialog.commands).toHaveText([
      'docker swarm update --task-history-limit 7 --snapshot-interval 9000 --cert-expiry 720h',
    ])
    await dialog.confirm('Change settings')
    await expect(raft.getByText('9,000 entries')).toBeVisible()
    await expect(raft.getByText('7 per slot')).toBeVisible()
    const spec = JSON.parse(await docker('node1', 'info', '--format', '{{json .Swarm.Cluster.Spec}}'))
    expect(spec).toMatchObject({
      Orchestration: { TaskHistoryRetentionLimit: 7 },
      Raft: { SnapshotInterval: 9000, KeepOldSnapshots: 0 },
      CAConfig: { NodeCertExpiry: 30 * 24 * 3600 * 1e9 },
    })

    const ca = await docker('node1', 'swarm', 'ca')
    await screen.button('Rotate the CA…').click()
    await dialog.confirm('Rotate CA')
    await screen.operations.expectDone(' CA')
    const rotated = await docker('node1', 'swarm', 'ca')
    expect(rotated).not.toBe(ca)
    for (const node of ['node1', 'node2', 'node3']) {
      const { Description } = await docker.inspect('node', node)
      expect(`${Description.TLSInfo.TrustRoot}`.trim(), node).toBe(rotated)
    }
    for (const secret of [old, fresh]) expect(swarmdeck.log()).not.toContain(secret)
  },
)
