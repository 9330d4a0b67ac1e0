// Moves and remounts real shares while a task has unwritten data on them.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { eventually } from '../../../testing/lab/eventually.ts'
import { formatOperation, type LabApp } from '../../../testing/lab/labApp.ts'
import {
  cleanVm,
  dockerIn,
  hasVm,
  image,
  inVm,
  nfsServer,
  tryInVm,
  vmApp,
  VM_TIMEOUT_MS,
} from '../../../testing/lab/vmLab.ts'
import { clientOf, runToSuccess } from '../../../testing/storage/volumeMigrationFixture.ts'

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

  function createService(name: string, node: number, server: string, script: string): void {
    const mount = `source=files,target=/data,volume-nocopy,volume-opt=type=nfs,volume-opt=device=:/files,"volume-opt=o=addr=${server},nfsvers=4.1,hard"`
    const flags = `--name ${name} --constraint node.hostname==node${node} --user 33:33 --init --stop-grace-period 1s --no-healthcheck --entrypoint sh`
    inVm('install', '-d', '-o33', '-g33', '-m700', '/srv/nfs/files')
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

  it('recovers from a stale handle, also after a restart', async () => {
    const replaceFolder = () =>
      inVm('sh', '-ec', 'cd /srv/nfs; cp -a files copy; mv files old; mv copy files; rm -r old')
    createService('writer', 2, nfsServer, WRITER)
    replaceFolder()
    await runToSuccess(lab, await findRemedy('Remount'))
    await expectWrites('files')

    replaceFolder()
    await findRemedy('Remount')
    dockerIn(1, 'service', 'update', '-d', '--force', 'writer')
    const failed = await lab.runToEnd(await findRemedy('Remount', true))
    expect(failed.error?.hint, formatOperation(failed)).toContain('restart docker” on node2')
    inVm('lab.sh', 'exec', 'node2', 'sh', '-c', 'service docker restart')
    await eventually(async () =>
      expect((await lab.preview(await findRemedy('Finish'))).dataRisks).toBeUndefined(),
    )
    await runToSuccess(lab, await findRemedy('Finish'))
    await expectWrites('files')
  })
})
