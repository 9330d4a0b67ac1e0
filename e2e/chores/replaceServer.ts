// Replaces a worker that has five services with data.
import { expect, type Inherited } from '../fixtures/inherited.ts'
import { ActionDialog } from '../pages/actionDialog.ts'
import { AddNodeDialog } from '../pages/addNodeDialog.ts'
import { SetupPages } from '../pages/setupPages.ts'

const IMAGE = 'registry.lab:5000/web:1.0'
const SLOW = { timeout: 400_000 }
/** The volume of each service. Two services share one. */
const VOLUMES = { db: 'db', files: 'files', thumbs: 'files', mail: 'mail', wiki: 'wiki' }

const describeService = ([name, volume]: [string, string]) => `
  ${name}:
    image: ${IMAGE}
    stop_grace_period: 1s
    volumes: [${volume}:/data]
    deploy: { update_config: { monitor: 1s }, placement: { constraints: [node.hostname == node2] } }`

export async function replaceServer(inherited: Inherited): Promise<void> {
  const { machines, cli } = inherited
  const volumes = [...new Set(Object.values(VOLUMES))]
  const services = Object.entries(VOLUMES).map(describeService).join('')
  inherited.deploy(
    'office',
    `services:${services}\nvolumes: { ${volumes.map((each) => `${each}: {}`).join(', ')} }`,
  )
  for (const volume of volumes)
    inherited.sh('node2', `echo ${volume} >/var/lib/docker/volumes/office_${volume}/_data/note`)
  await inherited.addServer('node3')

  const screen = await inherited.open('nodes')
  const { page } = screen
  await new AddNodeDialog(page).open('Over SSH')
  const setup = new SetupPages(page)
  await setup.check(`ssh -i ${machines.key} root@${machines.address('node3')}`)
  await setup.setTestImage(IMAGE)
  await setup.run()
  await expect(page).toHaveURL(/\/nodes$/, SLOW)

  const dialog = new ActionDialog(page)
  await screen.goTo(`nodes/${await cli('node1', 'node', 'inspect', '-f', '{{.ID}}', 'node2')}`)
  await screen.button('Drain…').click()
  await dialog.root.getByRole('combobox', { name: 'Move all to' }).click()
  await page.getByRole('option', { name: 'node3' }).click()
  await expect(dialog.button('Move 5 services and drain')).toBeVisible({ timeout: 60_000 })
  await expect(dialog.root.getByRole('row', { name: /office_files, office_thumbs/ })).toBeVisible()
  await expect(dialog.root.getByRole('group', { name: 'Lines for the stack file' })).toContainText('node3')
  await expect(dialog.button('Move 5 services and drain')).toBeDisabled()
  await dialog.confirm('Move 5 services and drain')
  await screen.operations.expectDone('Moving all from node2 to node3', SLOW.timeout)

  await screen.button('More actions for node2').click()
  await page.getByRole('menuitem', { name: /^Remove/ }).click()
  await dialog.typedName.fill('node2')
  await dialog.confirm('Remove node2')
  await screen.operations.expectDone('Removing node2', SLOW.timeout)

  expect(inherited.sh('node1', 'docker node ls --format {{.Hostname}} | sort')).toBe('node1\nnode3')
  for (const [name, volume] of Object.entries(VOLUMES)) {
    const container = `$(docker ps -q --filter label=com.docker.swarm.service.name=office_${name})`
    expect(inherited.sh('node3', `docker exec ${container} cat /data/note`), name).toBe(volume)
  }
}
