import { trustHosts } from '../../fixtures/connect.ts'
import { expect, test } from '../../fixtures/machines.ts'
import { Cluster } from '../../pages/cluster.ts'
import { CreateService } from '../../pages/createService.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const image = 'registry.lab:5000/web:1.0'
const file = `x-base: &base
  image: ${image}
  deploy: { update_config: { monitor: 1s } }
services:
  web: { <<: *base, volumes: ['/srv/notes:/data'] }
  reader: { <<: *base, volumes: ['/srv/notes/pages:/data:ro'] }
  cache: { <<: *base, volumes: ['cache:/data'] }
volumes: { cache: {} }
`

test.use({ hosts: { hosts: 3, managers: 1 } })

test(
  'pins new services to the node with their data',
  { tag: '@lab' },
  async ({ swarmdeck, machines, cli }) => {
    test.setTimeout(300_000)
    await machines.exec('node2', 'mkdir', '-p', '/srv/notes')
    await machines.exec('node3', 'mkdir', '-p', '/srv/notes/pages')
    await cli('node1', 'volume', 'create', 'uploads')
    trustHosts(swarmdeck, machines, 'node1', 'node2', 'node3')
    const id = await swarmdeck.save({ name: 'lab', endpoint: machines.ssh('node1') })
    const screen = await new Cluster(swarmdeck, id).open('deploy')
    const { page } = screen
    const stack = new StackScreen(screen)
    const select = (name: string) => page.getByRole('combobox', { name })
    const constraints = async (name: string) =>
      (await cli.inspect('service', name)).Spec.TaskTemplate.Placement?.Constraints

    await screen.button(/^Compose file/).click()
    await stack.name.fill('notes')
    await stack.write(file)
    await stack.expectValid()
    await stack.plan()
    await expect(select('Storage node of web, reader')).toHaveValue(/^node3, .* free/)
    await select('Storage node of cache').click()
    await page.getByRole('option', { name: 'Any node' }).click()
    await screen.button('Edit files').click()
    await stack.plan()
    await expect(page.locator('[data-code="plan.dataStays"]')).toContainText('notes_cache')
    await stack.deploy('notes')
    await expect(stack.outcome).toHaveAttribute('data-state', 'converged', { timeout: 90_000 })
    expect(await constraints('notes_reader')).toEqual(['node.hostname==node3'])
    expect(await constraints('notes_cache')).toBeUndefined()

    await screen.button('Edit files').click()
    await expect(stack.code).toContainText('node.hostname==node3')
    await stack.plan()
    await expect(stack.summary).toContainText('No changes')
    await expect(screen.region('Storage node')).toBeHidden()

    await screen.goTo('services')
    await screen.button('New service').first().click()
    const form = new CreateService(page)
    await form.name.fill('files')
    await form.image.fill(image)
    await screen.button('Add mount').click()
    await page.getByRole('textbox', { name: 'Volume', exact: true }).fill('uploads')
    await page.getByLabel('Container path').fill('/data')
    await expect(select('Storage node')).toHaveValue(/^node1/)
    await form.submit('Create files').click()
    await screen.operations.expectDone('Creating files')
    expect(await constraints('files')).toEqual(['node.hostname==node1'])

    await cli.run('plain', image)
    await screen.goTo('services/plain/edit')
    await screen.button('Mounts').click()
    await screen.button('Add mount').click()
    await page.getByRole('textbox', { name: 'Volume', exact: true }).fill('uploads')
    await page.getByLabel('Container path').fill('/data')
    await expect(select('Storage node')).toHaveValue(/^node1/)
    await page.getByLabel('Container path').press('Control+Enter')
    await expect.poll(() => constraints('plain'), { timeout: 90_000 }).toEqual(['node.hostname==node1'])
  },
)
