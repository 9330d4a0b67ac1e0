// Backs up shares that root cannot read, and shares whose server is down.
import { readFileSync } from 'node:fs'
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { fromTar } from '#testing/backups/fakeNode.ts'
import {
  openDestination,
  toIncrementalDestination,
  type LabDestination,
} from '#testing/backups/labDestination.ts'
import { canStartLabS3 } from '#testing/backups/labS3.ts'
import { obtainRestic } from '#testing/backups/resticImage.ts'
import { startS3Server } from '#testing/backups/s3Fixture.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import {
  isEngine20,
  cleanVm,
  dockerIn,
  hasVm,
  image,
  inVm,
  nfsServer,
  onNode,
  outsideAddress,
  pipeToVm,
  VM_TIMEOUT_MS,
  vmApp,
} from '#testing/lab/vmLab.ts'
import { needs } from '#testing/platform/needs.ts'

const SHARE = `src=share,dst=/data,volume-nocopy,volume-opt=type=nfs,volume-opt=device=:/private,"volume-opt=o=addr=${nfsServer},nfsvers=4"`
const DATABASE = 'SQLite format 3'.padEnd(512)

async function startService(...mounts: string[]): Promise<void> {
  const flags = '-d --name web --stop-grace-period 1s --constraint node.hostname==node2'.split(' ')
  dockerIn(1, 'service', 'create', ...flags, ...mounts.map((each) => `--mount=${each}`), image)
  await eventually(() => expect(dockerIn(2, 'ps', '-q')).not.toBe(''))
}

async function openBucket(): Promise<LabDestination> {
  const { program, archive, importArgs } = await obtainRestic()
  pipeToVm(readFileSync(archive), 'lab.sh', 'exec', 'node2', 'docker', ...importArgs)
  inVm(...`iptables -t nat -A POSTROUTING -d ${outsideAddress} -j MASQUERADE`.split(' '))
  const s3 = await startS3Server({ address: outsideAddress, namespace: '/proc/self/ns/net' })
  return toIncrementalDestination('bucket', { ...s3, restic: program })
}

describe.skipIf(!hasVm)('the backup of a share', { timeout: 2 * VM_TIMEOUT_MS }, () => {
  let lab: LabApp
  beforeAll(async () => {
    await cleanVm()
    lab = await vmApp()
  }, 900_000)
  afterEach(() => cleanVm(), VM_TIMEOUT_MS)
  afterAll(() => lab.close())

  async function prepare(destination: LabDestination) {
    onTestFinished(() => destination.close())
    await destination.addTo(lab)
    return async (...volumes: string[]) => {
      const sources = volumes.map((volume) => ({ kind: 'volume', volume, node: 'node2' }) as const)
      return lab.runToEnd(
        { kind: 'backup.create', sources, destination: destination.draft.name },
        VM_TIMEOUT_MS,
      )
    }
  }

  for (const [kind, open, options] of [
    ['full', () => openDestination('disk'), {}],
    ['incremental', openBucket, needs('micromamba', hasVm && canStartLabS3)],
  ] as const)
    it(`has one user’s private files, and names those of another user (${kind})`, options, async () => {
      const destination = await open()
      const backUp = await prepare(destination)
      const files = `mkdir home; printf note >home/note; printf '${DATABASE}' >home/app.db; chown -R 33:33 .; mkdir lost+found`
      inVm('sh', '-ec', `umask 077; mkdir /srv/nfs/private; cd /srv/nfs/private; ${files}`)
      await startService(SHARE)
      const complete = await backUp('share')
      expect(complete.state, formatOperation(complete)).toBe('converged')

      inVm(...'install -d -m 700 -o 1000 /srv/nfs/private/other'.split(' '))
      expect((await backUp('share')).error?.hint).toMatch(/Affected: other\..*no_root_squash/)
      const archives = (await destination.listBackups('share')).map((each) =>
        destination.readArchive(each).then(fromTar),
      )
      expect(await Promise.all(archives)).toMatchObject([
        { 'volume/home/note': 'note', 'volume/home/app.db': DATABASE },
      ])
    })

  it('fails if the server is down, and still saves the local data', async () => {
    const destination = await openDestination('outage')
    const backUp = await prepare(destination)
    inVm('mkdir', '/srv/nfs/private')
    onNode(
      2,
      `mkdir -p /mnt/dead; mount -i -t nfs -o addr=${nfsServer},nfsvers=4 ${nfsServer}:/site /mnt/dead`,
    )
    onTestFinished(() => void onNode(2, 'umount -l /mnt/dead'))
    const shares = isEngine20() ? [] : ['share']
    await startService('type=bind,src=/mnt/dead,dst=/nas', 'src=local,dst=/www', ...shares.map(() => SHARE))
    inVm(...'iptables -I INPUT -p tcp --dport 2049 -j DROP'.split(' '))

    const report = formatOperation(await backUp('/mnt/dead', ...shares, 'local'))
    for (const name of ['/mnt/dead', ...shares])
      expect(report).toContain(`The share of ${name} on node2 cannot be read`)
    expect(await destination.listBackups('local')).toHaveLength(1)

    inVm('iptables', '-F', 'INPUT')
    await eventually(() => expect(dockerIn(2, 'ps', '-aqf', 'name=swarmdeck')).toBe(''), VM_TIMEOUT_MS)
  })
})
