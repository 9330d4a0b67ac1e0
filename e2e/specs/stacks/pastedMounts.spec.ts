import { expect, test } from '../../fixtures/sudoServer.ts'
import { CreateService } from '../../pages/createService.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

test(
  'the mounts of a pasted command work on the first deploy',
  { tag: '@lab' },
  async ({ cluster, machines }) => {
    test.setTimeout(300_000)
    const screen = await cluster.open()
    const { page, main } = screen
    const stack = new StackScreen(screen)
    const sh = async (script: string) => (await machines.exec('node1', 'sh', '-ec', script)).trim()
    const image = 'registry.lab:5000/web:volume'
    const plan = async (flags: string) => {
      await screen.goTo('deploy')
      await expect(main.getByRole('textbox', { name: 'Search or paste' })).toBeFocused()
      await page.keyboard.insertText(`docker run -d --stop-timeout 1 ${flags} ${image} sleep 1d`)
      await page.keyboard.press('Enter')
      await stack.plan()
    }
    await sh(`docker run --name seed registry.lab:5000/web:1.0 sh -c 'busybox mkdir /own; echo image >/own/seed'
    docker commit -c 'VOLUME /own' seed ${image}; docker push ${image}
    echo '127.0.0.1:/export /mnt/nas nfs4 defaults 0 0' >>/etc/fstab`)

    await test.step('a file, a missing share and a relative path are problems', async () => {
      await plan('--name bad -v /srv/app.conf:/app.conf -v /mnt/nas/a:/a -v ./html:/html:ro')
      await expect(main.locator('[data-code="plan.hostPathMissing"]')).toContainText([
        'looks like a file',
        '/mnt/nas is not mounted',
        'not an absolute path',
      ])
    })

    await test.step('a folder that cannot be created stops the deploy', async () => {
      await sh('mount -t tmpfs -o ro tmpfs /srv')
      await plan('--name notes -v /srv/notes:/data')
      await stack.deploy('notes')
      await expect(stack.outcome).toHaveAttribute('data-state', 'failed', { timeout: 60_000 })
      await expect(main).toContainText('Read-only file system')
      expect(await sh('umount /srv; docker service ls -q')).toBe('')
    })

    await test.step('the deploy creates the folder, and names the volumes', async () => {
      await plan(`--name notes -u 1000:100 -v "/srv/Ada's notes/conf.d:/conf" -v /data -v ~/files:/files`)
      await expect(screen.region('Changes')).toContainText("Create folder /srv/Ada's notes/conf.d on node1")
      await expect(main.locator('[data-code="plan.anonymousVolume"]')).toContainText('in /own whenever')
      await stack.deploy('notes')
      await expect(stack.outcome).toHaveAttribute('data-state', 'converged', { timeout: 90_000 })
      expect(await sh('stat -c "%u:%g %a" /srv/Ada* /srv/Ada*/conf.d')).toBe('0:0 755\n1000:100 755')
      expect(await sh('docker volume ls -qf name=notes')).toBe('notes_data\nnotes_files')
    })

    await test.step('a restart warns once the image’s volume has data', async () => {
      await screen.goTo('services/notes_notes')
      await screen.button('Restart…').click()
      await expect(screen.dialog).toContainText('1 task')
      await expect(screen.dialog).not.toContainText('/own')
      await sh(`docker exec -u 0 $(docker ps -qf name=notes) sh -c 'echo mine >/own/note'`)
      await page.reload()
      await screen.button('Restart…').click()
      await expect(screen.dialog).toContainText('will lose the files in /own')
      await page.keyboard.press('Escape')
    })

    await test.step('the service form creates a folder too', async () => {
      const form = new CreateService(page)
      await screen.goTo('services/new')
      await form.name.fill('wiki')
      await form.image.fill('registry.lab:5000/web:1.0')
      const mount = await form.add('Mounts', 'mount')
      await form.choose(mount, 'Type', 'Folder')
      await form.fill(mount, { 'Folder on the node': '/srv/wiki', 'Container path': '/data' })
      await expect(form.consequences).toContainText('/srv/wiki will be created on node1')
      await form.submit('Create wiki').click()
      await screen.operations.expectDone('Creating wiki')
      expect(await sh('stat -c "%u:%g %a" /srv/wiki')).toBe('0:0 755')
    })
  },
)
