// Tests migrating a volume to NFS on a real kernel. It covers a missing target folder, a shared folder and
// a later redeploy.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { share } from '#shared/model/data/networkShare.ts'
import { shareOptions } from '#shared/storage/shareOptions.ts'
import { formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import {
  deployWithVolume,
  planSavedFile,
  runToSuccess,
  serviceVerbs,
} from '#testing/storage/volumeMigrationFixture.ts'
import { dockerIn, hasVm, image, inVm, nfsServer, VM_TIMEOUT_MS, cleanVm, vmApp } from '#testing/lab/vmLab.ts'

const PRIVATE_FILES = 'umask 077; mkdir own; echo precious >own/file; chown -R 33:33 own'
const DESCRIBE = 'stat -c "%u:%g %a" . own/file; cat own/file'

const migration = (volume: string, name: string, path: string) =>
  ({
    kind: 'volume.migrate',
    volume,
    name,
    options: shareOptions(share.parse({ kind: 'nfs', server: nfsServer, path, version: '4.2' })),
    copy: true,
    stopFirst: true,
    image,
  }) as const

describe.skipIf(!hasVm)('migrating to NFS', { timeout: 1_200_000 }, () => {
  let lab: LabApp
  beforeAll(async () => {
    lab = await vmApp()
  }, 900_000)
  afterAll(async () => {
    await lab.close()
    await cleanVm()
  }, VM_TIMEOUT_MS)

  it('tests the target folder first, keeps the owner of a shared folder, and creates a missing folder', async () => {
    await deployWithVolume(lab, 'mig', image, VM_TIMEOUT_MS)
    const node = dockerIn(1, 'service', 'ps', '--format', '{{.Node}}', 'mig_app').split('\n')[0] ?? ''
    inVm('lab.sh', 'exec', node, 'sh', '-c', `cd /var/lib/docker/volumes/mig_data/_data; ${PRIVATE_FILES}`)
    const version = (): string => dockerIn(1, 'service', 'inspect', '-f', '{{.Version.Index}}', 'mig_app')
    const before = version()
    const refused = await lab.runToEnd(migration('mig_data', 'mig_new', '/mig-new/sub'), VM_TIMEOUT_MS)
    expect(refused.error, formatOperation(refused)).toMatchObject({
      code: 'volume.mountFailed',
      details: { fix: { kind: 'create-folder', folder: 'mig-new/sub' } },
    })
    expect(version()).toBe(before)

    inVm(
      'sh',
      '-c',
      'cd /srv/nfs && mkdir mig-team && touch mig-team/notes && chown -R 33:100 mig-team && chmod 2770 mig-team',
    )
    await runToSuccess(lab, migration('mig_data', 'mig_team', '/mig-team'), VM_TIMEOUT_MS)
    expect(inVm('sh', '-ec', `cd /srv/nfs/mig-team; rm notes; ${DESCRIBE}`)).toBe(
      '33:100 2770\n33:33 600\nprecious',
    )
    expect(serviceVerbs(await planSavedFile(lab, 'mig'))).toEqual(['leave'])

    await runToSuccess(
      lab,
      { ...migration('mig_team', 'mig_new', '/anonymous/new/sub'), createFolder: true },
      VM_TIMEOUT_MS,
    )
    expect(inVm('sh', '-ec', `cd /srv/nfs/anonymous/new/sub; ${DESCRIBE}`)).toBe(
      '65534:65534 777\n65534:65534 600\nprecious',
    )
  })
})
