// Times `swarmdeck up` for a site of 5,000 files in a writable folder, over a home connection. A deploy that changes
// one file is compared with a deploy that changes one variable.
import { execFile } from 'node:child_process'
import { randomBytes, randomUUID } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { ensureBuilt } from '../scripts/ensureBuilt.ts'
import { installMissing } from '../scripts/lab/debianPackages.ts'
import { findLab } from './helpers/findLab.ts'
import { createLabDocker } from './helpers/labDocker.ts'
import { computeStats, formatMs, formatTable } from './helpers/stats.ts'

const execute = promisify(execFile)
const CLI = join(import.meta.dirname, '../out/main/cli.js')
const LAB = join(import.meta.dirname, '../e2e/lab/lab.sh')
const [FILES, FILE_BYTES] = [5000, 10_000]
const COMPOSE = `services:
  web:
    image: registry.lab:5000/web:1.0
    environment: { MODE: "\${MODE:-}" }
    ports: [{ target: 80, published: 8083, mode: host }]
    volumes: [./www:/www]
    stop_grace_period: 0s
    deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.hostname == node2] } }
`

export async function bench({ rounds = 5 }: { rounds?: number }): Promise<void> {
  await ensureBuilt()
  const missing = await installMissing({ 'build-essential': ['gcc'] })
  if (missing !== null) throw new Error(`The slow link needs a C compiler (${missing}).`)
  const lab = await findLab()
  const { home, close } = createLabDocker(lab)
  const cwd = join(home, 'benchfolder')
  const run = (program: string, ...args: string[]) =>
    execute(program, args, { cwd, env: { HOME: home, PATH: process.env['PATH'], LAB: lab.folder } })
  const swarmdeck = (...args: string[]) =>
    run(process.execPath, CLI, ...args, '-H', `ssh://root@${lab.net}.11`)
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(cwd, path)), { recursive: true })
    writeFileSync(join(cwd, path), text)
  }
  const readUploaded = async () => Number((await run(LAB, 'link', 'bytes')).stdout.split(' ')[1])
  const measure = async (path: string) => {
    const text = `MODE=${randomUUID()}`
    write(path, text)
    const [before, startedAt] = [await readUploaded(), performance.now()]
    await swarmdeck('up')
    const sample = { ms: performance.now() - startedAt, bytes: (await readUploaded()) - before }
    if (path !== '.env' && (await (await fetch(`http://${lab.net}.12:8083/page.txt`)).text()) !== text)
      throw new Error('The site does not serve the new page.')
    return sample
  }
  try {
    write('compose.yaml', COMPOSE)
    write('www/page.txt', 'first')
    for (let index = 1; index < FILES; index += 1)
      write(
        `www/wp-content/plugins/plugin-${index % 50}/includes/class-${randomUUID().slice(0, 13)}.php`,
        randomBytes(FILE_BYTES / 2).toString('hex'),
      )
    await run(
      'sh',
      '-c',
      'git init -q && git add . && git -c user.name=a -c user.email=a@example.com commit -qm Start',
    )
    // The first deploy sends everything, so it uses the fast link and is not timed.
    await swarmdeck('up')
    await run(LAB, 'link', 'on')
    const cases = [
      { name: 'One variable', path: '.env' },
      { name: 'One file', path: 'www/page.txt' },
    ].map((each) => ({ ...each, samples: new Array<{ ms: number; bytes: number }>() }))
    for (let round = 0; round < rounds; round += 1)
      for (const { path, samples } of cases) samples.push(await measure(path))
    const text = [
      '# A mounted folder',
      '',
      `\`npm run bench -- folder --rounds ${rounds}\`. Medians for \`swarmdeck up\` of a site with ${FILES} files and 50 MB in a writable folder.`,
      'The link has a 100 ms round trip, 50 Mbit/s down and 10 up. The changes alternate, so both deploys compare the volume with earlier versions.',
      `${cpus().length} CPUs (${cpus()[0]?.model ?? 'unknown'}), load ${loadavg()[0]?.toFixed(1) ?? '?'}.`,
      '',
      formatTable(
        ['Change', 'Time', 'Sent'],
        cases.map(({ name, samples }) => [
          name,
          formatMs(computeStats(samples.map(({ ms }) => ms)).median),
          `${Math.round(computeStats(samples.map(({ bytes }) => bytes)).median / 1000)} kB`,
        ]),
      ),
      '',
    ].join('\n')
    console.log(text)
    writeFileSync(join(import.meta.dirname, 'results/folder.md'), text)
  } finally {
    await run(LAB, 'link', 'off').catch(() => {})
    await swarmdeck('down', '--yes').catch(() => {})
    close()
    lab.down()
  }
}
