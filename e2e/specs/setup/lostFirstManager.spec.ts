// The server that should create the swarm loses power between the check and the setup.
import { trustHosts } from '../../fixtures/connect.ts'
import { expect, test } from '../../fixtures/machines.ts'
import { SetupPages } from '../../pages/setupPages.ts'

const longTimeout = { timeout: 90_000 }

test.use({ hosts: { hosts: 2, system: 'server' } })

for (const way of ['removed', 'skipped'] as const) {
  test(
    `the saved cluster works if the first manager is ${way}`,
    { tag: '@lab' },
    async ({ machines, swarmdeck }) => {
      test.setTimeout(300_000)
      const nodes = ['node1', 'node2'] as const
      trustHosts(swarmdeck, machines, ...nodes)
      const page = await swarmdeck.open()
      const setup = new SetupPages(page)
      await setup.open()
      await setup.check(...nodes.map((node) => `ssh -i ${machines.key} root@${machines.address(node)}`))
      await setup.setTestImage('registry.lab:5000/web:1.0')
      await expect(page.getByRole('button', { name: 'Set up 2 servers' })).toBeEnabled(longTimeout)
      await expect(setup.server('node1').getByRole('radio', { name: 'Manager' })).toBeChecked()
      await machines.lab('kill', 'node1')
      await setup.run()
      const runAgain = page.getByRole('button', { name: 'Run again' })
      const skip = page.getByRole('button', { name: 'Skip node1' })
      await expect(runAgain).toBeVisible(longTimeout)
      await expect(skip).toBeHidden()
      if (way === 'skipped') {
        await setup.server('node2').getByText('Manager', { exact: true }).click()
        // A role change tests the ports again.
        await expect(skip).toBeDisabled()
        await skip.click(longTimeout)
      } else {
        await page.getByRole('contentinfo').getByRole('link', { name: 'Servers' }).click()
        await page
          .getByRole('button', { name: /^Remove / })
          .first()
          .click()
        await page.getByRole('button', { name: 'Check 1 server' }).click()
        await expect(setup.server('node2').getByRole('radio', { name: 'Manager' })).toBeChecked()
        await runAgain.click(longTimeout)
      }
      await setup.expectReady()
      const route = new URL(page.url()).hash.slice(1)

      await machines.lab('start', 'node1')
      await swarmdeck.restart()
      const reopened = await swarmdeck.open(route)
      await reopened
        .getByRole('link', { name: /^Nodes/ })
        .first()
        .click()
      await expect(reopened.getByRole('main')).toContainText('node2', longTimeout)
      await expect(reopened.getByRole('main')).not.toContainText('node1')
    },
  )
}
