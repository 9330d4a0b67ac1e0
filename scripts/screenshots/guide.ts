// The screenshots of the setup wizard and a template, with the servers and names that the manual uses.
import type { FreshLab } from '../../e2e/lab/freshLab.ts'
import { SetupPages } from '../../e2e/pages/setupPages.ts'
import { longWait, type LabContext } from './labContext.ts'
import { waitForRender } from './takeScreenshot.ts'

const NODES = ['node1', 'node2', 'node3']

/**
 * Lab hosts share this computer's kernel, which may lack IPVS or the memory cgroup. This makes them report
 * both, as a distribution's kernel does, and turns off SSH passwords, as a cloud image does.
 */
const IMITATE_CLOUD_SERVER = `
modules=/lib/modules/$(uname -r)
mkdir -p "$modules"
printf 'kernel/%s.ko:\\n' overlay vxlan ip_vs nfs >>"$modules/modules.dep"
echo cpu io memory pids >/run/controllers
mount --bind /run/controllers /sys/fs/cgroup/cgroup.controllers
sed -i '1i PasswordAuthentication no' /etc/ssh/sshd_config
systemctl reload ssh`

const imitateCloudServers = (machines: FreshLab): Promise<unknown> =>
  Promise.all(NODES.map((node) => machines.exec(node, 'sh', '-ec', IMITATE_CLOUD_SERVER)))

/** Needs the Welcome page, and three servers without Docker. */
export async function captureServerCheck({ page, machines, camera }: LabContext): Promise<void> {
  await imitateCloudServers(machines)
  const setup = new SetupPages(page)
  await setup.open()
  await setup.check(...NODES.map((node) => `ssh -i ${machines.key} admin@${machines.address(node)}`))
  await setup.compareKeys(3)
  await page.getByRole('button', { name: 'Set up 3 servers', disabled: false }).waitFor(longWait)
  await page.getByLabel('Name', { exact: true }).fill('prod-eu')
  // Remove the focus ring from the input.
  await setup.headline.click()
  await waitForRender(page)
  await camera.take(page, 'setup-check', { narrow: true })
}

/** Needs the Overview of an empty swarm. In the demo swarm, the stack's name and port are taken. */
export async function captureTemplate({ page, camera }: LabContext): Promise<void> {
  const main = page.getByRole('main')
  await main.getByRole('link', { name: 'Deploy your first stack' }).click(longWait)
  await main.getByRole('link').getByText('Web and database', { exact: true }).click()
  await main.getByRole('textbox', { name: 'Name', exact: true }).fill('shop')
  await main.getByText('the most free disk space').waitFor()
  await waitForRender(page)
  await camera.take(page, 'template')
}
