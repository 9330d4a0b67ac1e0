// Compares Swarmdeck with tar and zstd at backing up a 1 GB volume over SSH, both with unlimited bandwidth and
// at 100 Mbit/s. Also compares the CPU time of encrypted and plain backups and restores.
// Set BENCH_BACKUP_MB to try another volume size. Such a run does not overwrite results/backup.md.
import '#core/platform/v8MemoryFlags.ts'
import { execFile, execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { cpus, loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { deriveKey } from '../src/main/features/backups/encryption/scryptKeys.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import type { LabApp } from '#testing/lab/labApp.ts'
import { connectedApp } from './helpers/connectedApp.ts'
import { findLab, type BenchLab } from './helpers/findLab.ts'
import { computeStats, formatTable } from './helpers/stats.ts'

const volume = 'bench-backup'
const restoredVolume = `${volume}-restored`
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

interface AppMethod extends Method {
  /** Restores the only backup into a new volume. */
  restore(): Promise<void>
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
    const encrypted = await createSwarmdeckMethod(
      'Swarmdeck, encrypted',
      connected,
      join(folder, 'encrypted'),
      'the passphrase of the bench',
    )
    const others = [
      createSshMethod("ssh 'tar \\| zstd -1'", `'${tar} | zstd -1 -q'`, lab, folder),
      encrypted,
      createSshMethod('ssh tar \\| zstd', `${tar} | zstd -q`, lab, folder),
    ]
    const unlimited = await measure([baseline, app, ...others], rounds)
    const cpu = await measureCpu([app, encrypted], rounds, () => onNode(`docker volume rm ${restoredVolume}`))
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
      '## CPU time of encryption',
      '',
      "The CPU time of Swarmdeck's process with all its threads, on the unlimited link. The time of scrypt is subtracted from an encrypted backup. Its restore reuses the key.",
      '',
      cpu,
      '',
    ].join('\n')
    console.log(text)
    if (megabytes === RECORDED_MEGABYTES)
      writeFileSync(join(import.meta.dirname, 'results', 'backup.md'), text)
  } finally {
    await connected.close()
    onNode(`docker volume rm -f ${volume} ${restoredVolume}`)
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

async function cpuSecondsOf(work: () => Promise<unknown>): Promise<number> {
  const before = process.cpuUsage()
  await work()
  const { user, system } = process.cpuUsage(before)
  return (user + system) / 1e6
}

async function measureCpu(
  [plain, encrypted]: readonly [AppMethod, AppMethod],
  rounds: number,
  removeRestored: () => void,
): Promise<string> {
  const samples: Array<{ method: AppMethod; Backup: number; Restore: number }> = []
  for (let round = 0; round < rounds; round += 1)
    for (const method of [plain, encrypted]) {
      rmSync(method.folder, { recursive: true, force: true })
      const scrypt =
        method === plain
          ? 0
          : await cpuSecondsOf(() => deriveKey('bench', { salt: randomBytes(16), workFactor: 18 }))
      const Backup = (await cpuSecondsOf(() => method.backUp())) - scrypt
      samples.push({ method, Backup, Restore: await cpuSecondsOf(() => method.restore()) })
      removeRestored()
    }
  const rows = (['Backup', 'Restore'] as const).map((task) => {
    const medianOf = (wanted: AppMethod): number =>
      computeStats(samples.filter(({ method }) => method === wanted).map((each) => each[task])).median
    const [low, high] = [medianOf(plain), medianOf(encrypted)]
    return [task, `${low.toFixed(1)} s`, `${high.toFixed(1)} s`, `${(high / low).toFixed(2)} ×`]
  })
  return formatTable(['', 'plain', 'encrypted', 'ratio'], rows)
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
): Promise<AppMethod> {
  const destination = passphrase === undefined ? 'plain' : 'encrypted'
  mkdirSync(path)
  await connected.app.handlers.backups.saveDestination(
    { name: destination, place: { kind: 'folder', path }, isNew: true, ...(passphrase && { passphrase }) },
    connected.context,
  )
  const run = async (action: ActionInput): Promise<void> => {
    const { state, detail } = await connected.runToEnd(action, 900_000)
    if (state !== 'converged') throw new Error(`${state}: ${detail}`)
  }
  const folder = join(path, 'lab')
  return {
    name,
    folder,
    isApp: true,
    backUp: () =>
      run({ kind: 'backup.create', sources: [{ kind: 'volume', volume, node: 'node1' }], destination }),
    async restore() {
      const { app, connectionId, context } = connected
      let copy: string | undefined
      for await (const { data } of app.handlers.backups.read({ connectionId }, context))
        copy = data.flatMap(({ copies }) => copies).find((each) => each.destination === destination)?.path
      if (copy === undefined) throw new Error(`${destination} has no backup.`)
      const into = { kind: 'newVolume', volume: restoredVolume, node: 'node1' } as const
      await run({ kind: 'backup.restore', destination, copy, name: volume, into })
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
