// The lifecycle of a swarm on dedicated servers, verified with the Docker CLI.
import { expect, test } from '../../fixtures/machines.ts'
import { Cluster } from '../../pages/cluster.ts'
import { ClusterPage } from '../../pages/clusterPage.ts'
import { SwarmProblem } from '../../pages/swarmProblem.ts'

const longTimeout = { timeout: 90_000 }

test.describe('on new servers', () => {
  test.use({ hosts: { hosts: 2 } })

  test(
    'creates, joins, locks, unlocks and dissolves a swarm',
    { tag: '@lab' },
    async ({ swarmdeck, machines, cli }) => {
      test.setTimeout(300_000)
      const ids = {
        node1: await swarmdeck.save({ name: 'first', endpoint: machines.ssh('node1') }),
        node2: await swarmdeck.save({ name: 'second', endpoint: machines.ssh('node2') }),
      }
      const [first, second] = [machines.address('node1'), machines.address('node2')]
      const readSwarmState = (node: 'node1' | 'node2') =>
        cli(
          node,
          'info',
          '--format',
          '{{.Swarm.LocalNodeState}} {{.Swarm.ControlAvailable}} {{.Swarm.NodeAddr}}',
        )

      // Create the swarm with the suggested advertise address.
      let screen = await new Cluster(swarmdeck, ids.node1).open('cluster')
      let page = new ClusterPage(screen)
      const problem = new SwarmProblem(screen.page)
      await problem.button('Create a swarm…').click()
      await expect(page.dialog.root.getByLabel('Advertise address')).toHaveValue(first)
      await expect(page.dialog.commands).toHaveText([`docker swarm init --advertise-addr ${first}`])
      await page.dialog.confirm('Create swarm')
      await expect(screen.region('Autolock')).toBeVisible(longTimeout)
      expect(await readSwarmState('node1')).toBe(`active true ${first}`)

      // Join from the second host, first with a wrong token and then with the right one.
      const token = await cli('node1', 'swarm', 'join-token', '-q', 'worker')
      await screen.page.evaluate((hash) => (location.hash = hash), `/c/${ids.node2}/overview`)
      await problem.button('Join a swarm…').click()
      const { dialog } = page
      await dialog.field('Address of a manager').fill(`${first}:2377`)
      await dialog.root
        .getByLabel('Join token', { exact: true })
        .fill(token.replace(/.{25}$/, '0'.repeat(25)))
      await dialog.button('Join swarm').click()
      await expect(dialog.error).toHaveAttribute('data-code', 'swarm.tokenRefused', longTimeout)
      expect(await readSwarmState('node2')).toBe('inactive false')
      await expect(dialog.commands).not.toContainText(token)
      await dialog.root.getByLabel('Join token', { exact: true }).fill(token)
      await dialog.confirm('Join swarm')
      await expect(problem.title).toHaveText(/worker/, longTimeout)
      expect(await readSwarmState('node2')).toBe(`active false ${second}`)
      await expect(problem.main.getByRole('list', { name: 'Managers' })).toContainText(`${first}:2377`)

      // The worker leaves the swarm.
      await problem.button('Leave swarm…').click()
      await dialog.confirm('Leave swarm')
      await expect(problem.button('Create a swarm…')).toBeVisible(longTimeout)
      expect(await readSwarmState('node2')).toBe('inactive false')

      // Turning on autolock shows Docker's unlock key once.
      await screen.page.evaluate((hash) => (location.hash = hash), `/c/${ids.node1}/cluster`)
      await expect(page.autolock).not.toBeChecked()
      await page.toggleAutolock()
      await dialog.button('Turn autolock on').click()
      await expect(page.key).toBeVisible()
      const unlockKey = await cli('node1', 'swarm', 'unlock-key', '-q')
      await expect(page.key).toHaveText(unlockKey)
      await expect(dialog.button('Close')).toBeDisabled()
      await screen.page.keyboard.press('Escape')
      await expect(page.key).toBeVisible()
      await dialog.root.getByLabel('I have stored the key').check()
      await dialog.button('Close').click()
      await expect(dialog.root).toBeHidden()
      await expect(page.autolock).toBeChecked()
      await expect(screen.page.getByText(unlockKey)).toBeHidden()

      // After Docker restarts, the swarm stays locked until the right key is entered.
      await machines.exec('node1', 'service', 'docker', 'restart')
      await expect(problem.title).toHaveText(/locked/, longTimeout)
      const field = problem.main.getByLabel('Unlock key', { exact: true })
      await field.fill(`SWMKEY-1-${'A'.repeat(43)}`)
      await problem.button('Unlock swarm').click()
      await expect(problem.main.getByRole('alert')).toHaveAttribute('data-code', 'swarm.unlockKeyWrong')
      expect(await cli('node1', 'info', '--format', '{{.Swarm.LocalNodeState}}')).toBe('locked')
      await field.fill(unlockKey)
      await problem.button('Unlock swarm').click()
      await expect(page.autolock).toBeChecked(longTimeout)
      expect(await readSwarmState('node1')).toBe(`active true ${first}`)

      // After Swarmdeck restarts, it has neither the unlock key nor the join token.
      await swarmdeck.restart()
      screen = await new Cluster(swarmdeck, ids.node1).open('cluster')
      page = new ClusterPage(screen)
      await expect(page.autolock).toBeChecked(longTimeout)

      // To remove the last manager from the swarm, the user must type the cluster's name.
      await screen.button('Leave swarm…').click()
      await expect(page.dialog.button('Leave and delete swarm')).toBeDisabled()
      await page.dialog.typedName.fill('second')
      await expect(page.dialog.button('Leave and delete swarm')).toBeDisabled()
      await page.dialog.typedName.fill('first')
      await page.dialog.confirm('Leave and delete swarm')
      await expect(new SwarmProblem(screen.page).button('Create a swarm…')).toBeVisible(longTimeout)
      expect(await readSwarmState('node1')).toBe('inactive false')
      for (const secret of [token, unlockKey]) expect(swarmdeck.log()).not.toContain(secret)
    },
  )
})
