// Measures bytes and time over a home connection (`lab.sh link`), beside the equivalent shell commands.
// A trial run, which does not overwrite results/remote.md, sets any of these variables:
//   BENCH_REMOTE_ONLY     a comma-separated list of move, image, backup, echo, idle and history
//   BENCH_REMOTE_MB       the size of the volumes (1000). The image has a tenth, and the echo's transfers a twentieth.
//   BENCH_REMOTE_SECONDS  the length of each sample of idle traffic (120)
// BENCH_STEPS=1 prints the duration of each step of an operation.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { installMissing } from '../scripts/lab/debianPackages.ts'
import { ensureBuilt } from '../scripts/ensureBuilt.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { findLab } from './helpers/findLab.ts'
import { describeMachine } from './helpers/largeSwarm.ts'
import { measureBackup } from './helpers/remote/backup.ts'
import { measureEcho } from './helpers/remote/echo.ts'
import { measureHistory } from './helpers/remote/history.ts'
import { measureIdle } from './helpers/remote/idle.ts'
import { measureImage } from './helpers/remote/image.ts'
import { measureMove } from './helpers/remote/move.ts'
import { RemoteLab } from './helpers/remote/remoteLab.ts'
import type { Row } from './helpers/remote/rows.ts'
import { formatTable } from './helpers/stats.ts'

const { BENCH_REMOTE_ONLY: only, BENCH_REMOTE_MB: megabytes, BENCH_REMOTE_SECONDS: idleSeconds } = process.env
const bytes = Number(megabytes ?? 1000) * 1e6
/** Most periodic work runs every 30 or 60 s, so a sample should be a multiple of a minute. */
const seconds = Number(idleSeconds ?? 120)
/** A smaller transfer would end before it fills the queues. */
const MIN_ECHO_BYTES = 20e6

const parts: Readonly<Record<string, (lab: RemoteLab, report: (row: Row) => void) => Promise<void>>> = {
  move: (lab, report) => measureMove(lab, bytes, report),
  image: (lab, report) => measureImage(lab, bytes / 10, report),
  backup: (lab, report) => measureBackup(lab, bytes, report),
  echo: (lab, report) => measureEcho(lab, Math.max(bytes / 20, MIN_ECHO_BYTES), report),
  idle: (lab, report) => measureIdle(lab, seconds, report),
  history: (lab, report) => measureHistory(lab, seconds, report),
}

export async function bench(): Promise<void> {
  const names = only?.split(',') ?? Object.keys(parts)
  if (!names.every((name) => Object.hasOwn(parts, name)))
    throw new Error(`BENCH_REMOTE_ONLY must be a comma-separated list of ${Object.keys(parts).join(', ')}.`)
  if (!Number.isInteger(bytes / 1e7) || bytes <= 0)
    throw new Error('BENCH_REMOTE_MB must be a positive multiple of 10.')
  if (!(seconds > 0)) throw new Error('BENCH_REMOTE_SECONDS must be a positive number.')
  const missing = await installMissing({ 'build-essential': ['gcc'] })
  if (missing !== null) throw new Error(`The slow link needs a C compiler (${missing}).`)
  await ensureBuilt()
  const running = await findLab(3)
  const lab = new RemoteLab(running)
  const rows: Row[] = []
  const report = (row: Row): void => {
    rows.push(row)
    console.log(toCells(row).filter(Boolean).join(' · '))
  }
  try {
    await lab.prepare()
    await lab.link('on')
    for (const name of names) {
      try {
        await lab.cleanUp()
        await parts[name]?.(lab, report)
      } catch (error) {
        console.error(error)
        report({ name, swarmdeck: `Failed: ${errorMessage(error).split('\n', 1)[0]?.slice(0, 100)}` })
        process.exitCode = 1
      }
    }
    const text = formatReport(rows)
    console.log(`\n${text}`)
    if ((only ?? megabytes ?? idleSeconds) === undefined)
      writeFileSync(join(import.meta.dirname, 'results', 'remote.md'), text)
    await lab.cleanUp()
    await lab.link('off')
  } finally {
    running.down()
  }
}

const toCells = ({ name, swarmdeck, peer = '' }: Row): string[] => [name, swarmdeck, peer]

function formatReport(rows: readonly Row[]): string {
  const congestionControl = readFileSync('/proc/sys/net/ipv4/tcp_congestion_control', 'utf8').trim()
  return `# A distant laptop

${formatTable(['', 'Swarmdeck', 'compared with'], rows.map(toCells))}

\`npm run bench -- remote\`, one run of ${Math.round(process.uptime() / 60)} minutes. The link has a 100 ms round trip, 50 Mbit/s down, 10 up and a 100 ms queue. The three nodes and S3 are behind it, and share this machine's CPUs with Swarmdeck.

- Bytes on the link are IP bytes, down / up, including background polling. The shell commands start over an open SSH connection.
- Volumes hold random files of 100 kB. Times run from the request until the operation is done, so a move includes its verification and the restart of the service. Each copy, and a restore of Swarmdeck's second backup, is compared with the original.
- The image's bytes cover the whole deploy, and its time covers only the copy.
- The second backup follows a change of 1% of the files. restic alone runs in a new container each time.
- Memory is the peak resident set of a new browser host. The first backup includes 268 MB for scrypt.
- The echo is the median in a node's terminal, at five keys per second. The ping is measured at the same time.
- Idle traffic is sampled for ${seconds} s in Electron, on the Overview page, so it can miss work that runs less often. Changes are timed on the Services page. The alert rule has no delay.
- The history rows compare the same 200 stacks with five revisions each in the swarm, and with the shared history turned off. Their services have no replicas, times are medians, and no window is open. Their idle traffic is sampled soon after the start, so it includes the first background checks.

${describeMachine(`, TCP ${congestionControl}`)}
`
}
