// Compares Swarmdeck with tar and zstd at backing up a 1 GB volume over SSH, both with unlimited bandwidth and
// at 100 Mbit/s.
// Set BENCH_BACKUP_MB to try another volume size. Such a run does not overwrite results/backup.md.
import '../src/main/core/platform/v8MemoryFlags.ts'
import { execFile, execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { cpus, loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { LabApp } from '../src/testing/lab/labApp.ts'
import { connectedApp } from './helpers/connectedApp.ts'
import { findLab, type BenchLab } from './helpers/findLab.ts'
import { computeStats, formatTable } from './helpers/stats.ts'

const volume = 'bench-backup'
const volumePath = `/var/lib/docker/volumes/${volume}/_data`
const RECORDED_MEGABYTES = 1000
const megabytes = Number(process.env['BENCH_BACKUP_MB'] ?? RECORDED_MEGABYTES)

interface Method {
  readonly name: string
  /** The backup destination. It is emptied before each run. */
  readonly folder: string
  readonly isApp: boolean
  backUp(): Promise<void>
}

/** @param rounds how many times each method backs up the volume */
export async function bench({ rounds = 3 }: { rounds?: number }): Promise<void> {
  const lab = await findLab(1)
  const script = join(import.meta.dirname, '..', 'e2e', 'lab', 'lab.sh')
  const onNode = (command: string): void =>
    void execFileSync(script, ['exec', 'node1', 'sh', '-ec', command], {
      env: { ...process.env, LAB: lab.folder },
      stdio: ['ignore', 'ignore', 'inherit'],
    })
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-bench-'))
  const connected = await connectedApp(lab)
  try {
    const bytes = megabytes * 1e6
    // Half of the data is compressible text.
    onNode(`docker pull --quiet registry.lab:5000/web:1.0
      docker volume create ${volume}
      cd ${volumePath}
      head -c ${bytes / 2} /dev/urandom | split -b 5000000 - random
      head -c ${bytes / 4} /dev/urandom | od -An -tx1 -v | tr -d ' ' | head -c ${bytes / 2} | split -b 5000000 - text
      sync`)
    const tar = `tar -C ${volumePath} -c .`
    const baseline = createSshMethod("ssh 'tar \\| zstd'", `'${tar} | zstd -q'`, lab, folder)
    const app = await createSwarmdeckMethod('Swarmdeck', connected, join(folder, 'plain'))
    const others = [
      createSshMethod("ssh 'tar \\| zstd -1'", `'${tar} | zstd -1 -q'`, lab, folder),
      await createSwarmdeckMethod(
        'Swarmdeck, encrypted',
        connected,
        join(folder, 'encrypted'),
        'the passphrase of the bench',
      ),
      createSshMethod('ssh tar \\| zstd', `${tar} | zstd -q`, lab, folder),
    ]
    const unlimited = await measure([baseline, app, ...others], rounds)
    onNode('tc qdisc add dev eth0 root tbf rate 100mbit burst 128kb latency 50ms')
    const limited = await measure([baseline, app], rounds).finally(() => onNode('tc qdisc del dev eth0 root'))
    const text = [
      `# Backup of a ${megabytes} MB volume over SSH to a folder`,
      '',
      `Medians of ${rounds} rounds; half of the data is random, half is text of random digits.`,
      `${cpus().length} CPUs (${cpus()[0]?.model ?? 'unknown'}) for the node, its SSH server and Swarmdeck; load ${loadavg()[0]?.toFixed(1) ?? '?'}.`,
      'Swarmdeck runs `docker cp | zstd -1` on the node, then verifies the stream and computes its SHA-256.',
      "Memory is the largest growth of Swarmdeck's resident set during a backup.",
      '',
      '## Unlimited link',
      '',
      unlimited,
      '',
      '## 100 Mbit/s',
      '',
      limited,
      '',
    ].join('\n')
    console.log(text)
    if (megabytes === RECORDED_MEGABYTES)
      writeFileSync(join(import.meta.dirname, 'results', 'backup.md'), text)
  } finally {
    await connected.close()
    onNode(`docker volume rm -f ${volume}`)
    rmSync(folder, { recursive: true, force: true })
    lab.down()
  }
}

/** Times each backup method and returns a Markdown table. The ratios are relative to the first method. */
async function measure(methods: readonly Method[], rounds: number): Promise<string> {
  const results = methods.map((method) => ({ method, times: [] as number[], stored: 0, memory: 0 }))
  for (let round = 0; round < rounds; round += 1)
    for (const turn of results.keys()) {
      const result = results[(turn + round) % results.length]!
      const { folder } = result.method
      rmSync(folder, { recursive: true, force: true })
      mkdirSync(folder, { recursive: true })
      const initialRss = process.memoryUsage.rss()
      const sampler = setInterval(() => {
        result.memory = Math.max(result.memory, process.memoryUsage.rss() - initialRss)
      }, 50)
      const start = performance.now()
      await result.method.backUp().finally(() => clearInterval(sampler))
      result.times.push(performance.now() - start)
      result.stored = sizeOf(folder)
    }
  const baseline = computeStats(results[0]!.times).median
  const rows = results.map(({ method, times, stored, memory }) => {
    const { median } = computeStats(times)
    return [
      method.name,
      `${(median / 1000).toFixed(1)} s`,
      `${(median / baseline).toFixed(2)} ×`,
      `${((megabytes * 1000) / median).toFixed(0)} MB/s`,
      `${(stored / 1e6).toFixed(0)} MB`,
      method.isApp ? `${(memory / 1e6).toFixed(0)} MB` : '',
    ]
  })
  return formatTable(['', 'time', 'ratio', 'speed', 'stored', 'memory'], rows)
}

const sizeOf = (folder: string): number =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0)

async function createSwarmdeckMethod(
  name: string,
  connected: LabApp,
  path: string,
  passphrase?: string,
): Promise<Method> {
  const destination = passphrase === undefined ? 'plain' : 'encrypted'
  mkdirSync(path)
  await connected.app.handlers.backups.saveDestination(
    { name: destination, place: { kind: 'folder', path }, isNew: true, ...(passphrase && { passphrase }) },
    connected.context,
  )
  return {
    name,
    folder: join(path, 'lab'),
    isApp: true,
    async backUp() {
      const sources = [{ kind: 'volume', volume, node: 'node1' } as const]
      const { state, detail } = await connected.runToEnd(
        { kind: 'backup.create', sources, destination },
        900_000,
      )
      if (state !== 'converged') throw new Error(`${state}: ${detail}`)
    },
  }
}

function createSshMethod(name: string, command: string, lab: BenchLab, parent: string): Method {
  const options = ['StrictHostKeyChecking=no', 'UserKnownHostsFile=/dev/null', 'LogLevel=ERROR']
  const ssh = `ssh -i ${lab.folder}/id_ed25519 ${options.map((each) => `-o ${each}`).join(' ')} root@${lab.net}.11`
  const folder = join(parent, 'ssh')
  return {
    name,
    folder,
    isApp: false,
    // Sync the file to disk, because Swarmdeck does too.
    backUp: async () =>
      void (await promisify(execFile)('sh', ['-ec', `${ssh} ${command} >data.tar.zst; sync data.tar.zst`], {
        cwd: folder,
      })),
  }
}
