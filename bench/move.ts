// Compares the downtime of `service.move` with that of a manual move. The manual move stops the service,
// copies its data with `tar | ssh tar` and starts it again. The volume holds 1 GB, and 1% of the data
// changes.
// Set BENCH_MOVE_MB to try another volume size. A run with this variable does not overwrite results/move.md.
import '#core/platform/v8MemoryFlags.ts'
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { shellLine } from '#shared/text/shellQuote.ts'
import type { LabApp } from '#testing/lab/labApp.ts'
import { connectedApp } from './helpers/connectedApp.ts'
import { findLab, type BenchLab } from './helpers/findLab.ts'
import { computeStats, formatTable } from './helpers/stats.ts'

const NAME = 'bench-move'
const DATA = `/var/lib/docker/volumes/${NAME}/_data`
const IMAGE = 'registry.lab:5000/web:1.0'
/** The path of the private SSH key that node3 uses to send the data directly to node2. */
const KEY = `/root/${NAME}.key`
const TIMEOUT_MS = 300_000
const RECORDED_MEGABYTES = 1000
const BLOCK_BYTES = 100_000
const megabytes = Number(process.env['BENCH_MOVE_MB'] ?? RECORDED_MEGABYTES)
const blocks = (megabytes * 1e6) / BLOCK_BYTES

/**
 * Each bandwidth limit applies to all data that node2 and node3 send, so it affects Swarmdeck and the shell
 * commands equally.
 */
const bandwidthLimits = [
  { name: 'Unlimited', queue: 'noqueue' },
  { name: '1 Gbit/s', queue: 'tbf rate 1gbit burst 1mb latency 50ms' },
]

/**
 * The file layouts to test. `store` is a shell command that writes stdin to the volume. `block` holds the
 * `dd` arguments that overwrite block number `$n`.
 */
const layouts = [
  {
    name: `${blocks.toLocaleString('en-US')} files`,
    store: `split -d -a 6 -b ${BLOCK_BYTES} - data`,
    block: 'of=data$(printf %06d $n)',
  },
  { name: 'One file', store: 'cat >data', block: 'of=data seek=$n' },
]
type Layout = (typeof layouts)[number]

/**
 * Builds the shell script that the service runs. The script changes its data during shutdown, so a copy that
 * was made while the service was running is out of date.
 * To measure the downtime, the script records the system uptime when it stops and when it starts. All test
 * nodes share one kernel, so their uptimes can be compared.
 */
const serviceScript = ({ block }: Layout): string => `cd /data
  stop() {
    for n in $(seq 0 100 ${blocks - 1}); do dd if=/dev/urandom bs=${BLOCK_BYTES} count=1 conv=notrunc ${block} || exit; done
    rm started; cat /proc/uptime >stopped; exit
  }
  trap stop TERM; cat /proc/uptime >started; sleep 1000000 & wait`

const WAIT_FOR_START = `until [ -s ${DATA}/started ]; do sleep 0.1; done`
const REMOVE_VOLUME = `docker ps -aq --filter volume=${NAME} | xargs -r docker rm -f || true
  until docker volume rm -f ${NAME}; do sleep 0.5; done`

/** @param rounds how many times each method moves the service, for each file layout and bandwidth limit */
export async function bench({ rounds = 1 }: { rounds?: number }): Promise<void> {
  if (!Number.isInteger(megabytes / 10) || megabytes <= 0)
    throw new Error('BENCH_MOVE_MB must be a positive multiple of 10.')
  const lab = await findLab(3)
  let connected: LabApp | undefined
  try {
    connected = await connectedApp(lab, 3)
    await shell(lab, 3, `umask 077; cat >${KEY}`, readFileSync(join(lab.folder, 'id_ed25519')))
    const rows: string[][] = []
    for (const layout of layouts) rows.push(...(await compare(lab, connected, layout, rounds)))
    const text = [
      `# Move of a service with ${megabytes} MB of data, of which 1% changes`,
      '',
      `\`npm run bench -- move --rounds ${rounds}\`. The data is random. The service rewrites every hundredth block of 100 kB just before it exits.`,
      "Downtime runs from the exit of the service's process to its start on the other node. The link limit applies to the outgoing traffic of both nodes.",
      `${cpus().length} CPUs (${cpus()[0]?.model ?? 'unknown'}) for all nodes and Swarmdeck; load ${loadavg()[0]?.toFixed(1) ?? '?'}.`,
      '',
      formatTable(['data', 'link', 'method', 'downtime', 'ratio', 'total time'], rows),
      '',
    ].join('\n')
    console.log(text)
    if (megabytes === RECORDED_MEGABYTES) writeFileSync(join(import.meta.dirname, 'results', 'move.md'), text)
  } finally {
    await connected?.close()
    lab.down()
  }
}

/** In each round, Swarmdeck moves the service from node2 to node3, and the shell commands move it back. */
async function compare(
  lab: BenchLab,
  connected: LabApp,
  layout: Layout,
  rounds: number,
): Promise<string[][]> {
  const rows: string[][] = []
  try {
    for (const node of [2, 3]) await shell(lab, node, `docker pull --quiet ${IMAGE}`)
    await shell(
      lab,
      2,
      `docker volume create ${NAME}; cd ${DATA}; head -c ${megabytes * 1e6} /dev/urandom | ${layout.store}`,
    )
    for (const bandwidthLimit of bandwidthLimits) {
      for (const node of [2, 3])
        await shell(lab, node, `tc qdisc replace dev eth0 root ${bandwidthLimit.queue}`)
      const app: Times[] = []
      const manual: Times[] = []
      for (let round = 0; round < rounds; round += 1) {
        await createService(lab, layout)
        app.push(await measure(lab, 2, 3, () => moveWithApp(connected)))
        manual.push(await measure(lab, 3, 2, () => moveWithTar(lab)))
      }
      const row = (method: string, times: readonly Times[]): string[] => [
        layout.name,
        bandwidthLimit.name,
        method,
        `${median(times, 'downtime').toFixed(2)} s`,
        `${(median(times, 'downtime') / median(manual, 'downtime')).toFixed(2)} ×`,
        `${median(times, 'total').toFixed(1)} s`,
      ]
      rows.push(row('stop, tar \\| ssh tar, start', manual), row('Swarmdeck', app))
    }
  } finally {
    await shell(lab, 1, `docker service rm ${NAME} || true`)
    for (const node of [2, 3]) await shell(lab, node, `tc qdisc del dev eth0 root || true; ${REMOVE_VOLUME}`)
  }
  return rows
}

/**
 * Replaces the service of the previous round. Swarmdeck would refuse to move it again, because after a manual move
 * back it seems to run on its outdated copy.
 */
async function createService(lab: BenchLab, layout: Layout): Promise<void> {
  await shell(lab, 1, `docker service rm ${NAME} || true`)
  await shell(lab, 2, `while docker ps -q --filter volume=${NAME} | grep .; do sleep 0.2; done`)
  const options = `--name ${NAME} --mount source=${NAME},target=/data --constraint node.hostname==node2 --stop-grace-period 1m`
  const command = shellLine(['sh', '-c', serviceScript(layout)])
  await shell(lab, 1, `docker service create --detach ${options} ${IMAGE} ${command}`)
  await shell(lab, 2, WAIT_FOR_START)
}

/** In seconds. */
type Times = Readonly<Record<'downtime' | 'total', number>>

const median = (times: readonly Times[], key: keyof Times): number =>
  computeStats(times.map((each) => each[key])).median

/** Times one move, checks that both nodes have the same data, and removes the old volume. */
async function measure(lab: BenchLab, from: number, to: number, move: () => Promise<void>): Promise<Times> {
  await shell(lab, from, `rm -f ${DATA}/stopped; sync -f ${DATA}`)
  const start = performance.now()
  await move()
  await shell(lab, to, WAIT_FOR_START)
  const total = (performance.now() - start) / 1000
  const readTime = async (file: string) => Number.parseFloat(await shell(lab, to, `cat ${DATA}/${file}`))
  const downtime = (await readTime('started')) - (await readTime('stopped'))
  const [original, copy] = await Promise.all(
    [from, to].map((node) => shell(lab, node, `cd ${DATA}; cksum data* | cksum`)),
  )
  if (original !== copy) throw new Error(`The data on node${to} differs from the data on node${from}.`)
  await shell(lab, from, REMOVE_VOLUME)
  return { downtime, total }
}

async function moveWithApp(connected: LabApp): Promise<void> {
  const action = { kind: 'service.move', service: NAME, node: 'node3', image: IMAGE } as const
  const { state, detail } = await connected.runToEnd(action, TIMEOUT_MS)
  if (state !== 'converged') throw new Error(`${state}: ${detail}`)
}

async function moveWithTar(lab: BenchLab): Promise<void> {
  const ssh = `ssh -i ${KEY} -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null root@${lab.net}.12`
  const format = '{{range .Spec.TaskTemplate.Placement.Constraints}}--constraint-rm "{{.}}" {{end}}'
  const removeConstraintFlags = await shell(lab, 1, `docker service inspect --format '${format}' ${NAME}`)
  await shell(lab, 2, `docker volume create ${NAME}`)
  await shell(lab, 1, `docker service scale --detach ${NAME}=0`)
  await shell(
    lab,
    3,
    `until [ -s ${DATA}/stopped ]; do sleep 0.05; done; tar -C ${DATA} -c . | ${ssh} tar -C ${DATA} -xp`,
  )
  await shell(
    lab,
    1,
    `docker service update --detach ${removeConstraintFlags} --constraint-add node.hostname==node2 --replicas 1 ${NAME}`,
  )
}

async function shell({ folder }: BenchLab, node: number, command: string, input?: Buffer): Promise<string> {
  const script = join(import.meta.dirname, '..', 'e2e', 'lab', 'lab.sh')
  const options = { env: { ...process.env, LAB: folder }, timeout: TIMEOUT_MS }
  const running = promisify(execFile)(script, ['exec', `node${node}`, 'sh', '-ec', command], options)
  running.child.stdin?.end(input)
  return (await running).stdout.trim()
}
