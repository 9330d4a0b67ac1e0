// Backs up and restores bind mounts and volumes that bind a folder, on a real swarm.
import { afterAll, assert, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { action as actionSchema, type ActionInput } from '#shared/actions/index.ts'
import type { BackupOverview } from '#shared/storage/backupOverview.ts'
import { type LabDestination, openDestination } from '#testing/backups/labDestination.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, formatOperation, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { hasLab, labScript, tryOn } from '#testing/lab/labMachines.ts'

const IMAGE = 'registry.lab:5000/web:1.0'
const destination = 'disk'
const onNode = (script: string): string => labScript('exec', 'node2', 'sh', '-ec', script).trim()
/** Lists the owner, mode and checksum of everything at the path. */
const fingerprint = (path: string): string =>
  onNode(
    `find ${path} -printf '%P %U:%G %m %l\\n' | sort; find ${path} -type f | sort | xargs -r cat | sha256sum`,
  )
const containerOf = (service: string): string => dockerOn(2, 'ps', '-q', '--filter', `name=${service}.`)

describe.skipIf(!hasLab)('host folders, on the lab', () => {
  let storage: LabDestination
  let lab: LabApp
  beforeAll(async () => {
    lab = await labApp([1, 2, 3], true, { shareCheckIntervalMs: 1000 })
    storage = await openDestination(destination)
    await storage.addTo(lab)
  })
  afterAll(async () => {
    await lab.close()
    await storage.close()
  })

  /** The part of the name before `_` is the stack. */
  async function createService(
    name: string,
    mounts: readonly string[],
    flags: readonly string[] = [],
    image = IMAGE,
  ) {
    const common = `--detach --name ${name} --label com.docker.stack.namespace=${name.split('_')[0]} --stop-grace-period 1s --constraint node.hostname==node2`
    dockerOn(
      1,
      'service',
      'create',
      ...common.split(' '),
      ...mounts.flatMap((each) => ['--mount', each]),
      ...flags,
      image,
    )
    onTestFinished(() => void tryOn(1, 'docker', 'service', 'rm', name))
    await eventually(async () => {
      expect(containerOf(name)).not.toBe('')
      expect(
        (await readData()).filter(({ services, node }) => services.includes(name) && node === 'node2'),
      ).not.toEqual([])
    }, 120_000)
  }
  async function expectSuccess(action: ActionInput) {
    const operation = await lab.runToEnd(action, 240_000)
    expect(operation.state, formatOperation(operation)).toBe('converged')
    return operation
  }
  const backUp = (stack: string, options: object = {}) =>
    expectSuccess({ kind: 'backup.create', sources: [], stack, destination, ...options })
  async function readData() {
    let overview: BackupOverview | undefined
    for await (overview of lab.app.handlers.backups.read({ connectionId: lab.connectionId }, lab.context))
      continue
    return overview?.data ?? []
  }
  async function newestOf(name: string) {
    const copy = (await readData()).find((each) => each.name === name)?.copies[0]?.path
    assert(copy !== undefined, `${name} has no backup`)
    return { destination, copy, name }
  }
  const restoreOf = async (name: string): Promise<ActionInput> => ({
    kind: 'backup.restore',
    ...(await newestOf(name)),
    into: { kind: 'inPlace' },
  })

  it(
    'restores a folder with all its services stopped, and keeps what was left out',
    { tags: ['data'], timeout: 600_000 },
    async () => {
      onNode(`mkdir -p /srv/shop/uploads /srv/shop/media /srv/outside; cd /srv/shop; echo safe >/srv/outside/file
      head -c 300000 /dev/urandom >uploads/photo; head -c 5000000 /dev/urandom >media/film; mkdir docs; echo backup >docs/file
      ln -s /srv/outside link; chown -R 33:33 .; chmod 750 .`)
      await createService('shop_web', [
        'type=bind,src=/srv/shop/,dst=/app',
        'type=bind,src=/var/run/docker.sock,dst=/docker.sock',
      ])
      await createService('other_worker', ['type=bind,src=/srv/shop/uploads,dst=/uploads'])
      const original = fingerprint('/srv/shop')
      await backUp('shop', { exclude: ['/srv/shop/media'], meanwhile: 'pause' })
      const rows = (await readData()).filter(({ stack }) => stack === 'shop')
      expect(rows).toMatchObject([
        { name: '/srv/shop', hostPath: '/srv/shop', node: 'node2', state: 'backedUp' },
      ])
      expect(rows[0]?.copies[0]?.bytes).toBeLessThan(400_000)
      expect(
        (await expectSuccess({ kind: 'backup.test', ...(await newestOf('/srv/shop')) })).detail,
      ).toContain('2 files')

      onNode('cd /srv/shop; echo later >uploads/photo; rm -r docs; ln -s /srv/outside docs; chmod 777 .')
      const earlier = ['shop_web', 'other_worker'].map(containerOf)
      const restored = await expectSuccess(await restoreOf('/srv/shop'))

      expect(fingerprint('/srv/shop')).toBe(original)
      expect(onNode('cat /srv/outside/file')).toBe('safe')
      const setAside = /previous data is in (\S+)/.exec(restored.detail)?.[1]
      expect(onNode(`cat ${setAside}/uploads/photo; ls -A /srv | grep -c restoring || true`)).toBe('later\n0')
      expect(['shop_web', 'other_worker'].map(containerOf).filter((id) => earlier.includes(id))).toEqual([])
      expect(
        dockerOn(2, 'exec', containerOf('other_worker'), 'busybox', 'wc', '-c', '/uploads/photo'),
      ).toMatch(/^300000 /)

      // The whole folder is lost, including the part that was left out.
      onNode('rm -r /srv/shop')
      await expectSuccess(await restoreOf('/srv/shop'))
      expect(onNode('cd /srv/shop; stat -c "%n %u %a" . media; ls media; cat docs/file')).toBe(
        '. 33 750\nmedia 33 755\nbackup',
      )
    },
  )

  it(
    'backs up and restores a mounted subfolder that links to another disk',
    { timeout: 600_000 },
    async () => {
      onNode(`mkdir -p /srv/tube /mnt/disk2/media; ln -s /mnt/disk2/media /srv/tube/media
      echo backup | tee /srv/tube/file /mnt/disk2/media/film`)
      await createService('tube_web', [
        'type=bind,src=/srv/tube,dst=/app',
        'type=bind,src=/srv/tube/media,dst=/media',
      ])
      await backUp('tube')
      const read = (): string =>
        dockerOn(2, 'exec', containerOf('tube_web'), 'cat', '/app/file', '/media/film')

      onNode('rm -r /mnt/disk2; echo later >/srv/tube/file')
      await expectSuccess(await restoreOf('/srv/tube/media'))
      expect([read(), onNode('cat /mnt/disk2/media/film')]).toEqual(['later\nbackup', 'backup'])

      // The outer folder's backup must not bring back a link that no longer leads to the data.
      onNode('mv /mnt/disk2 /mnt/disk3; ln -sfn /mnt/disk3/media /srv/tube/media')
      await expectSuccess(await restoreOf('/srv/tube'))
      expect(read()).toBe('backup\nbackup')
    },
  )

  it('repairs an interrupted swap, including a left-out folder', { timeout: 600_000 }, async () => {
    onNode(`mkdir -p /srv/tv/lib/media /srv/tv/@eaDir; cd /srv/tv; echo only >lib/media/film
      echo backup | tee lib/file >@eaDir/thumb`)
    // In this image, `mv` kills the swap halfway for as long as /srv/crash exists. BusyBox's shell would not call it.
    const image = 'registry.lab:5000/crashing-mv:1'
    onNode(`cd $(mktemp -d); mkdir bin; cp /bin/busybox bin; ./bin/busybox --list | grep -vx 'mv\\|busybox\\|sh' | xargs -I@ ln -s busybox bin/@
      cp /bin/dash bin/sh; ldd /bin/dash | grep -o '/[^ ]*' | xargs -I@ cp -L --parents @ .
      printf '%s\\n' '#!/bin/sh' '[ -e /host/srv/crash ] && case $1 in */volume/lib) kill -9 $PPID; exit 1 ;; esac' 'exec busybox mv "$@"' >bin/mv
      chmod +x bin/mv; tar -c . | docker import -c 'CMD ["sleep","9999"]' - ${image}; docker push -q ${image}`)
    await createService('tv_web', ['type=bind,src=/srv/tv,dst=/app'], [], image)
    const original = fingerprint('/srv/tv')
    await backUp('tv', { exclude: ['/srv/tv/lib/media'] })
    onNode('touch /srv/crash; echo later | tee /srv/tv/lib/file >/srv/tv/@eaDir/thumb')
    const restore = await restoreOf('/srv/tv')
    expect((await lab.runToEnd(restore, 240_000)).error?.message).toContain('The backup omits lib/media')

    onNode('rm /srv/crash')
    const { detail } = await expectSuccess(restore)
    expect(fingerprint('/srv/tv')).toBe(original)
    expect(onNode(`cat ${/interrupted restore are in (\S+)/.exec(detail)?.[1]}/lib/file`)).toBe('later')
    expect(onNode('{ ls -A /srv; docker volume ls -q; } | grep restoring || true')).toBe('')
  })

  it('restores a single file, and a volume that binds a mount point', { timeout: 600_000 }, async () => {
    onNode(`mkdir -p /srv/disk /mnt/files /etc/site; mount --bind /srv/disk /mnt/files; echo backup >/mnt/files/file
      echo backup >/etc/site/site.conf; chown 101:101 /etc/site/site.conf; chmod 640 /etc/site/site.conf`)
    const config = 'type=bind,src=/etc/site/site.conf,dst=/site.conf,readonly'
    await createService('site_web', [
      config,
      'src=site_files,dst=/files,volume-opt=type=none,volume-opt=o=bind,volume-opt=device=/mnt/files',
    ])
    await createService('site_proxy', [config], ['--mode', 'global'])
    const original = fingerprint('/etc/site/site.conf')

    const oldRule = { ...lab.context, caller: { ...lab.context.caller, ruleId: 'earlier' } }
    const action = actionSchema.parse({ kind: 'backup.create', sources: [], stack: 'site', destination })
    const started = await lab.app.handlers.actions.run({ connectionId: lab.connectionId, action }, oldRule)
    expect((await lab.until(started, ({ state }) => state !== 'running')).detail).toMatch(
      /^Backed up site_files .*1 host folder is not included/,
    )
    await backUp('site')
    onNode('echo later >/etc/site/site.conf; chmod 600 /etc/site/site.conf; echo later >/mnt/files/file')

    await expectSuccess(await restoreOf('/etc/site/site.conf'))
    await expectSuccess(await restoreOf('site_files'))
    expect(fingerprint('/etc/site/site.conf')).toBe(original)
    expect(dockerOn(2, 'exec', containerOf('site_web'), 'cat', '/site.conf', '/files/file')).toBe(
      'backup\nbackup',
    )
    expect(onNode('cat /etc/site/.swarmdeck-before-*/site.conf /mnt/files/.swarmdeck-before-*/file')).toBe(
      'later\nlater',
    )
  })

  it('restores the dump of a database into its bind mount', { timeout: 900_000 }, async () => {
    labScript('databases')
    onNode('mkdir -p /srv/crm/db')
    await createService(
      'crm_db',
      ['type=bind,src=/srv/crm/db,dst=/var/lib/postgresql/data'],
      ['--env', 'POSTGRES_PASSWORD=secret'],
      'registry.lab:5000/postgres:15',
    )
    const query = (sql: string): string =>
      dockerOn(2, 'exec', containerOf('crm_db'), 'psql', '-h', '127.0.0.1', '-U', 'postgres', '-Atc', sql)
    await eventually(() => void query('CREATE TABLE notes AS SELECT generate_series(1, 100) AS id'), 120_000)
    expect((await backUp('crm')).detail).toMatch(/^Backed up crm_db \(/)
    query('DELETE FROM notes')
    await expectSuccess(await restoreOf('crm_db'))
    await eventually(() => expect(query('SELECT count(*) FROM notes')).toBe('100'), 60_000)
    expect(onNode('cat /srv/crm/.swarmdeck-before-*/PG_VERSION')).toBe('15')
  })

  it('does not restore into a path that now leads to a system folder', { timeout: 300_000 }, async () => {
    onNode('mkdir -p /srv/blog; echo backup >/srv/blog/file')
    await createService('blog_web', ['type=bind,src=/srv/blog,dst=/data'])
    await backUp('blog')
    const restore = await restoreOf('/srv/blog')
    onNode('mv /srv/blog /srv/blog-moved; ln -s /var/log /srv/blog')
    await expect(lab.runToEnd(restore)).rejects.toThrow('/srv/blog belongs to the system')
  })

  it(
    'neither backs up nor restores a mount point until its disk is back in the containers',
    { timeout: 600_000 },
    async () => {
      onNode(`mkdir -p /srv/disk/files /mnt/disk/files /srv/intact; echo real >/srv/disk/files/a; touch /srv/intact/a
      echo '/srv/disk /mnt/disk none bind,nofail' >>/etc/fstab; mount /mnt/disk`)
      onTestFinished(() => void onNode("sed -i '/mnt.disk/d' /etc/fstab; umount -l /mnt/disk || true"))
      await createService('disk_web', [
        'type=bind,src=/mnt/disk,dst=/disk',
        'type=bind,src=/srv/intact,dst=/intact',
        'src=disk_files,dst=/files,volume-opt=type=none,volume-opt=o=bind,volume-opt=device=/mnt/disk/files',
      ])
      await backUp('disk')
      const restart = () => expectSuccess({ kind: 'service.restart', service: 'disk_web' })
      const readProblem = async () => {
        const { reasons } = await lab.app.handlers.cluster.health(
          { connectionId: lab.connectionId },
          lab.context,
        )
        return reasons.find(({ kind }) => kind === 'mountMissing')?.text ?? ''
      }
      async function expectProblem(text: string) {
        const backup = await lab.runToEnd({ kind: 'backup.create', sources: [], stack: 'disk', destination })
        expect(formatOperation(backup)).toContain('Backed up 1 of 3')
        expect((await readData()).filter(({ name }) => name.includes('disk'))).toMatchObject(
          ['/mnt/disk', 'disk_files'].map((name) => ({
            name,
            state: 'outOfDate',
            why: expect.stringContaining(text),
            copies: [{}],
          })),
        )
        await eventually(async () => expect(await readProblem()).toContain(text), 60_000)
      }

      onNode('umount /mnt/disk')
      await restart()
      await expectProblem('/mnt/disk is not mounted on node2')
      for (const name of ['/mnt/disk', 'disk_files'])
        await expect(lab.run(await restoreOf(name))).rejects.toThrow('is not mounted')

      onNode('mount /mnt/disk')
      await expectProblem('after a container started')
      await restart()
      expect(dockerOn(2, 'exec', containerOf('disk_web'), 'cat', '/files/a', '/disk/files/a')).toBe(
        'real\nreal',
      )
      await backUp('disk')
      await eventually(async () => expect(await readProblem()).toBe(''), 60_000)
    },
  )
})
