// Takes screenshots of the setup wizard on four servers. One server has a blocked port. Another has no Docker
// and is left out of the swarm.
import { SetupPages } from '../../e2e/pages/setupPages.ts'
import { waitForRender } from './takeScreenshot.ts'
import { goTo, longWait, type LabContext } from './labContext.ts'

const nodes = ['node1', 'node2', 'node3', 'node4']

export async function captureSetup({ page, machines, camera }: LabContext): Promise<void> {
  const setup = new SetupPages(page)
  await machines.exec('node2', 'iptables', '-A', 'INPUT', '-p', 'udp', '--dport', '4789', '-j', 'DROP')
  await goTo(page, '/')
  await setup.open()
  await page.getByRole('textbox', { name: 'Addresses' }).waitFor(longWait)
  await waitForRender(page)
  await camera.take(page, 'setup-machines', { narrow: true })

  await setup.check(...nodes.map((node) => `ssh -i ${machines.key} root@${machines.address(node)}`))
  await page.getByText('First connection to 4 servers').waitFor(longWait)
  await waitForRender(page)
  await camera.take(page, 'setup-keys', { narrow: true })
  await setup.compareKeys(4)
  await setup.server('node1').waitFor(longWait)
  await camera.take(page, 'setup-checking')
  await page.getByRole('checkbox', { name: /^Open the swarm ports on node2/ }).waitFor(longWait)
  await page.getByLabel('Name', { exact: true }).fill('prod-eu')
  // Remove the focus ring from the input.
  await setup.headline.click()
  await waitForRender(page)
  await camera.take(page, 'setup-problems', { narrow: true })
  await setup.setTestImage('registry.lab:5000/web:1.0')

  const path = new URL(page.url()).hash.slice(1)
  await goTo(page, '/')
  await page.getByRole('table', { name: 'Setups' }).waitFor(longWait)
  await waitForRender(page)
  await camera.take(page, 'welcome-draft')
  await goTo(page, path.replace('check', 'machines'))
  await page.getByRole('button', { name: 'Remove node4' }).click(longWait)
  await page.getByRole('button', { name: 'Check 3 servers' }).click()

  // To stop the setup midway, block one server's traffic to the manager, then power off that server.
  await machines.exec('node3', 'iptables', '-A', 'OUTPUT', '-p', 'tcp', '--dport', '2377', '-j', 'DROP')
  await setup.run()
  await setup.step('node3', /^Join/).getByRole('img', { name: 'Running' }).waitFor(longWait)
  await camera.take(page, 'setup-run', { narrow: true })
  await machines.lab('kill', 'node3')
  await page.getByRole('button', { name: 'Run again' }).waitFor(longWait)
  await waitForRender(page)
  await camera.take(page, 'setup-stopped', { narrow: true })

  await machines.lab('start', 'node3')
  await page.getByRole('button', { name: 'Run again' }).click()
  // The wizard first warns that node2's firewall rules are not saved.
  await page.getByRole('button', { name: 'Open the cluster' }).click(longWait)
  await page.getByRole('heading', { name: /What do you want to run/ }).waitFor(longWait)
  await waitForRender(page)
  await camera.take(page, 'setup-done', { narrow: true })
}
