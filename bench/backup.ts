// How long the backup of a volume of 1 GB takes over SSH: this app, which compresses it, beside tar as root, in turn in one run.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { cpus, loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { action } from '../src/shared/actions/index.ts'
import { connectedApp } from './parts/connectedApp.ts'
import { findLab, type LabInUse } from './parts/findLab.ts'
import { figuresOf, table } from './parts/figures.ts'

const volume = 'bench-backup'
const megabytes = 1000

interface Way {
  readonly name: string
  /** Into the folder. */
  backUp(folder: string): Promise<void>
  close(): Promise<unknown>
}

/** @param rounds how often each way backs up (default 3) */
export async function bench({ rounds = 3 }: { rounds?: number }): Promise<void> {
  const lab = await findLab()
  const script = join(import.meta.dirname, '..', 'e2e', 'lab', 'lab.sh')
  const node = (...words: string[]): void =>
    void execFileSync(script, ['exec', 'node1', ...words], {
      env: { ...process.env, LAB: lab.folder },
      stdio: 'ignore',
    })
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-bench-'))
  const ways = [await appWay(lab, join(folder, 'app')), ...tarWays(lab)]
  const samples = ways.map((): number[] => [])
  const sizes = ways.map(() => 0)
  try {
    node('docker', 'volume', 'create', volume)
    // Half of it can be compressed, as text can.
    const fill = [
      `cd /var/lib/docker/volumes/${volume}/_data`,
      `head -c ${megabytes / 2}000000 /dev/urandom | split -b 5000000 - random`,
      `head -c ${megabytes / 4}000000 /dev/urandom | od -An -tx1 -v | tr -d ' ' | head -c ${megabytes / 2}000000 | split -b 5000000 - text`,
    ]
    node('sh', '-c', fill.join(' && '))
    for (let round = 0; round < rounds; round += 1) {
      for (const turn of ways.keys()) {
        const which = (turn + round) % ways.length
        const into = join(folder, which === 0 ? 'app/lab' : 'tar')
        rmSync(into, { recursive: true, force: true })
        mkdirSync(into, { recursive: true })
        const start = performance.now()
        await ways[which]!.backUp(into)
        samples[which]!.push(performance.now() - start)
        sizes[which] = sizeOf(into)
      }
    }
    const rows = ways.map(({ name }, index) => {
      const { median } = figuresOf(samples[index]!)
      const [seconds, first] = [median / 1000, figuresOf(samples[0]!).median]
      const rate = `${(megabytes / seconds).toFixed(0)} MB/s`
      return [
        name,
        `${seconds.toFixed(1)} s`,
        `${(median / first).toFixed(1)} ×`,
        rate,
        `${(sizes[index]! / 1e6).toFixed(0)} MB`,
      ]
    })
    const text = [
      '# Backup of a volume of 1 GB over SSH, into a folder',
      '',
      `Medians of ${rounds} rounds; half of the data is random, half is text of random digits.`,
      `${cpus().length} processors (${cpus()[0]?.model ?? 'unknown'}) for the node, its SSH server and the program; load ${loadavg()[0]?.toFixed(1) ?? '?'}.`,
      '',
      table(['', 'time', 'ratio', 'speed', 'stored'], rows),
      '',
    ].join('\n')
    console.log(text)
    writeFileSync(join(import.meta.dirname, 'results', 'backup.md'), text)
  } finally {
    for (const way of ways) await way.close()
    node('docker', 'volume', 'rm', '-f', volume)
    rmSync(folder, { recursive: true, force: true })
    lab.down()
  }
}

const sizeOf = (folder: string): number =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0)

async function appWay(lab: LabInUse, path: string): Promise<Way> {
  const { app, context, connectionId } = await connectedApp(lab)
  const { handlers } = app
  mkdirSync(path)
  const place = { kind: 'folder', path } as const
  await handlers.backups.saveDestination({ name: 'bench', place, isNew: true }, context)
  return {
    name: 'Swarmdeck, zstd and SHA-256',
    async backUp() {
      const sources = [{ kind: 'volume', volume, node: 'node1' }] as const
      const wish = action.parse({ kind: 'backup.create', sources, destination: 'bench' })
      const { id: operationId } = await handlers.actions.run({ connectionId, action: wish }, context)
      for (;;) {
        const { state, detail } = await handlers.actions.get({ operationId }, context)
        if (state === 'converged') return
        if (state !== 'running') throw new Error(`${state}: ${detail}`)
        await new Promise((resolve) => setTimeout(resolve, 20))
      }
    },
    close: () => app.close(),
  }
}

function tarWays({ folder, net }: LabInUse): Way[] {
  const options = ['StrictHostKeyChecking=no', 'UserKnownHostsFile=/dev/null', 'LogLevel=ERROR']
  const ssh = `ssh -i ${folder}/id_ed25519 ${options.map((each) => `-o ${each}`).join(' ')} root@${net}.11`
  const tar = `${ssh} tar -C /var/lib/docker/volumes/${volume}/_data -c .`
  const way = (name: string, after: string): Way => ({
    name,
    backUp: async (into) => void execFileSync('sh', ['-c', `${tar} ${after}`], { cwd: into }),
    close: async () => {},
  })
  return [way('ssh tar', '> data.tar'), way('ssh tar, zstd', '| zstd -q > data.tar.zst')]
}
