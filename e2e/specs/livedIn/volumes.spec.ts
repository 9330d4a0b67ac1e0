// Accepts the presets of each dialog that copies, replaces or deletes a volume's data.
import { expect, test } from '../../fixtures/livedIn.ts'
import { IMAGE, SLOW, type LivedInSwarm } from '../../pages/livedInSwarm.ts'
import { NodeScreen } from '../../pages/nodeScreen.ts'

test.describe.configure({ timeout: 900_000 })

const LAB = { tag: '@lab' }

async function findVolume(swarm: LivedInSwarm): Promise<string> {
  const format = '{{(index .Spec.TaskTemplate.ContainerSpec.Mounts 0).Source}}'
  return swarm.docker('service', 'inspect', '-f', format, 'shop_files')
}

async function openVolume(swarm: LivedInSwarm, button: string): Promise<void> {
  await swarm.screen.goTo(`storage/${await findVolume(swarm)}`)
  await expect(swarm.screen.button(button)).toBeEnabled(SLOW)
  await swarm.screen.button(button).click()
}

async function chooseNode({ dialog, screen }: LivedInSwarm, node: string): Promise<void> {
  await dialog.root.getByPlaceholder('Choose a node').click()
  await screen.page.getByRole('option', { name: node }).click()
}

test('a backup never saves an old copy in place of a lost one', LAB, async ({ livedIn: swarm }) => {
  const { screen, client, connectionId } = swarm
  await screen.goTo('backups')
  await screen.button('Back up all…').click(SLOW)
  const { steps } = await swarm.confirm('backup.create')
  expect(
    steps
      .filter(({ state }) => state === 'done')
      .map(({ title }) => title)
      .join('\n'),
  ).not.toMatch(/(notes|shop)_data on node1/)
  let nodes: unknown[] = []
  for await (const { data } of client.backups.read({ connectionId }))
    nodes = data
      .filter(({ name }) => name === 'notes_data')
      .flatMap(({ copies }) => copies.map(({ node }) => node))
  expect(nodes).toEqual(['node3'])
  await expect(screen.main.getByRole('row', { name: /Backed up notes_data/ })).toBeHidden()
  await swarm.expectNewestData()
})

test('a volume in use is not removed from any node', LAB, async ({ livedIn: swarm }) => {
  await openVolume(swarm, 'Remove…')
  await swarm.expectRefusal('volume.remove', /shop_files mounts/)
  await swarm.cancel()
  expect(await swarm.docker('volume', 'ls', '-q')).toContain('shop_data')
  await swarm.expectNewestData()
})

test('a volume is removed by following the remedies of its refusals', LAB, async ({ livedIn: swarm }) => {
  const { screen, dialog } = swarm
  const options =
    '--name spare --stop-grace-period 1s --constraint node.hostname==node1 --mount src=spare,dst=/data'
  await swarm.docker('service', 'create', '-q', ...options.split(' '), IMAGE)
  await screen.goTo('storage/spare')
  await screen.button('Remove…').click(SLOW)
  await dialog.button('Unmount /data from spare…').click(SLOW)
  await dialog.button('Unmount').click(SLOW)

  // The first dialog returns.
  await swarm.expectRefusal('volume.remove', /stopped tasks/)
  await dialog.root.getByRole('checkbox', { name: /stopped containers/ }).check()
  await swarm.accept('volume.remove')
  expect(await swarm.docker('volume', 'ls', '-q')).not.toContain('spare')
  await swarm.docker('service', 'rm', 'spare')
  await swarm.expectNewestData()
})

test('a move back to the old copy’s node takes the newest files along', LAB, async ({ livedIn: swarm }) => {
  await swarm.screen.goTo('services/shop_files')
  await swarm.screen.chooseAction('Move to another node…')
  await chooseNode(swarm, 'node1')
  await swarm.accept('service.move')
  await swarm.expectNewestData()
})

test('a drain offers a move, and never starts a service on its old copy', LAB, async ({ livedIn: swarm }) => {
  const { screen, dialog } = swarm
  await swarm.run({ kind: 'service.move', service: 'shop_files', node: 'node2' })
  await swarm.writeNewData()
  await screen.goTo('nodes/node2')
  await screen.button('Drain…').click()
  await expect(dialog.root.getByRole('row', { name: 'Has a warning shop_files' })).toBeVisible(SLOW)
  await expect(dialog.root.getByRole('combobox', { name: 'Move all to' })).toBeVisible()
  const drain = await swarm.accept('node.drain')
  expect(await swarm.findNode('shop_files')).toBe('')
  await swarm.undo(drain)
  await swarm.accept('node.availability')
  await swarm.expectNewestData()
})

test(
  'a migration copies the live files, also if it removes the old volume',
  LAB,
  async ({ livedIn: swarm }) => {
    const { screen, dialog, client, machines } = swarm
    // The lab cannot mount a share, so only this preset is checked.
    const share = { kind: 'nfs', server: machines.address('node2'), path: '/srv/files' } as const
    await client.volumes.saveProfile({ name: 'Files', share })
    await openVolume(swarm, 'Migrate…')
    const chooseDestination = async (name: string) => {
      await dialog.root.getByRole('combobox', { name: 'Destination' }).click()
      await screen.page.getByRole('option', { name }).click()
    }
    await chooseDestination('Files')
    await expect(dialog.root.getByRole('combobox', { name: 'Copy from node' })).toHaveValue(/^node2/)
    await chooseDestination('Local disk')
    await dialog.root.getByRole('checkbox', { name: /after the migration/ }).check()
    await swarm.accept('volume.migrate')
    await swarm.expectNewestData()
  },
)

test(
  'a restore keeps the newest files, unless it is told to replace them',
  LAB,
  async ({ livedIn: swarm }) => {
    const { screen, dialog } = swarm
    const volume = await findVolume(swarm)
    const backUp = async () => {
      await screen.goTo('backups')
      await screen.chooseAction('Back up…', volume)
      await swarm.accept('backup.create')
    }
    await backUp()
    await swarm.writeNewData()
    await screen.chooseAction('Restore…', volume)
    await swarm.accept('backup.restore')
    await swarm.expectNewestData()

    await backUp()
    const backups = dialog.root.getByRole('group', { name: 'Backups' }).getByRole('checkbox')
    // The page needs a moment to list the new backup.
    await expect(async () => {
      if (await dialog.root.isVisible()) await swarm.cancel()
      await screen.chooseAction('Remove backups…', volume)
      await expect(backups.nth(1)).toBeVisible({ timeout: 1000 })
    }).toPass(SLOW)
    await backups.last().check()
    await dialog.button('Remove 1 backup…').click()
    await swarm.accept('backup.remove')
    await swarm.write('shop_files', 'damaged')
    await screen.chooseAction('Restore…', volume)
    await dialog.root.getByRole('radio', { name: /In place/ }).check()
    await swarm.accept('backup.restore')
    await swarm.expectNewestData()
  },
)

test('an unmount can be undone', LAB, async ({ livedIn: swarm }) => {
  await openVolume(swarm, 'Unmount… from shop_files')
  await swarm.undo(await swarm.accept('volume.unmount'))
  await swarm.accept('service.rollback')
  await swarm.expectNewestData()
})

test(
  'a lost node’s data comes from its backup, and not from the old copy',
  LAB,
  async ({ livedIn: swarm }) => {
    const { screen, dialog } = swarm
    await swarm.run({ kind: 'backup.create', sources: [], destination: 'disk' })
    await screen.goTo('overview')
    await screen.main.getByRole('button', { name: 'Recover…' }).click(SLOW)
    await dialog.button('Restore everything…').click()
    await swarm.accept('cluster.rebuild')
    await swarm.expectPage('notes_app', 'data/newest.txt', 'on node3')

    await screen.goTo('nodes/node3')
    await new NodeScreen(screen, 'node3').choose('Remove…')
    await swarm.accept('node.remove')
    await swarm.expectPage('notes_app', 'data/newest.txt', 'on node3')
    await swarm.expectNewestData()
  },
)
