// Measures `swarmdeck up` with a large build context: a one-line change over a home connection, beside
// `docker compose build`, and the CPU time without a change.
import { execFile } from 'node:child_process'
import { randomBytes, randomUUID } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { ensureBuilt } from '../scripts/ensureBuilt.ts'
import { findLab, runLab, setLink, type BenchLab } from './helpers/findLab.ts'
import { addCompose, createLabDocker, type LabDocker } from './helpers/labDocker.ts'
import { describeMachine } from './helpers/largeSwarm.ts'
import { computeStats, formatMs, formatTable } from './helpers/stats.ts'

const execute = promisify(execFile)
const CLI = join(import.meta.dirname, '../out/main/cli.js')
/** Later versions use BuildKit, which sends only the changed files, only through Buildx. */
const COMPOSE_VERSION = '2.40.1'
const [FILES, MAX_FILES, FILE_BYTES] = [35_000, 49_990, 8600]
const COMPOSE = `services:
  web:
    build: .
    stop_grace_period: 0s
    restart: always
    deploy: { placement: { constraints: [node.hostname == node1] } }
`

interface Sample {
  readonly ms: number
  readonly uploadedBytes: number
}

export async function bench({ rounds = 3 }: { rounds?: number }): Promise<void> {
  await ensureBuilt()
  const lab = await findLab()
  const labDocker = createLabDocker(lab)
  try {
    const rows = await measureRows(lab, labDocker, rounds)
    const text = `# A large build context

\`npm run bench -- largeContext --rounds ${rounds}\`. Medians for a context of 300 MB in 35,000 files.
Both commands build it on the manager, over a link with a 100 ms round trip, 50 Mbit/s down and 10 up.
${describeMachine()}

${formatTable(['`swarmdeck up`', 'Baseline', 'Swarmdeck', 'Baseline’s result', 'Ratio'], rows)}
`
    console.log(text)
    writeFileSync(join(import.meta.dirname, 'results/largeContext.md'), text)
  } finally {
    await runLab(lab, 'exec', 'node1', 'docker', 'stack', 'rm', 'benchlarge').catch(() => {})
    labDocker.close()
    lab.down()
  }
}

async function measureRows(lab: BenchLab, { home, env }: LabDocker, rounds: number): Promise<string[][]> {
  await addCompose(home, COMPOSE_VERSION)
  const [cwd, host] = [join(home, 'benchlarge'), `ssh://root@${lab.net}.11`]
  addFiles(cwd, 0, FILES)
  writeFileSync(join(cwd, 'compose.yaml'), COMPOSE)
  writeFileSync(join(cwd, 'Dockerfile'), 'FROM registry.lab:5000/web:1.0\nCOPY . /app\n')
  writeFileSync(join(cwd, '.dockerignore'), '.git\n**/.env\n**/*.log\n**/.DS_Store\ncoverage\n*.md\n')

  const upOptions = { cwd, env: { HOME: home, PATH: process.env['PATH'] } }
  /** Both return the time at which the image was built. */
  const up = async () => {
    const running = execute(process.execPath, [CLI, 'up', '-H', host], upOptions)
    let builtAt = NaN
    for (const stream of [running.child.stdout, running.child.stderr])
      stream?.on(
        'data',
        (text) => void (builtAt ||= /\bBuilt\b/.test(String(text)) ? performance.now() : NaN),
      )
    await running
    return builtAt
  }
  const compose = () =>
    execute('docker', ['-H', host, 'compose', 'build'], {
      cwd,
      env: { ...env, COMPOSE_BAKE: 'false' },
      maxBuffer: 2 ** 26,
    }).then(() => performance.now())
  const measure = async (build: () => Promise<number>): Promise<Sample> => {
    writeFileSync(join(cwd, 'page.txt'), randomUUID())
    const readUploaded = async () => Number((await runLab(lab, 'link', 'bytes')).split(' ')[1])
    const [before, startedAt] = [await readUploaded(), performance.now()]
    const ms = (await build()) - startedAt
    return { ms, uploadedBytes: (await readUploaded()) - before }
  }

  // The first builds send everything, so they use the fast link and are not timed.
  await up()
  await compose()
  const samples: [Sample[], Sample[]] = [[], []]
  await setLink(lab, 'on')
  try {
    for (let round = 0; round < rounds; round += 1)
      for (const index of round % 2 === 0 ? ([0, 1] as const) : ([1, 0] as const))
        samples[index].push(await measure(index === 0 ? up : compose))
  } finally {
    await setLink(lab, 'off')
  }
  const compare = (key: keyof Sample, format: (value: number) => string): string[] => {
    const [ours = NaN, baseline = NaN] = samples.map(
      (each) => computeStats(each.map((sample) => sample[key])).median,
    )
    return [format(ours), format(baseline), (ours / baseline).toFixed(2)]
  }

  addFiles(cwd, FILES, MAX_FILES)
  await up()
  const cpuSeconds: number[] = []
  for (let round = 0; round < rounds; round += 1) {
    const script = ['-c', 'TIMEFORMAT="%U %S"; time "$@" >/dev/null 2>&1', 'bash']
    const { stderr } = await execute('bash', [...script, process.execPath, CLI, 'up', '-H', host], upOptions)
    cpuSeconds.push(stderr.split(' ').reduce((sum, each) => sum + Number(each), 0))
  }
  const baseline = '`docker -H ssh://… compose build`'
  return [
    ['One line of a large context, until the image is built', baseline, ...compare('ms', formatMs)],
    [
      'Its upload, including the deploy',
      baseline,
      ...compare('uploadedBytes', (bytes) => `${(bytes / 1e6).toFixed(1)} MB`),
    ],
    ['CPU time for 50,000 unchanged files', '', formatMs(computeStats(cpuSeconds).median * 1000), '', ''],
  ]
}

function addFiles(folder: string, from: number, to: number): void {
  for (let index = from; index < to; index += 1) {
    const parent = join(folder, `node_modules/package-${Math.floor(index / 50)}/lib`)
    mkdirSync(parent, { recursive: true })
    writeFileSync(join(parent, `module-${index}.js`), randomBytes(FILE_BYTES / 2).toString('hex'))
  }
}
