// Swarm state backup, quorum recovery and restore on real managers, verified with the Docker CLI.
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from '../../fixtures/machines.ts'
import { trustHosts } from '../../fixtures/connect.ts'
import { Cluster } from '../../pages/cluster.ts'
import { ClusterPage } from '../../pages/clusterPage.ts'
import { SwarmProblem } from '../../pages/swarmProblem.ts'

const longTimeout = { timeout: 120_000 }

test.use({ hosts: { hosts: 4, managers: 3 } })

test(
  'backs up a manager, recovers from losing two of three, and restores the backup on another server',
  { tag: '@lab' },
  async ({ swarmdeck, machines, cli }) => {
    test.setTimeout(500_000)
    trustHosts(swarmdeck, machines, 'node1', 'node2', 'node3', 'node4')
    // Remove node4 from the swarm, so that the backup can be restored on it later.
    await cli('node4', 'swarm', 'leave')
    await expect
      .poll(() => cli('node1', 'node', 'ls', '--format', '{{.Hostname}} {{.Status}}'), longTimeout)
      .toContain('node4 Down')
    await cli('node1', 'node', 'rm', 'node4')
    await cli(
      'node1',
      'service',
      'create',
      '--detach',
      '--quiet',
      '--name',
      'kept',
      'registry.lab:5000/web:1.0',
    )
    const id = await swarmdeck.save({ name: 'prod', endpoint: machines.ssh('node1') })
    const spare = await swarmdeck.save({ name: 'spare', endpoint: machines.ssh('node4') })

    const screen = await new Cluster(swarmdeck, id).open('backups?open=advanced')
    const page = new ClusterPage(screen)
    await screen.main.getByRole('button', { name: 'Back up Raft state…' }).click()
    await expect(page.dialog.consequences.first()).toBeVisible(longTimeout)
    const confirmButton = page.dialog.root.getByRole('button', { name: /^Back up node\d$/ })
    const chosen = (await confirmButton.innerText()).replace('Back up ', '')
    expect(chosen, 'avoids the leader and the connected manager').not.toBe('node1')
    await confirmButton.click()
    await expect(page.dialog.root).toBeHidden(longTimeout)
    const list = screen.main.getByRole('list', { name: 'Backups' })
    await expect(list.getByRole('listitem')).toHaveCount(1, longTimeout)

    const folder = join(swarmdeck.data, 'backups')
    const archive = readdirSync(folder).find((name) => name.endsWith('.tar.gz'))
    expect(archive).toBeDefined()
    const hash = createHash('sha256')
      .update(readFileSync(join(folder, archive ?? '')))
      .digest('hex')
    const manifestFile = readdirSync(folder).find((name) => name.endsWith('.json')) ?? ''
    expect(readFileSync(join(folder, manifestFile), 'utf8')).toContain(hash)
    await expect
      .poll(() => cli('node1', 'node', 'ls', '--format', '{{.Status}} {{.ManagerStatus}}'), longTimeout)
      .toMatch(/^(?:Ready (?:Leader|Reachable)\n?){3}$/)

    await machines.lab('kill', 'node2')
    await machines.lab('kill', 'node3')
    await screen.page.evaluate((hash_) => (location.hash = hash_), `/c/${id}/overview`)
    const problem = new SwarmProblem(screen.page)
    await expect(problem.title).toHaveText(/quorum/, longTimeout)
    // The managers are listed only after the attempts to connect to them have timed out.
    await expect(problem.main.getByText('node2').filter({ visible: true }).first()).toBeVisible(longTimeout)
    await problem.button('Force a new cluster…').click({ timeout: 60_000 })
    await page.dialog.typedName.fill('node1')
    await page.dialog.confirm('Force new cluster')
    await expect
      .poll(
        () => cli('node1', 'node', 'ls', '--format', '{{.Hostname}} {{.ManagerStatus}}').catch(() => ''),
        longTimeout,
      )
      .toContain('node1 Leader')
    await expect
      .poll(() => cli('node1', 'service', 'ls', '--format', '{{.Name}}').catch(() => ''), longTimeout)
      .toBe('kept')

    await machines.lab('kill', 'node1')
    await screen.page.evaluate((hash_) => (location.hash = hash_), `/c/${spare}/overview`)
    await problem.button('Restore Raft state…').click()
    await page.dialog.button('Preview restore').click()
    await page.dialog.typedName.fill('node4')
    await page.dialog.button('Restore backup').click()
    await expect(page.dialog.root).toBeHidden(longTimeout)
    await expect
      .poll(() => cli('node4', 'service', 'ls', '--format', '{{.Name}}').catch(() => ''), longTimeout)
      .toBe('kept')
    await expect
      .poll(
        () => cli('node4', 'node', 'ls', '--format', '{{.Hostname}} {{.ManagerStatus}}').catch(() => ''),
        longTimeout,
      )
      .toContain('node4 Leader')
  },
)
