// Measures how long it takes to set up and verify a five-node swarm with three managers. The baseline is a
// shell script that uses the Docker CLI over SSH. Swarmdeck and the script take turns on the same hosts,
// which are reset for each run.
import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { cpus, loadavg, release, tmpdir, totalmem } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freshLab, type FreshLab } from '../e2e/lab/freshLab.ts'
import { installMissing } from '../scripts/lab/debianPackages.ts'
import { whyNoLab } from '../scripts/lab/labControl.ts'
import type { App } from '../src/main/app.ts'
import { testApp } from '#testing/appFixture.ts'
import type { Setup } from '#shared/model/setup/setup.ts'
import { computeStats, formatMs, formatTable } from './helpers/stats.ts'

const execute = promisify(execFile)
const MANAGER_COUNT = 3
const names = ['node1', 'node2', 'node3', 'node4', 'node5']
const image = 'registry.lab:5000/web:1.0'

/** @param rounds how many times each method sets up the swarm */
export async function bench({ rounds = 5 }: { rounds?: number }): Promise<void> {
  const installError = await installMissing()
  const reason = await whyNoLab()
  if (reason !== null)
    throw new Error(`Cannot start a lab: ${reason}${installError === null ? '' : ` (${installError})`}.`)
  const lab = await freshLab({ hosts: names.length })
  const controlDir = mkdtempSync(join(tmpdir(), 'swarmdeck-bench-'))
  try {
    const plainSshCommand = `ssh -i ${lab.key} -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR`
    const multiplexedSshCommand = `${plainSshCommand} -o ControlMaster=auto -o ControlPath=${controlDir}/%C -o ControlPersist=600`
    const methods = [
      { name: 'Swarmdeck', go: () => timeSwarmdeck(lab) },
      { name: 'shell script, ssh', go: () => timeScript(lab, plainSshCommand) },
      {
        name: 'shell script, ssh with a shared connection',
        go: () => timeScript(lab, multiplexedSshCommand),
      },
    ]
    const samples = methods.map((): number[] => [])
    // The first round pulls the image and is not counted.
    for (let round = 0; round <= rounds; round += 1) {
      for (const turn of methods.keys()) {
        const methodIndex = (turn + round) % methods.length
        const elapsedMs = await methods[methodIndex]!.go()
        await checkSwarm(lab)
        await lab.lab('reset')
        console.log(`round ${round}: ${methods[methodIndex]!.name} ${(elapsedMs / 1000).toFixed(1)} s`)
        if (round > 0) samples[methodIndex]!.push(elapsedMs)
      }
    }
    const stats = samples.map((each) => computeStats(each))
    const text = formatReport(
      methods.map(({ name }, index) => ({ name, stats: stats[index]! })),
      rounds,
      (await lab.exec('node1', 'docker', 'version', '--format', '{{.Server.Version}}')).trim(),
    )
    console.log(text)
    mkdirSync(join(import.meta.dirname, 'results'), { recursive: true })
    writeFileSync(join(import.meta.dirname, 'results', 'setup.md'), text)
  } finally {
    await lab.down()
    rmSync(controlDir, { recursive: true, force: true })
  }
}

/**
 * Returns how long Swarmdeck takes to set up the swarm, in milliseconds. Swarmdeck checks the servers first,
 * but that time is not counted, because the baseline script has no such checks.
 */
async function timeSwarmdeck(lab: FreshLab): Promise<number> {
  const app = await testApp({ env: {} })
  try {
    const { context, handlers } = app
    const { setup } = handlers
    const { id } = await setup.create({}, context)
    await setup.change(
      {
        id,
        choices: {
          name: 'bench',
          machines: names.map((node) => ({ id: node, way: { kind: 'own', endpoint: lab.ssh(node) } })),
          plans: Object.fromEntries(
            names.map((node, index) => [
              node,
              {
                role: index < MANAGER_COUNT ? ('manager' as const) : ('worker' as const),
                advertise: lab.address(node),
              },
            ]),
          ),
          verifyImage: image,
          // Leave the swarm ports unrestricted, as the baseline script does.
          repairs: Object.fromEntries(names.map((node) => [`${node}/firewall.restrict`, false])),
        },
      },
      context,
    )
    await setup.check({ id }, context)
    await waitForSetup(app, id, ({ notReady }) => notReady === null)
    const start = performance.now()
    await setup.run({ id }, context)
    const { state } = await waitForSetup(app, id, (each) => each.state !== 'running')
    const elapsedMs = performance.now() - start
    if (state !== 'done') throw new Error(`The setup ended in state ${state}. See its operation for details.`)
    return elapsedMs
  } finally {
    await app.close()
  }
}

async function waitForSetup(app: App, id: string, predicate: (setup: Setup) => boolean): Promise<Setup> {
  const controller = new AbortController()
  const timeout = AbortSignal.timeout(180_000)
  const signal = AbortSignal.any([controller.signal, timeout])
  try {
    const caller = { via: 'browser', user: 'bench' } as const
    for await (const setup of app.handlers.setup.watch({ id }, { signal, caller }))
      if (predicate(setup)) return setup
  } finally {
    controller.abort()
  }
  throw new Error('The setup did not reach the expected state within 3 minutes.')
}

async function timeScript(lab: FreshLab, ssh: string): Promise<number> {
  const start = performance.now()
  const hosts = names.map((node) => lab.address(node))
  const { stderr } = await execute(
    join(import.meta.dirname, 'helpers', 'setupByHand.sh'),
    [String(MANAGER_COUNT), image, ...hosts],
    {
      env: { ...process.env, SSH_COMMAND: ssh },
      timeout: 180_000,
    },
  )
  process.stderr.write(stderr)
  return performance.now() - start
}

/** Asserts that the swarm has five ready nodes, including three managers. */
async function checkSwarm(lab: FreshLab): Promise<void> {
  const nodes = await lab.exec('node1', 'docker', 'node', 'ls', '--format', '{{.Status}} {{.ManagerStatus}}')
  const lines = nodes.trim().split('\n')
  const readyManagers = lines.filter((line) => /^Ready (?:Leader|Reachable)$/.test(line)).length
  if (
    lines.length !== names.length ||
    readyManagers !== MANAGER_COUNT ||
    !lines.every((line) => line.startsWith('Ready'))
  )
    throw new Error(`The swarm does not have the expected nodes:\n${nodes}`)
}

type Row = { readonly name: string; readonly stats: ReturnType<typeof computeStats> }

function formatReport(rows: readonly Row[], rounds: number, engine: string): string {
  const app = rows[0]!.stats.median
  const cells = rows.map(({ name, stats }, index) => [
    name,
    formatMs(stats.median),
    formatMs(stats.p95),
    index === 0 ? '1' : `${(stats.median / app).toFixed(1)} ×`,
  ])
  return `# From "Run" to a verified five-node swarm

${formatTable(['method', 'median', 'p95', 'ratio'], cells)}

${rounds} samples per method, alternating in one run on the same five hosts, which are reset each time. Three managers join one at a time and two
workers in parallel. Each method waits until every node is ready, tests the overlay network between every pair of nodes and cleans up. Swarmdeck's
server checks are not timed, because the script has none.

Machine: ${cpus().length} × ${cpus()[0]?.model ?? 'unknown'}, ${Math.round(totalmem() / 2 ** 30)} GiB, Linux ${release()}, Node ${process.versions.node}, Engine ${engine};
load average ${loadavg()[1]?.toFixed(1)} over the last 5 minutes. ${new Date().toISOString().slice(0, 10)}.
`
}
