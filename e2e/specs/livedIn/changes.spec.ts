// Accepts the presets of the dialogs that undo, clean up, upgrade or remove something.
import { trustHosts } from '../../fixtures/connect.ts'
import { expect, test } from '../../fixtures/livedIn.ts'
import { IMAGE, SLOW } from '../../pages/livedInSwarm.ts'
import { REGISTRY } from '../../lab/dockerHubMirror.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

test.describe.configure({ timeout: 900_000 })

const LAB = { tag: '@lab' }
const ENV = '{{json .Spec.TaskTemplate.ContainerSpec.Env}}'

test('freeing space keeps the images of all kept revisions', LAB, async ({ livedIn: swarm }) => {
  const { screen, dialog } = swarm
  await screen.goTo('images')
  await screen.button('Free space…').click(SLOW)
  await dialog.root.getByLabel('Hours').fill('0', SLOW)
  for (const option of await dialog.root
    .getByRole('group', { name: 'What to remove' })
    .getByRole('checkbox')
    .all())
    await option.check()
  await swarm.confirm('image.prune')
  await swarm.expectRevisionsRestorable()
  await screen.main
    .getByRole('row', { name: /for rollback/ })
    .first()
    .getByRole('button', { name: /^Actions for/ })
    .click(SLOW)
  await screen.page.getByRole('menuitem', { name: 'Remove…' }).click()
  await swarm.confirm('image.remove')
  await swarm.expectRevisionsRestorable()
  await swarm.expectNewestData()

  await screen.goTo('stacks/shop/history')
  await screen.main
    .getByRole('link', { name: /^Roll back to \d+…$/ })
    .last()
    .click()
  await screen.button(/^Roll back to revision/).click(SLOW)
  await expect(new StackScreen(screen).outcome).toHaveAttribute('data-state', 'converged', SLOW)
  await swarm.expectPage('shop_web', 'page.txt', 'v1')
  await swarm.expectNewestData()
})

test('an undo does not revert a colleague’s change', LAB, async ({ livedIn: swarm }) => {
  const { screen } = swarm
  const rollBack = async () => {
    await swarm.run({ kind: 'service.image', service: 'shop_files', image: `${REGISTRY}/web:2.0` })
    await screen.goTo('services/shop_files')
    await screen.button('Roll back…').click()
    return swarm.accept('service.rollback')
  }
  await swarm.undo(await rollBack())
  await swarm.accept('service.rollback')
  await swarm.expectPage('shop_files', '', 'web 2.0\n')

  await swarm.run({ kind: 'service.image', service: 'shop_files', image: IMAGE })
  const rollback = await rollBack()
  await swarm.docker('service', 'update', '-q', '--env-add', 'HOTFIX=1', 'shop_files')
  await swarm.undo(rollback)
  await swarm.expectRefusal('service.rollback', /the service shop_files changed/)
  await swarm.cancel()

  const replace = async (kind: 'secret' | 'config') => {
    const created = await swarm.run({
      kind: `${kind}.create`,
      name: `my_${kind}`,
      data: { from: 'generated' },
    })
    const script = `docker ${kind} rm my_${kind}; echo real | docker ${kind} create my_${kind} -`
    await swarm.machines.exec('node1', 'sh', '-c', script)
    return created
  }
  await swarm.undo(await replace('secret'))
  await swarm.expectRefusal('secret.remove', /the secret my_secret changed/)
  await swarm.cancel()
  await swarm.undo(await replace('config'))
  await swarm.expectRefusal('config.remove', /the config my_config changed/)
  await swarm.expectNewestData()
})

test(
  'the settings keep a colleague’s variable and a value’s line breaks',
  LAB,
  async ({ livedIn: swarm }) => {
    const { screen, dialog } = swarm
    await screen.goTo('apps/blog')
    await screen.button('Edit settings').click()
    await dialog.root
      .getByRole('textbox', { name: /^Value of variable/ })
      .and(screen.page.locator('[value=a], :text-is("a")'))
      .fill('b')
    await swarm.docker('service', 'update', '-q', '--env-add', 'CERT=line1\nline2', 'blog')
    await swarm.accept('app.settings')
    const readEnv = async (): Promise<string[]> =>
      JSON.parse(await swarm.docker('service', 'inspect', '-f', ENV, 'blog'))
    expect(await readEnv()).toEqual(expect.arrayContaining(['MODE=b', 'CERT=line1\nline2']))

    await screen.goTo('services/blog/edit')
    const value = screen.main.getByRole('textbox', { name: 'CERT', exact: true })
    await value.press('Control+End')
    await value.pressSequentially('X')
    await value.press('Control+Enter')
    await screen.operations.expectDone('Updating blog', SLOW.timeout)
    expect(await readEnv()).toContain('CERT=line1\nline2X')
  },
)

test(
  'a database keeps its rows through an upgrade, a removal and their undos',
  LAB,
  async ({ livedIn: swarm }) => {
    const { screen, dialog } = swarm
    const upgrade = async () => {
      await screen.goTo('apps/blog')
      await screen.button('Upgrade…').click()
      await dialog.root.getByRole('combobox', { name: 'New image' }).fill(`${REGISTRY}/postgres:17`)
      await screen.page.keyboard.press('Tab')
      return swarm.accept('database.raise')
    }
    await swarm.undo(await upgrade())
    await swarm.accept('database.switch')
    await swarm.expectNewestData()

    await swarm.writeNewData()
    await screen.button('Remove blog-postgres-17').click()
    await swarm.accept('database.prune')
    await swarm.expectNewestData()

    await screen.button('More actions for the database blog-postgres').click()
    await screen.page.getByRole('menuitem', { name: 'Remove…' }).click()
    await swarm.undo(await swarm.accept('database.remove'))
    await swarm.accept('database.add')
    await swarm.expectNewestData()
  },
)

test(
  'the undo of a setup is refused while the new node has data',
  LAB,
  async ({ livedIn: swarm, swarmdeck }) => {
    const { machines, client, connectionId, dialog } = swarm
    await machines.lab('add', 'node4')
    trustHosts(swarmdeck, machines, 'node4')
    const { id } = await client.setup.create({ connectionId })
    const server = { id: 'node4', way: { kind: 'own', endpoint: machines.ssh('node4') } } as const
    await client.setup.change({ id, choices: { machines: [server], verifyImage: IMAGE } })
    await client.setup.check({ id })
    await expect.poll(async () => (await client.setup.get({ id })).notReady, SLOW).toBeNull()
    const setup = await swarm.waitFor(await client.setup.run({ id }))
    expect(await swarm.run({ kind: 'service.move', service: 'shop_files', node: 'node4' })).toMatchObject({
      state: 'converged',
    })
    await swarm.writeNewData()
    await swarm.undo(setup)
    await swarm.expectRefusal('swarm.removeMachines', /in use by shop_files/)
    await swarm.run({ kind: 'service.move', service: 'shop_files', node: 'node2' })
    await expect(dialog.typedName).toBeVisible(SLOW)
    await swarm.accept('swarm.removeMachines')
    await swarm.expectNewestData()
  },
)

test('removing a service, a stack or an app keeps the data', LAB, async ({ livedIn: swarm }) => {
  const { screen } = swarm
  const stack = new StackScreen(screen)
  const [revision] = await swarm.client.stacks.revisions({ connectionId: swarm.connectionId, stack: 'shop' })
  await screen.goTo('services/shop_files')
  await screen.chooseAction('Remove…')
  await swarm.accept('service.remove')
  await screen.goTo('stacks/shop')
  await screen.main.getByRole('link', { name: 'Deploy', exact: true }).click()
  await screen.button(/^Deploy shop/).click(SLOW)
  await expect(stack.outcome).toHaveAttribute('data-state', 'converged', SLOW)
  await swarm.expectNewestData()

  await screen.goTo('stacks/shop')
  await screen.chooseAction('Remove…')
  await swarm.accept('stack.remove')
  await screen.goTo('apps/blog')
  await screen.button('More actions for blog').click()
  await screen.page.getByRole('menuitem', { name: 'Remove…' }).click()
  await swarm.accept('app.remove')
  expect(await swarm.run({ kind: 'stack.restore', stack: 'shop', revision: revision!.id })).toMatchObject({
    state: 'converged',
  })
  await swarm.expectNewestData()
})
