// Measures how long a backup pauses a busy SQLite app, beside a script that pauses it and copies the database.
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { cpus, loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startLabS3 } from '#testing/backups/labS3.ts'
import { SQLITE_IMAGE, toPauses } from '#testing/backups/sqliteApp.ts'
import { connectedApp } from './helpers/connectedApp.ts'
import { findLab } from './helpers/findLab.ts'
import { computeStats, formatTable } from './helpers/stats.ts'

const FOLDER = '/srv/bench-sqlite'
const APP = 'bench-sqlite'
const createSmallFiles =
  'for i in $(seq 100); do mkdir $i; head -c 100000 /dev/urandom | split -a 4 -b 100 - $i/; done'
/** Each case adds to the files of the one before. */
const CASES = [
  ['1 GB in 1,000 files', 'head -c 1000000000 /dev/urandom | split -a 4 -b 1000000 - film'],
  ['and 100,000 small files', createSmallFiles],
  ['and 100,000 that sort before the database', `mkdir ../albums; cd ../albums; ${createSmallFiles}`],
] as const

export async function bench({ rounds = 3 }: { rounds?: number }): Promise<void> {
  const lab = await findLab(1)
  const control = (...args: string[]): string =>
    execFileSync(join(import.meta.dirname, '../e2e/lab/lab.sh'), args, {
      env: { ...process.env, LAB: lab.folder },
      encoding: 'utf8',
    })
  const onNode = (script: string): string => control('exec', 'node1', 'sh', '-ec', script)
  const path = mkdtempSync(join(tmpdir(), 'swarmdeck-bench-'))
  const [connected, s3] = await Promise.all([connectedApp(lab), startLabS3(lab.folder)])
  try {
    const { backups } = connected.app.handlers
    const bucket = {
      place: s3.place,
      secretKey: s3.secretKey,
      passphrase: 'bench passphrase',
      incremental: true,
    }
    await backups.saveDestination(
      { name: 'full', place: { kind: 'folder', path }, isNew: true },
      connected.context,
    )
    await backups.saveDestination({ name: 'incremental', ...bucket, isNew: true }, connected.context)
    control('sqlite')
    onNode(`mkdir -p ${FOLDER}/media
      docker service create --quiet --name ${APP} --mount type=bind,src=${FOLDER},dst=/data ${SQLITE_IMAGE} write-sqlite /data/app.db wal 60`)
    const backUp = async (destination: string): Promise<void> => {
      const sources = [{ kind: 'volume', volume: FOLDER, node: 'node1' } as const]
      const action = { kind: 'backup.create', sources, destination, keep: { copies: 1 } } as const
      const { state, detail } = await connected.runToEnd(action, 900_000)
      if (state !== 'converged') throw new Error(detail)
    }
    const script = `id=$(docker ps -q -f name=${APP}); rm -rf /srv/copy; mkdir /srv/copy
      docker pause $id; cp ${FOLDER}/app.db* /srv/copy; docker unpause $id`
    const methods = [async () => void onNode(script), () => backUp('full'), () => backUp('incremental')]
    const rows: string[][] = []
    for (const [name, createFiles] of CASES) {
      onNode(`cd ${FOLDER}/media; ${createFiles}; sync`)
      const pauses = methods.map((): number[] => [])
      for (let round = 0; round < rounds; round += 1)
        for (const [index, method] of methods.entries()) {
          await sleep(1000)
          // Docker keeps only its last 256 events, so they are read after each run.
          const since = new Date().toISOString()
          await method()
          const filters = '-f event=pause -f event=unpause --format {{.TimeNano}}'
          const events = onNode(
            `docker events --since ${since} --until ${new Date().toISOString()} ${filters}`,
          )
          pauses[index]?.push(toPauses(events).reduce((sum, seconds) => sum + seconds))
        }
      const medians = pauses.map((each) => computeStats(each).median)
      rows.push([
        name,
        ...medians.map((each) => `${each.toFixed(2)} s (${(each / medians[0]!).toFixed(1)} ×)`),
      ])
    }
    const text = [
      '# The pause of a busy app with a 60 MB SQLite database',
      '',
      `\`npm run bench -- sqlite\`. Medians of ${rounds} rounds, from Docker's pause and unpause events.`,
      `${cpus().length} CPUs (${cpus()[0]?.model ?? 'unknown'}) for the node, S3 and Swarmdeck; load ${loadavg()[0]?.toFixed(1) ?? '?'}.`,
      '',
      formatTable(
        ['Other files', 'docker pause, cp, docker unpause', 'Full backup', 'Incremental backup'],
        rows,
      ),
      '',
    ].join('\n')
    console.log(text)
    writeFileSync(join(import.meta.dirname, 'results', 'sqlite.md'), text)
  } finally {
    await Promise.all([connected.close(), s3.stop()])
    onNode(`docker service rm ${APP} || true; rm -rf ${FOLDER} /srv/copy || true`)
    rmSync(path, { recursive: true, force: true })
    lab.down()
  }
}
