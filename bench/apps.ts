// Times a deploy from the commit until every node serves the new version, against docker build,
// docker save | docker load and docker service update. The change is small and the base image is large.
import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { cpus, loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import { action } from '../src/shared/actions/index.ts'
import { connectedApp } from './parts/connectedApp.ts'
import { findLab, type LabInUse } from './parts/findLab.ts'
import { figuresOf, table, type Figures } from './parts/figures.ts'
import { labDocker } from './parts/labDocker.ts'

const execute = promisify(execFile)
const nodes = [1, 2, 3] as const
const usualMegabytes = 100
const baseMegabytes = Number(process.env['BENCH_BASE_MB'] ?? usualMegabytes)
const base = 'registry.lab:5000/bench-base:1'

interface Way {
  readonly name: string
  /** The port that the service publishes on every node. */
  readonly port: number
  /** Deploys the last commit and resolves when the deploy has finished. */
  readonly deploy: () => Promise<void>
  readonly close: () => Promise<unknown>
}

/** @param rounds deploys per method (default 5) */
export async function bench({ rounds = 5 }: { rounds?: number }): Promise<void> {
  const lab = await findLab()
  const repository = mkdtempSync(join(tmpdir(), 'swarmdeck-bench-'))
  const git = (...words: string[]) =>
    execute('git', ['-c', 'user.name=bench', '-c', 'user.email=bench@lab.test', ...words], {
      cwd: repository,
    })
  const script = join(import.meta.dirname, '..', 'e2e', 'lab', 'lab.sh')
  const onNode1 = async (...words: string[]): Promise<string> =>
    (await execute(script, ['exec', 'node1', ...words], { env: { ...process.env, LAB: lab.folder } })).stdout
  const commit = async (): Promise<string> => {
    const page = randomUUID()
    writeFileSync(join(repository, 'page.txt'), page)
    await git('add', '.')
    await git('commit', '-qm', page)
    return page
  }
  await makeBase(onNode1)
  await git('init', '-q', '-b', 'main')
  writeFileSync(join(repository, 'Dockerfile'), `FROM ${base}\nCOPY page.txt /www/page.txt\nEXPOSE 80\n`)
  await commit()
  const ways: Way[] = []
  try {
    ways.push(await appWay(lab, repository, onNode1), await handWay(lab, repository))
    const samples = ways.map((): number[] => [])
    // The first round transfers the base image and is not counted.
    for (let round = 0; round <= rounds; round += 1) {
      for (const turn of ways.keys()) {
        const which = (turn + round) % ways.length
        const { name, port, deploy } = ways[which]!
        const page = await commit()
        const start = performance.now()
        const deployed = deploy()
        await Promise.race([answers(lab, port, page), deployed.then(() => answers(lab, port, page))])
        const took = performance.now() - start
        await deployed
        console.log(`round ${round}: ${name} ${(took / 1000).toFixed(1)} s`)
        if (round > 0) samples[which]!.push(took)
      }
    }
    const version = await onNode1('docker', 'version', '--format', '{{.Server.Version}}')
    const text = report(ways, samples.map(figuresOf), rounds, version.trim())
    console.log(text)
    mkdirSync(join(import.meta.dirname, 'results'), { recursive: true })
    if (baseMegabytes === usualMegabytes) writeFileSync(join(import.meta.dirname, 'results', 'apps.md'), text)
  } finally {
    await onNode1('docker', 'service', 'rm', 'bench-app', 'bench-hand').catch(() => '')
    for (const way of ways) await way.close()
    rmSync(repository, { recursive: true })
    lab.down()
  }
}

/** Fills the image with random bytes, so that it cannot be compressed. */
async function makeBase(onNode1: (...words: string[]) => Promise<string>): Promise<void> {
  await onNode1(
    'sh',
    '-ec',
    `mkdir -p /bench-base; cd /bench-base; head -c ${baseMegabytes}M /dev/urandom >big
    printf 'FROM registry.lab:5000/web:1.0\\nCOPY big /big\\n' >Dockerfile
    docker build -q -t ${base} .; docker push -q ${base}; rm -r /bench-base`,
  )
}

/** Resolves when every node serves this page. */
async function answers({ net }: LabInUse, port: number, page: string): Promise<void> {
  await Promise.all(
    nodes.map(async (node) => {
      const end = Date.now() + 300_000
      for (;;) {
        const limit = AbortSignal.timeout(2000)
        const text = await fetch(`http://${net}.${10 + node}:${port}/page.txt`, { signal: limit }).then(
          (answer) => answer.text(),
          () => '',
        )
        if (text === page) return
        if (Date.now() > end) throw new Error(`node${node} is not serving the new version.`)
        await pause(20)
      }
    }),
  )
}

/**
 * The lab has no routing mesh, so each task publishes a host port and all tasks are replaced at once. The
 * lab's web server does not stop until it is killed, so the default grace period would add 10 s per update.
 */
const updateOrder = ['--update-order', 'stop-first', '--update-parallelism', '0', '--stop-grace-period', '0s']
const portOf = (port: number): string => `mode=host,published=${port},target=80`

async function appWay(
  lab: LabInUse,
  repository: string,
  onNode1: (...words: string[]) => Promise<string>,
): Promise<Way> {
  const { app: program, context, connectionId } = await connectedApp(lab, nodes.length)
  const { handlers } = program
  const app = 'bench-app'
  const port = 8081
  const deploy = async (): Promise<void> => {
    const source = { url: repository, ref: '', path: '' }
    const { plan, context: held, commit } = await handlers.apps.look(source, context)
    const wish = action.parse({
      kind: 'app.deploy',
      app,
      source,
      context: held,
      commit,
      type: plan.type,
      dockerfile: plan.dockerfile,
      port: plan.port,
      replicas: nodes.length,
    })
    const { id: operationId } = await handlers.actions.run({ connectionId, action: wish }, context)
    const start = performance.now()
    let at = ''
    for (;;) {
      const { steps, state, detail } = await handlers.actions.get({ operationId }, context)
      const step = steps.find((each) => each.state === 'running')
      if (process.env['BENCH_STEPS'] && step !== undefined && step.title !== at) {
        at = step.title
        console.log(`  ${((performance.now() - start) / 1000).toFixed(2)} s: ${at}`)
      }
      if (state === 'converged') return
      if (state !== 'running') throw new Error(`${state}: ${detail}`)
      await pause(20)
    }
  }
  await deploy()
  const published = ['--publish-rm', '80', '--publish-add', portOf(port)]
  await onNode1('docker', 'service', 'update', '-q', ...published, ...updateOrder, app)
  return { name: 'Swarmdeck', port, deploy, close: () => program.close() }
}

/** Uses only the CLI: builds on node1, then copies the image to the other nodes in parallel. */
async function handWay(lab: LabInUse, repository: string): Promise<Way> {
  const { env, close } = labDocker(lab)
  const [first, ...others] = nodes.map((node) => `${lab.net}.${10 + node}`)
  const run = async (script: string): Promise<string> =>
    (await execute('sh', ['-ec', script], { cwd: repository, env, maxBuffer: 2 ** 26 })).stdout.trim()
  const docker = `docker -H ssh://root@${first}`
  const key = '/root/.ssh/bench'
  await run(
    `ssh root@${first} 'umask 077; mkdir -p /root/.ssh; cat >${key}' <${join(lab.folder, 'id_ed25519')}`,
  )
  const sshThere = `ssh -i ${key} -o StrictHostKeyChecking=no -o LogLevel=ERROR`
  const carry = others
    .map((node) => `docker save bench-hand | ${sshThere} root@${node} docker load &`)
    .join(' ')
  const build = async (): Promise<string> => {
    await run(`${docker} build -q -t bench-hand .`)
    await run(`ssh root@${first} '${carry} wait'`)
    return run(`${docker} image inspect -f '{{.Id}}' bench-hand`)
  }
  const port = 8082
  const options = `--no-resolve-image --replicas ${nodes.length} --publish ${portOf(port)} ${updateOrder.join(' ')}`
  await run(`${docker} service create -q --name bench-hand ${options} ${await build()}`)
  return {
    name: 'docker build, save and load, service update',
    port,
    deploy: async () => {
      await run(`${docker} service update -q --no-resolve-image --image ${await build()} bench-hand`)
    },
    close: async () => close(),
  }
}

function report(ways: readonly Way[], figures: readonly Figures[], rounds: number, engine: string): string {
  const rows = ways.map(({ name }, index) => [
    name,
    `${(figures[index]!.median / 1000).toFixed(1)} s`,
    `${(figures[index]!.median / figures[0]!.median).toFixed(1)} ×`,
  ])
  return [
    `# From a pushed commit to the new version on ${nodes.length} nodes`,
    '',
    `\`npm run bench -- apps\`: medians of ${rounds} rounds, until every node serves the new version. One file changes; the base image is`,
    `${baseMegabytes} MB. Polling for new commits (once a minute) is not timed. Docker Engine ${engine}, all nodes on one machine with`,
    `${cpus().length} CPUs (${cpus()[0]?.model ?? 'unknown'}), load ${loadavg()[0]?.toFixed(1) ?? '?'}.`,
    '',
    table(['', 'time to deploy', 'ratio'], rows),
    '',
  ].join('\n')
}
