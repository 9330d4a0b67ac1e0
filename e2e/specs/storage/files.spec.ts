// Repairs a crashing service through its Files tab, with a sudo login.
import { pinnedImage } from '#shared/imageTags.ts'
import { expect, test } from '../../fixtures/sudoServer.ts'
import { Files } from '../../pages/files.ts'

const image = 'registry.lab:5000/web:1.0'
const volume = '/var/lib/docker/volumes/data/_data'
const paths = `${volume}/app.conf /srv/web/site.conf /srv/single.conf`
const timeout = { timeout: 90_000 }

test('fixes the files that make a service crash', { tag: '@lab' }, async ({ cluster, machines }) => {
  test.setTimeout(400_000)
  const sh = (script: string) => machines.exec('node1', 'sh', '-ec', script)
  await sh(`docker pull -q ${image}; docker tag ${image} ${pinnedImage('busybox')}
    docker volume create data; mkdir /srv/web
    printf 'mode=broken\\r\\nport=80\\r\\n' | tee ${paths}; chown 33:44 ${paths}; chmod 640 ${paths}
    docker service create -dq --name web --entrypoint sh --mount src=data,dst=/data \
      --mount type=bind,src=/srv/web,dst=/site --mount type=bind,src=/srv/single.conf,dst=/single.conf,ro \
      ${image} -c 'busybox grep broken /data/*.conf /site/*.conf /single.conf && exit 1; exec sleep 9999'`)
  const listTemporaryContainers = () => sh(`docker ps -a --format {{.Names}} | sed '/^web\\./d'`)
  const screen = await cluster.open('storage/data')
  const { page } = screen
  const files = new Files(screen)

  await test.step('the volume’s page starts no container', async () => {
    await screen.main.getByRole('link', { name: 'web', exact: true }).click()
    await screen.button('Show details').click(timeout)
    await expect(screen.main.getByRole('link', { name: 'Open files' })).toBeVisible(timeout)
    expect(await listTemporaryContainers()).toBe('')
  })

  await test.step('fix a line in a volume, a host folder and a mounted file', async () => {
    await screen.main.getByRole('link', { name: 'Open files' }).click()
    for (const [target, file] of [
      ['/data', 'app.conf'],
      ['/site', 'site.conf'],
      ['/single.conf', 'single.conf'],
    ] as const) {
      await files.chooseMount(target)
      await files.replaceFirstLine(file, 'mode=fixed')
      await files.save()
    }
    expect(await sh(`cat ${paths}`)).toBe('mode=fixed\r\nport=80\r\n'.repeat(3))
    expect(await sh(`stat -c '%u:%g %a' ${paths}`)).toBe('33:44 640\n'.repeat(3))
    await expect
      .poll(() => sh('docker ps -qf name=^web | xargs -rn1 docker top || true'), timeout)
      .toMatch(/\d\s+sleep 9999/)
    await screen.tab('Tasks').click()
    await expect(screen.fact('Replicas')).toContainText('1/1')
  })

  await test.step('create, rename and delete a folder on the volume’s page', async () => {
    const table = screen.table('Files of data on node1')
    await screen.goTo('storage/data')
    await screen.tab('Files').click()
    await screen.button('New folder…').click()
    await files.submitName('new', 'Create folder')
    await screen.chooseAction('Rename…', 'new')
    await files.submitName('old logs', 'Rename')
    await sh(`touch '${volume}/old logs/a.log'`)
    await expect(table.row('old logs')).toBeFocused()
    await page.keyboard.press('Enter')
    await expect(table.row('a.log')).toBeFocused()
    await page.keyboard.press('Backspace')
    await expect(table.row('old logs')).toBeFocused()
    await page.keyboard.press('Delete')
    await files.submitName('old logs', 'Delete folder')
    await expect(table.rows).toHaveCount(1)
    expect(await sh(`ls -A ${volume}; ls -A /srv/web`)).toBe('app.conf\nsite.conf\n')
  })

  await expect.poll(listTemporaryContainers, timeout).toBe('')
})
