// Times two CLI commands from process start to exit. `swarmdeck --help` is compared with a Node.js process
// that does nothing. `swarmdeck deploy` is compared with `docker stack deploy --detach=false`. Both deploy
// commands wait until every task is running.
// BENCH_DOCKER names a Docker CLI of version 26 or newer. Set BENCH_SERVICES to try another number of services.
// Such a run does not overwrite results/cli.md.
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { ensureBuilt } from '../scripts/ensureBuilt.ts'
import { findLab } from './helpers/findLab.ts'
import { createLabDocker } from './helpers/labDocker.ts'
import { formatTable } from './helpers/stats.ts'
import { compareRuns } from './helpers/compareRuns.ts'

const execute = promisify(execFile)
const SERVICE_COUNT = Number(process.env['BENCH_SERVICES'] ?? 20)
const DOCKER = process.env['BENCH_DOCKER'] ?? 'docker'
const CLI = join(import.meta.dirname, '../out/main/cli.js')
const HELP_ROUNDS = 30
const DEPLOY_TIMEOUT_MS = 15 * 60_000

export async function bench({ rounds = 3 }: { rounds?: number }): Promise<void> {
  const dockerVersion = (await execute(DOCKER, ['--version'])).stdout.trim()
  if (Number(/\d+/.exec(dockerVersion)?.[0]) < 26)
    throw new Error('This benchmark needs Docker CLI 26 or newer. Set BENCH_DOCKER to its path.')
  await ensureBuilt()
  const help = await compareRuns(HELP_ROUNDS, [
    () => execute(process.execPath, [CLI, '--help']),
    () => execute(process.execPath, ['-e', '0']),
  ])
  const deploy = await compareDeploys(rounds)
  const text = [
    '# The command line, as whole processes',
    '',
    `\`npm run bench -- cli --rounds ${rounds}\`. Medians of ${HELP_ROUNDS} starts, and of one deploy over SSH per round. ${dockerVersion}.`,
    'Docker verifies the services one after another, and Swarmdeck verifies them at the same time.',
    `${cpus().length} CPUs (${cpus()[0]?.model ?? 'unknown'}), load ${loadavg()[0]?.toFixed(1) ?? '?'}.`,
    '',
    formatTable(
      ['Command', 'Baseline', 'Swarmdeck time', 'Baseline time', 'Ratio'],
      [
        ['`--help`', '`node -e 0`', ...help],
        [`\`deploy\`, ${SERVICE_COUNT} new services`, '`docker stack deploy --detach=false`', ...deploy],
      ],
    ),
    '',
  ].join('\n')
  console.log(text)
  if (SERVICE_COUNT === 20) writeFileSync(join(import.meta.dirname, 'results/cli.md'), text)
}

async function compareDeploys(rounds: number): Promise<string[]> {
  const lab = await findLab()
  const { home, env, close } = createLabDocker(lab)
  try {
    const host = ['-H', `ssh://root@${lab.net}.11`]
    const file = join(home, 'stack.yml')
    const service = { image: 'registry.lab:5000/web:1.0', stop_grace_period: '1s' }
    const services = Object.fromEntries(
      Array.from({ length: SERVICE_COUNT }, (_, index) => [`part${index}`, service]),
    )
    writeFileSync(file, JSON.stringify({ version: '3.8', services }))
    const timeout = DEPLOY_TIMEOUT_MS
    const docker = (...args: string[]) => execute(DOCKER, [...host, 'stack', ...args], { env, timeout })
    // Each run uses a new stack name, because the network of a removed stack takes a moment to disappear.
    let run = 0
    const deploy = () => ['deploy', '--detach=false', '-q', '-c', file, `benchcli${++run}`]
    const swarmdeck = () =>
      execute(process.execPath, [CLI, ...host, ...deploy()], {
        env: { HOME: home, PATH: process.env['PATH'] },
        timeout,
      })
    const remove = () => docker('rm', '--detach=false', `benchcli${run}`)
    // The first deploy pulls the image onto the nodes, so it is not timed.
    await swarmdeck()
    await remove()
    return await compareRuns(rounds, [swarmdeck, () => docker(...deploy())], remove)
  } finally {
    close()
    lab.down()
  }
}
