// A worker gets a new address in a swarm that the wizard set up, so the other nodes' firewalls block it.
import { expect, test } from '../../fixtures/machines.ts'
import { Screen } from '../../pages/cluster.ts'
import { SetupPages } from '../../pages/setupPages.ts'

test.use({ hosts: { hosts: 3, system: 'server' } })

test('rejoins a worker whose address has changed', { tag: '@lab' }, async ({ machines, swarmdeck, cli }) => {
  test.setTimeout(900_000)
  const slow = { timeout: 200_000 }
  const nodes = ['node1', 'node2', 'node3']
  const page = await swarmdeck.open()
  const setup = new SetupPages(page)
  await setup.open()
  await setup.check(...nodes.map((node) => `ssh -i ${machines.key} admin@${machines.address(node)}`))
  await setup.compareKeys(3)
  for (const node of nodes)
    await setup
      .server(node)
      .getByText(node === 'node1' ? 'Manager' : 'Worker', { exact: true })
      .click(slow)
  await setup.setTestImage('registry.lab:5000/web:1.0')
  await setup.run()
  await setup.expectReady()
  const screen = await Screen.ofOverview(page)

  const old = machines.address('node2')
  await machines.lab('readdress', 'node2', '52')
  await screen.button('Recover…').click(slow)
  await expect(screen.dialog).toContainText('If it has a new IP address, rejoin it', slow)
  await screen.dialog.getByRole('button', { name: 'Rejoin' }).click()
  await setup.check(machines.address('node2'))
  await setup.compareKeys(1)
  const leave = page.getByRole('checkbox', { name: /^Leave and rejoin/ })
  await expect(leave).toHaveAccessibleName(new RegExp(`still advertises ${old}`), slow)
  await setup.server('node2').getByText('Worker', { exact: true }).click()
  await leave.check()
  await setup.run()
  await expect(page).toHaveURL(/\/nodes$/, slow)

  await screen.go('Overview')
  await expect(screen.title).toHaveText('No problems', slow)
  await screen.main.getByRole('button', { name: /\d ongoing/ }).click()
  await screen.main.getByRole('button', { name: 'Remove old entry…' }).click()
  await screen.dialog.getByRole('textbox', { name: 'Type node2 to confirm' }).fill('node2', slow)
  await screen.dialog.getByRole('button', { name: /^Remove/, disabled: false }).click(slow)
  await screen.operations.expectDone('Removing node2')
  expect((await cli('node1', 'node', 'ls', '--format', '{{.Status}}')).split(/\s+/).filter(Boolean)).toEqual([
    'Ready',
    'Ready',
    'Ready',
  ])
  for (const node of ['node1', 'node3']) {
    const rules = await machines.exec(node, 'ufw', 'show', 'added')
    expect(rules).toContain(machines.address('node2'))
    expect(rules).not.toContain(old)
  }
  await screen.goTo('nodes/network-test')
  await screen.main.getByRole('button', { name: 'Test again' }).click()
  await expect(screen.main).toContainText('all 6 directions', slow)
})
