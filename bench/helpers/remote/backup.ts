// Backs up a volume on node2 to S3 twice. Every hundredth file changes between the backups.
import { shellLine } from '#shared/text/shellQuote.ts'
import { type LabS3, startLabS3 } from '#testing/backups/labS3.ts'
import { withApp } from './remoteApp.ts'
import { FILE_BYTES, PREFIX, type RemoteLab, volumePath } from './remoteLab.ts'
import { formatBytes, formatShare, formatTraffic, memoryRow, type Row, timeRow } from './rows.ts'

export async function measureBackup(
  lab: RemoteLab,
  bytes: number,
  report: (row: Row) => void,
): Promise<void> {
  const s3 = await startLabS3(lab.folder)
  try {
    const app = await backUpWithApp(lab, s3, bytes)
    const peer = await backUpWithRestic(lab, s3, bytes)
    const firstTask = `First backup of ${formatBytes(bytes)}`
    const task = `Second backup of ${formatBytes(bytes)}`
    report(timeRow(firstTask, app.first.seconds, 'restic', peer.first.seconds))
    report({
      name: `${task}: stored`,
      swarmdeck: `${formatBytes(app.storedBytes)} (${formatShare(app.storedBytes, bytes)})`,
      peer: formatBytes(peer.storedBytes),
    })
    report({
      name: `${task}: on the link`,
      swarmdeck: formatTraffic(app.second),
      peer: formatTraffic(peer.second),
    })
    report(timeRow(task, app.second.seconds, 'restic', peer.second.seconds))
    await lab.cleanUp()
    const tenth = await backUpWithApp(lab, s3, bytes / 10)
    report(memoryRow(firstTask, app.first.peakMemoryBytes, tenth.first.peakMemoryBytes))
    report(memoryRow(task, app.second.peakMemoryBytes, tenth.second.peakMemoryBytes))
  } finally {
    await s3.stop()
  }
}

async function backUpWithApp(lab: RemoteLab, s3: LabS3, bytes: number) {
  await lab.createVolume(2, PREFIX, bytes)
  return withApp(lab, async (app) => {
    await app.client.backups.saveDestination({
      name: 's3',
      place: { ...s3.place, folder: `swarmdeck-${bytes}` },
      secretKey: s3.secretKey,
      passphrase: 'the passphrase of the bench',
      incremental: true,
      isNew: true,
    })
    const sources = [{ kind: 'volume', volume: PREFIX, node: 'node2' } as const]
    const result = await backUpTwice(lab, s3, bytes, async () => ({
      ...(await lab.measure(() => app.run({ kind: 'backup.create', sources, destination: 's3' }))),
      peakMemoryBytes: app.takePeakMemory(),
    }))
    const volume = `${PREFIX}-restored`
    await app.restore(PREFIX, { volume, node: 'node3' })
    await lab.requireSameFiles([2, PREFIX], [3, volume])
    return result
  })
}

async function backUpWithRestic(lab: RemoteLab, s3: LabS3, bytes: number) {
  const variables = [
    `RESTIC_REPOSITORY=s3:${s3.place.url}/${s3.place.bucket}/peer`,
    'RESTIC_PASSWORD=bench',
    `AWS_ACCESS_KEY_ID=${s3.place.accessKey}`,
    `AWS_SECRET_ACCESS_KEY=${s3.secretKey}`,
  ]
  const restic = `docker run --rm --network host -v ${PREFIX}:/volume:ro ${shellLine(variables.flatMap((each) => ['-e', each]))} restic/restic:0.18.1`
  await lab.shell(2, `${restic} init`)
  return backUpTwice(lab, s3, bytes, () => lab.measureOverSsh(2, `${restic} backup --host bench /volume`))
}

async function backUpTwice<T>(lab: RemoteLab, s3: LabS3, bytes: number, backUp: () => Promise<T>) {
  const bucketBytes = async (): Promise<number> =>
    ((await s3.client.listObjects()) ?? []).reduce((sum, { Size: size }) => sum + size, 0)
  const first = await backUp()
  await lab.shell(
    2,
    `cd ${volumePath(PREFIX)}
    for n in $(seq -f %06g 0 100 ${bytes / FILE_BYTES - 1}); do head -c ${FILE_BYTES} /dev/urandom >data$n; done`,
  )
  const before = await bucketBytes()
  const second = await backUp()
  return { first, second, storedBytes: (await bucketBytes()) - before }
}
