import { expect, test } from '../../fixtures/cluster.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const fileFor = (server: string) => `services:
  web:
    image: nginx
    volumes: [photos:/photos, videos:/videos]
    deploy: { update_config: { monitor: 100ms } }
volumes:
  photos:
    driver_opts: { type: nfs, device: ':/photos', o: 'addr=${server},nfsvers=4' }
  videos:
    driver_opts: { type: nfs, device: ':/videos', o: 'addr=${server},nfsvers=4' }
`

test('changes a share’s location from the plan, the volume and its problem', async ({ demo }) => {
  test.slow()
  const stack = new StackScreen(demo)
  const location = demo.dialog.getByRole('textbox', { name: 'New location' })
  const confirm = () => demo.dialog.getByRole('button', { name: 'Change location', exact: true }).click()
  const planMove = async () => {
    await demo.goTo('stacks/album/edit')
    await stack.write(fileFor('new.test'))
    await stack.plan()
  }
  const deploy = async () => {
    await demo.button(/^Deploy album/).click()
    await expect(stack.outcome).toHaveAttribute('data-state', 'converged', { timeout: 60_000 })
  }
  await demo.goTo('deploy')
  await demo.button(/^Compose file/).click()
  await stack.name.fill('album')
  await stack.write(fileFor('old.test'))
  await stack.plan()
  await deploy()

  await planMove()
  const refusals = demo.page.locator('[data-code="plan.shareMoved"]')
  await refusals.getByRole('button', { name: 'Change location…' }).first().click()
  await location.first().fill('other.test:/photos')
  await expect(location.last()).toHaveValue('other.test:/videos')
  await location.first().fill('new.test:/photos')
  await confirm()
  await demo.operations.expectDone('Changing the location of 2 volumes')
  await expect(demo.region('Before you deploy')).toBeHidden()
  await deploy()

  await demo.goTo('storage/album_photos')
  await demo.button('Change location…').click()
  await location.fill('new.test')
  await expect(demo.dialog).toContainText('Enter a server and a path')
  await location.fill('new.test:/pictures')
  await confirm()
  await demo.operations.expectDone('Changing the location of album_photos')
  await expect(demo.fact('Source')).toHaveText('new.test:/pictures')

  await planMove()
  await demo.main.getByRole('checkbox', { name: 'Accept the risk of data loss' }).check()
  await deploy()
  await demo.goTo('overview')
  const problem = demo.main.getByRole('listitem').filter({ hasText: 'more than one location' })
  await problem.getByRole('button', { name: 'Show fix' }).click({ timeout: 60_000 })
  await problem.getByRole('button', { name: 'Change location…' }).click()
  await expect(location).toHaveValue('new.test:/photos')
  await confirm()
  await expect(demo.dialog).toBeHidden()
  await demo.goTo('storage/album_photos')
  await expect(demo.fact('Source')).toHaveText('new.test:/photos', { timeout: 60_000 })
})
