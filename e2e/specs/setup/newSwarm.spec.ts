// Sets up a swarm on new servers. The tests also count clicks, because the wizard should need very little input.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { trustHosts } from '../../fixtures/connect.ts'
import { expect, test } from '../../fixtures/machines.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'
import { Operations } from '../../pages/operations.ts'
import { SetupPages } from '../../pages/setupPages.ts'
import { countClicks } from '../../pages/countClicks.ts'

/** The test servers cannot reach Docker Hub, so the image comes from their local registry. */
const testImage = 'registry.lab:5000/web:1.0'

test.describe('three servers, one without Docker and one that needs a password', () => {
  test.use({ hosts: { hosts: 2, system: 'server', more: { node3: 'bare' } } })

  test(
    'become a verified swarm with 8 clicks at most',
    { tag: '@lab' },
    async ({ machines, swarmdeck, cli }) => {
      test.setTimeout(500_000)
      await machines.lab('uplink', 'on')
      const page = await swarmdeck.open()
      const clicks = await countClicks(page)
      const setup = new SetupPages(page)
      await setup.open()
      await setup.check(
        `ssh -i ${machines.key} admin@${machines.address('node1')}`,
        `ops@${machines.address('node2')}`,
        `ssh -i ${machines.key} admin@${machines.address('node3')}`,
      )
      await setup.compareKeys(3)
      await page.getByLabel(/^Password for ops@/).fill('swarm', { timeout: 60_000 })
      await page.keyboard.press('Enter')
      await setup.setTestImage(testImage)
      await expect(setup.server('node3').getByRole('checkbox', { name: /^Install Docker/ })).toBeChecked()
      await setup.run()
      await setup.expectReady()
      expect(await clicks()).toBeLessThanOrEqual(8)
      const listed = await cli('node1', 'node', 'ls', '--format', '{{.Hostname}} {{.Status}}')
      expect(listed.trim().split('\n').toSorted()).toEqual(['node1 Ready', 'node2 Ready', 'node3 Ready'])
      expect(await cli('node1', 'service', 'ls', '-q')).toBe('')
    },
  )
})

test.describe('two servers from ~/.ssh/config', () => {
  test.use({ hosts: { hosts: 2, system: 'server' } })

  test('become a swarm with 5 clicks at most', { tag: '@lab' }, async ({ machines, swarmdeck, cli }) => {
    test.setTimeout(300_000)
    const nodes = ['node1', 'node2'] as const
    trustHosts(swarmdeck, machines, ...nodes)
    writeFileSync(
      join(swarmdeck.home, '.ssh', 'config'),
      nodes
        .map(
          (node) =>
            `Host ${node}\n  HostName ${machines.address(node)}\n  User admin\n  IdentityFile ${machines.key}\n`,
        )
        .join(''),
    )
    const page = await swarmdeck.open()
    const clicks = await countClicks(page)
    const setup = new SetupPages(page)
    await setup.open()
    for (const node of nodes) await page.getByRole('checkbox', { name: node, exact: true }).click()
    await page.getByRole('button', { name: 'Check 2 servers' }).click()
    await setup.setTestImage(testImage)
    await setup.run()
    await setup.expectReady()
    expect(await clicks()).toBeLessThanOrEqual(5)
    expect((await cli('node1', 'node', 'ls', '-q')).trim().split('\n')).toHaveLength(2)

    await test.step('Undo deletes only an unused swarm, after its name is typed', async () => {
      const dialog = new ActionDialog(page)
      const operations = new Operations(page)
      await machines.exec('node1', 'sh', '-c', 'echo real | docker secret create api_key -')
      await operations.expand()
      await operations.undo('Setting up').click()
      await expect(dialog.error).toContainText('1 secret (api_key)')
      await cli('node1', 'secret', 'rm', 'api_key')
      await expect(dialog.warnings.first()).toContainText('The swarm will be deleted')
      await expect(dialog.typedName).toBeVisible()
      await expect(dialog.button('Undo setup')).toBeDisabled()
      await dialog.typedName.fill('My swarm')
      await dialog.confirm('Undo setup')
      await expect(page.getByRole('button', { name: 'Set up a swarm' })).toBeVisible({ timeout: 60_000 })
    })
  })
})
