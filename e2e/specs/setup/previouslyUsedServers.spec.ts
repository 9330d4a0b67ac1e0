// Tests that the setup wizard detects problems on previously used servers before it starts the setup.
import { expect, test } from '../../fixtures/machines.ts'
import { AddNodeDialog } from '../../pages/addNodeDialog.ts'
import { SetupPages } from '../../pages/setupPages.ts'

const longTimeout = { timeout: 60_000 }
const image = 'registry.lab:5000/web:1.0'
const stackFile = `services:
  web: { image: '${image}', deploy: { placement: { constraints: [node.hostname==node2] } } }
  db: { image: '${image}', stop_grace_period: 1s }
networks:
  default: { ipam: { config: [{ subnet: 10.0.1.0/24 }] } }
`

test.use({ hosts: { hosts: 2, system: 'server', more: { node3: 'bare' } } })

test(
  'finds an expired password, overlapping subnets and broken apt sources',
  { tag: '@lab' },
  async ({ machines, swarmdeck, cli }) => {
    test.setTimeout(400_000)
    const login = (node: string) => `ssh -i ${machines.key} admin@${machines.address(node)}`
    await cli('node2', 'network', 'create', '--subnet', '10.0.1.0/24', 'office')
    await machines.exec('node2', 'chage', '-d', '0', 'ops')
    const page = await swarmdeck.open()
    const main = page.getByRole('main')
    const setup = new SetupPages(page)
    await setup.open()
    await setup.check(login('node1'), `ops@${machines.address('node2')}`)
    await setup.compareKeys(2)
    await page.getByLabel(/^Password for ops@/).fill('swarm', longTimeout)
    await page.keyboard.press('Enter')
    await expect(main).toContainText(/The password for ops@\S+ has expired/, longTimeout)
    await machines.exec('node2', 'chage', '-d', '-1', 'ops')
    await page.getByRole('button', { name: 'Check again' }).first().click()

    await expect(main).toContainText('networks use 10.200.0.0/16', longTimeout)
    await page.getByRole('button', { name: /^Advanced/ }).click()
    await page.getByLabel('Overlay address pools').fill('10.0.0.0/8')
    await expect(setup.server('node2')).toContainText('office (10.0.1.0/24)', longTimeout)
    await page.getByLabel('Overlay address pools').clear()
    await page.getByLabel('Test image').fill(image)
    await setup.run()
    await setup.expectReady()
    await expect(main).toContainText(/Setup result: .*2 of 2/)
    await expect(main).not.toContainText('swarmdeck-verify')
    expect(await cli('node1', 'network', 'inspect', 'ingress')).toContain('10.200.0.0/24')

    // The setup wizard chose subnets that do not overlap node2's bridge network. A stack file can still
    // request an overlapping subnet, and the service's page must then explain the conflict.
    await page.getByRole('link', { name: 'Deploy your first stack' }).click()
    await page.getByRole('button', { name: /^Compose file/ }).click()
    await page.getByLabel('Stack name').fill('shop')
    await main.locator('.cm-content').press('ControlOrMeta+a')
    await page.keyboard.insertText(stackFile)
    await page.getByRole('button', { name: 'Review and deploy', exact: true }).click()
    await page.getByRole('button', { name: 'Deploy shop', disabled: false }).click()
    await expect(page).toHaveURL(/step=deploy/)
    await page.getByRole('link', { name: /^Services/ }).click()
    await main.getByRole('link', { name: /^shop_ ?web$/ }).click(longTimeout)
    await expect(main).toContainText('overlaps the local network office (10.0.1.0/24) on node2', longTimeout)

    for (const name of ['a', 'b']) {
      const entry = `deb [signed-by=/${name}.gpg] http://registry.lab/debian bookworm stable`
      await machines.exec('node3', 'sh', '-c', `echo '${entry}' > /etc/apt/sources.list.d/${name}.list`)
    }
    await page.getByRole('link', { name: /^Nodes/ }).click()
    await new AddNodeDialog(page).open('Over SSH')
    await setup.check(login('node3'))
    await setup.compareKeys(1)
    await expect(setup.headline).toHaveText('node3 needs your attention.', longTimeout)
    await expect(setup.server('node3')).toContainText(/a\.list and \S+b\.list/)
    await expect(main).toContainText('1 of 1 checked')
    await expect(main).toContainText(`network test with ${image}`)
  },
)
