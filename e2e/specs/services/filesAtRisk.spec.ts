// How the window refuses to delete the uploads in an anonymous volume, and its two fixes.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from '../../fixtures/cluster.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const IMAGE = 'registry.lab:5000/web:1.0'
const inTask = (service: string, script: string) =>
  ['node1', 'sh', '-c', `docker exec $(docker ps -qf name=${service}.1) sh -c '${script}'`] as const

test(
  'a restart needs the files to be saved, or marked as disposable',
  { tag: '@lab' },
  async ({ cluster, swarm }) => {
    const options = '--constraint node.hostname==node1 --mount target=/uploads --stop-grace-period 0s'
    await swarm.exec('node1', 'sh', '-c', `docker service create -q --name photos ${options} ${IMAGE}`)
    await swarm.exec(...inTask('photos', 'echo cat >/uploads/cat.jpg'))
    const screen = await cluster.open('services/photos')
    const dialog = new ActionDialog(screen.page)
    await screen.button('Restart…').click()
    await expect(dialog.root).toContainText('such as /uploads/cat.jpg')
    await expect(dialog.button('Restart photos')).toBeDisabled()
    await dialog.root.getByText('What to do').click()
    await expect(dialog.root).toContainText('docker create -v photos_uploads:/uploads')
    await dialog.button('Mark the files as disposable').click()
    await expect(dialog.root).not.toContainText('/uploads/cat.jpg')
    await dialog.confirm('Restart photos')
    await screen.operations.expectDone('Restarting photos')
  },
)

test(
  'a project’s plan offers to keep the files',
  { tag: '@lab' },
  async ({ cluster, swarm, swarmdeck, desktopIfAny }) => {
    test.skip(desktopIfAny === null, 'only Electron knows the path of a dropped folder')
    test.setTimeout(240_000)
    const folder = join(swarmdeck.home, 'album')
    mkdirSync(folder)
    const write = (version: number) =>
      writeFileSync(
        join(folder, 'compose.yaml'),
        `services:
  web:
    image: ${IMAGE}
    restart: always
    stop_grace_period: 0s
    environment: { VERSION: '${version}' }
    volumes: [/uploads]
`,
      )
    // The files are read on node1.
    for (const node of ['node2', 'node3'])
      await swarm.exec('node1', 'docker', 'node', 'update', '--availability=pause', node)
    write(1)
    const screen = await cluster.open('deploy')
    const stack = new StackScreen(screen)
    const deploy = async () => {
      await stack.deploy('album')
      await expect(stack.outcome).toHaveAttribute('data-state', 'converged', { timeout: 90_000 })
    }
    await expect(screen.region('Templates')).toBeVisible()
    await stack.drop(folder)
    await screen.button('Review and deploy').click()
    await deploy()

    await swarm.exec(...inTask('album_web', 'echo cat >/uploads/cat.jpg'))
    write(2)
    await screen.goTo('stacks/album')
    await screen.main.getByRole('link', { name: 'Deploy', exact: true }).click()
    await expect(screen.main).toContainText('such as /uploads/cat.jpg')
    await screen.button('Keep /uploads').click()
    await expect(screen.main).toContainText('are copied to album_web_uploads')
    await deploy()
    expect(await swarm.exec(...inTask('album_web', 'echo $VERSION $(cat /uploads/cat.jpg)'))).toContain(
      '2 cat',
    )
  },
)
