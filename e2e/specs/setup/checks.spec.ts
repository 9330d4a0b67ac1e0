// The setup wizard lists each server's problems and offers fixes. It applies the selected fixes before the
// server joins the swarm. If autolock is on, the wizard shows the unlock key before it continues.
import { expect, test } from '../../fixtures/machines.ts'
import { SetupPages } from '../../pages/setupPages.ts'

const longTimeout = { timeout: 60_000 }

test.use({ hosts: { hosts: 2, system: 'server' } })

test(
  'opens the firewall and starts Docker, but leaves another swarm only if the user selects that',
  { tag: '@lab' },
  async ({ machines, swarmdeck, cli }) => {
    test.setTimeout(400_000)
    await machines.exec('node1', 'docker', 'swarm', 'init', '--advertise-addr', machines.address('node1'))
    await machines.exec('node2', 'systemctl', 'stop', 'docker.socket', 'docker.service')
    const page = await swarmdeck.open()
    const setup = new SetupPages(page)
    await setup.open()
    await setup.check(
      ...['node1', 'node2'].map((node) => `ssh -i ${machines.key} admin@${machines.address(node)}`),
    )
    await setup.compareKeys(2)
    await setup.setTestImage('registry.lab:5000/web:1.0')

    const second = setup.server('node2')
    await expect(second.getByRole('checkbox', { name: /^Start Docker/ })).toBeChecked(longTimeout)
    const port = second.getByRole('checkbox', { name: /^Open the swarm ports on node2/ })
    await expect(port).toBeChecked(longTimeout)
    const leave = setup.server('node1').getByRole('checkbox', { name: /^Leave that swarm/ })
    await expect(leave).not.toBeChecked()
    await expect(page.getByRole('contentinfo')).toContainText(/node1.*manager/)
    await setup
      .server('node1')
      .getByRole('button', { name: /^Show command: Leave that swarm/ })
      .click()
    await expect(setup.server('node1')).toContainText('docker swarm leave --force')
    await leave.click()
    await page.getByRole('button', { name: /^Advanced/ }).click()
    await page.getByRole('switch', { name: /^Autolock/ }).press('Space')
    await setup.run()
    await expect(page.getByText(/^SWMKEY-1-/)).toBeVisible({ timeout: 300_000 })
    await page.getByRole('checkbox', { name: 'I have stored the key' }).click()
    await page.getByRole('main').getByRole('button', { name: 'Close' }).click()
    await setup.expectReady()
    // node2 is the recommended manager, because the wizard fixes its problems by default.
    expect((await cli('node2', 'node', 'ls', '-q')).trim().split('\n')).toHaveLength(2)
    expect(await machines.exec('node2', 'ufw', 'status')).toMatch(/4789.*ALLOW/)
  },
)
