// Measures `swarmdeck up` with a large build context: a one-line change over a home connection, beside
// `docker compose build`, and the CPU time without a change.
import { execFile } from 'node:child_process'
import { randomBytes, randomUUID } from 'node:crypto'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { obtainCondaPackage } from '../../scripts/lab/condaForge.ts'
import { installMissing } from '../../scripts/lab/debianPackages.ts'
import type { BenchLab } from './findLab.ts'
import type { LabDocker } from './labDocker.ts'
import { computeStats, formatMs } from './stats.ts'

const execute = promisify(execFile)
const CLI = join(import.meta.dirname, '../../out/main/cli.js')
const LAB = join(import.meta.dirname, '../../e2e/lab/lab.sh')
/** Later versions build only through Buildx. */
const COMPOSE_PACKAGE = { name: 'docker-compose', version: '2.40.1', folder: 'bin' }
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

/** Returns the rows of the results. */
export async function measureLargeContext(
  lab: BenchLab,
  { home, env }: LabDocker,
  rounds: number,
): Promise<string[][]> {
  const missing = await installMissing({ 'build-essential': ['gcc'] })
  if (missing !== null) throw new Error(`The slow link needs a C compiler (${missing}).`)
  mkdirSync(join(home, 'cli-plugins'))
  const { name } = COMPOSE_PACKAGE
  symlinkSync(join(await obtainCondaPackage(COMPOSE_PACKAGE), name), join(home, 'cli-plugins', name))
  const [cwd, host] = [join(home, 'benchlarge'), `ssh://root@${lab.net}.11`]
  addFiles(cwd, 0, FILES)
  writeFileSync(join(cwd, 'compose.yaml'), COMPOSE)
  writeFileSync(join(cwd, 'Dockerfile'), 'FROM registry.lab:5000/web:1.0\nCOPY . /app\n')
  writeFileSync(join(cwd, '.dockerignore'), '.git\n**/.env\n**/*.log\n**/.DS_Store\ncoverage\n*.md\n')

  const link = async (command: string) =>
    (await execute(LAB, ['link', command], { env: { ...process.env, LAB: lab.folder } })).stdout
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
    const readUploaded = async () => Number((await link('bytes')).split(' ')[1])
    const [before, startedAt] = [await readUploaded(), performance.now()]
    const ms = (await build()) - startedAt
    return { ms, uploadedBytes: (await readUploaded()) - before }
  }

  // The first builds send everything, so they use the fast link and are not timed.
  await up()
  await compose()
  const samples: [Sample[], Sample[]] = [[], []]
  await link('on')
  try {
    for (let round = 0; round < rounds; round += 1)
      for (const index of round % 2 === 0 ? ([0, 1] as const) : ([1, 0] as const))
        samples[index].push(await measure(index === 0 ? up : compose))
  } finally {
    await link('off')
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
