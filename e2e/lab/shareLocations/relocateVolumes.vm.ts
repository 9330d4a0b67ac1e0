// Moves and remounts real shares while a task has unwritten data on them.
import { mkdtempSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { eventually } from '#testing/lab/eventually.ts'
import { formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import {
  cleanVm,
  dockerIn,
  hasVm,
  image,
  inVm,
  isEngine20,
  nfsServer,
  tryInVm,
  vmApp,
  VM_TIMEOUT_MS,
} from '#testing/lab/vmLab.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

const OLD_SERVER = '10.77.0.3'
const changeOldAddress = (verb: 'add' | 'del') =>
  tryInVm(
    'sh',
    '-c',
    `ip address ${verb} ${OLD_SERVER}/24 dev $(ip -o address show to ${nfsServer} | cut -d' ' -f2)`,
  )
const WRITER = 'exec 3>>/data/log; while :; do hostname >&3; hostname >/data/writer; sleep 1; done'

describe.skipIf(!hasVm)('recreating a share’s volume', { timeout: 1_200_000 }, () => {
  let lab: LabApp
  const cluster = () => ({ connectionId: lab.connectionId })
  beforeAll(async () => {
    await cleanVm()
    lab = await vmApp({ worksInBackground: true, shareCheckIntervalMs: 8000 })
  }, 900_000)
  afterEach(async () => {
    changeOldAddress('add')
    await cleanVm()
    changeOldAddress('del')
  }, VM_TIMEOUT_MS)
  afterAll(() => lab.close())

  function createService(name: string, node: number, server: string, script: string, isPrivate = true): void {
    const mount = `source=files,target=/data,volume-nocopy=${isPrivate},volume-opt=type=nfs,volume-opt=device=:/files,"volume-opt=o=addr=${server},nfsvers=4.1,hard"`
    const flags = `--name ${name} --constraint node.hostname==node${node} --user 33:33 --init --stop-grace-period 1s --no-healthcheck --entrypoint sh`
    inVm('install', '-d', '-o33', '-g33', isPrivate ? '-m700' : '-m755', '/srv/nfs/files')
    inVm('touch', '/srv/nfs/files/existing')
    dockerIn(1, 'service', 'create', '-q', ...flags.split(' '), '--mount', mount, image, '-c', script)
  }
  const expectWrites = (folder: string) =>
    eventually(() => expect(inVm('cat', `/srv/nfs/${folder}/writer`)).toBe(dockerIn(2, 'ps', '-q')))
  const relocate = (location: string) => ({
    kind: 'volume.relocate' as const,
    volumes: [{ name: 'files', location }],
    image,
  })
  async function findRemedy(label: string, isOnService = false) {
    const find = async () => {
      const { reasons, ongoing } = await clientOf(lab).cluster.health(cluster())
      const found = [...reasons, ...ongoing].find(
        ({ action, link }) => action?.label === label && (link !== null) === isOnService,
      )
      if (found?.action?.action.kind !== 'volume.relocate') throw new Error(JSON.stringify(reasons))
      return { ...found.action.action, image }
    }
    await eventually(async () => void (await find()))
    return find()
  }

  it('leaves a dead address, and refuses an empty folder', async () => {
    changeOldAddress('add')
    createService('writer', 2, OLD_SERVER, WRITER)
    createService('idle', 3, OLD_SERVER, 'sleep 3600')
    inVm('install', '-d', '-o33', '-g33', '-m700', '/srv/nfs/empty')
    expect((await lab.runToEnd(relocate(`${nfsServer}:/empty`))).detail).toMatch(
      /is empty, and .* has the files.*Nothing was changed/,
    )

    changeOldAddress('del')
    await findRemedy('Change location')
    await runToSuccess(lab, relocate(`${nfsServer}:/files`))
    await expectWrites('files')
    expect(inVm('sort', '-u', '/srv/nfs/files/log').split('\n')).toHaveLength(2)
  })

  it('moves an external CIFS volume, and restores an older backup to the new folder', async () => {
    inVm('sh', '-ec', 'cd /srv/team; umask 0; mkdir old new; echo saved >old/file; echo copied >new/file')
    const options = {
      type: 'cifs',
      device: `//${nfsServer}/team/old`,
      o: 'username=clerk,password=open sesame',
    }
    await runToSuccess(lab, { kind: 'volume.create', name: 'files', nodes: ['node2'], options })
    const flags =
      '--name user --constraint node.hostname==node2 --stop-grace-period 1s --mount source=files,target=/data'
    dockerIn(1, 'service', 'create', '-q', ...flags.split(' '), image)
    const place = { kind: 'folder', path: mkdtempSync(join(lab.app.home, 'backups-')) } as const
    await clientOf(lab).backups.saveDestination({ name: 'disk', place, isNew: true })
    await runToSuccess(lab, {
      kind: 'backup.create',
      sources: [{ kind: 'volume', volume: 'files', node: 'node2' }],
      destination: 'disk',
    })
    inVm('sh', '-c', 'echo untouched >/srv/team/old/file')

    await runToSuccess(lab, relocate(`//${nfsServer}/team/new`))
    const manifest = readdirSync(join(place.path, 'lab/files')).find((each) => each.endsWith('.json'))
    await runToSuccess(lab, {
      kind: 'backup.restore',
      destination: 'disk',
      copy: `lab/files/${manifest}`,
      name: 'files',
      into: { kind: 'inPlace' },
    })
    expect(inVm('cat', '/srv/team/old/file', '/srv/team/new/file')).toBe('untouched\nsaved')
  })

  it('recovers from a stale handle, also after a restart', async () => {
    const replaceFolder = () =>
      inVm('sh', '-ec', 'cd /srv/nfs; cp -a files copy; mv files old; mv copy files; rm -r old')
    createService('writer', 2, nfsServer, WRITER, false)
    replaceFolder()
    await runToSuccess(lab, await findRemedy('Remount'))
    await expectWrites('files')

    replaceFolder()
    await findRemedy('Remount')
    dockerIn(1, 'service', 'update', '-d', '--force', 'writer')
    const remount = await findRemedy('Remount', true)
    if (isEngine20()) await runToSuccess(lab, remount)
    else {
      const failed = await lab.runToEnd(remount)
      expect(failed.error?.hint, formatOperation(failed)).toContain('restart docker” on node2')
      inVm('lab.sh', 'exec', 'node2', 'sh', '-c', 'service docker restart')
      await eventually(async () =>
        expect((await lab.preview(await findRemedy('Finish'))).dataRisks).toBeUndefined(),
      )
      await runToSuccess(lab, await findRemedy('Finish'))
    }
    await expectWrites('files')
  })
})
