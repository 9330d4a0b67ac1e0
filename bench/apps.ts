// Measures the time from a Git commit until every node serves the new version of an app. Swarmdeck is
// compared with `docker build` and `docker service update`, with two ways to distribute the image: a push to
// a registry, and `docker save | docker load`. Each commit changes one small file on top of a large base image.
import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { cpus, loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import { action } from '#shared/actions/index.ts'
import { connectedApp } from './helpers/connectedApp.ts'
import { findLab, type BenchLab } from './helpers/findLab.ts'
import { computeStats, formatTable, type Stats } from './helpers/stats.ts'
import { createLabDocker } from './helpers/labDocker.ts'

const execute = promisify(execFile)
const nodes = [1, 2, 3] as const
const RECORDED_MEGABYTES = 100
const baseMegabytes = Number(process.env['BENCH_BASE_MB'] ?? RECORDED_MEGABYTES)
const baseImage = 'registry.lab:5000/bench-base:1'

interface Method {
  readonly name: string
  /** The port that the service publishes on every node. */
  readonly port: number
  /** Deploys the last commit and resolves when the deploy has finished. */
  readonly deploy: () => Promise<void>
  /** The duration of each `docker push` or `docker save | docker load` so far. */
  readonly transferMs?: readonly number[]
  readonly close: () => Promise<unknown>
}

/** @param rounds how many times each method deploys the app */
export async function bench({ rounds = 5 }: { rounds?: number }): Promise<void> {
  const lab = await findLab()
  const repository = mkdtempSync(join(tmpdir(), 'swarmdeck-bench-'))
  const git = (...args: string[]) =>
    execute('git', ['-c', 'user.name=bench', '-c', 'user.email=bench@lab.test', ...args], {
      cwd: repository,
    })
  const script = join(import.meta.dirname, '..', 'e2e', 'lab', 'lab.sh')
  const onNode1 = async (...args: string[]): Promise<string> =>
    (await execute(script, ['exec', 'node1', ...args], { env: { ...process.env, LAB: lab.folder } })).stdout
  const commit = async (): Promise<string> => {
    const page = randomUUID()
    writeFileSync(join(repository, 'page.txt'), page)
    await git('add', '.')
    await git('commit', '-qm', page)
    return page
  }
  await buildBaseImage(onNode1)
  await git('init', '-q', '-b', 'main')
  writeFileSync(join(repository, 'Dockerfile'), `FROM ${baseImage}\nCOPY page.txt /www/page.txt\nEXPOSE 80\n`)
  await commit()
  const methods: Method[] = []
  try {
    methods.push(await createSwarmdeckMethod(lab, repository, onNode1))
    for (const transfer of ['push', 'save'] as const)
      methods.push(await createCliMethod(lab, repository, transfer))
    const samples = methods.map((): number[] => [])
    // The first round transfers the base image and is not counted.
    for (let round = 0; round <= rounds; round += 1) {
      for (const turn of methods.keys()) {
        const index = (turn + round) % methods.length
        const { name, port, deploy } = methods[index]!
        const page = await commit()
        const start = performance.now()
        const deployed = deploy()
        await Promise.race([
          waitUntilServed(lab, port, page),
          deployed.then(() => waitUntilServed(lab, port, page)),
        ])
        const elapsedMs = performance.now() - start
        await deployed
        console.log(`round ${round}: ${name} ${formatSeconds(elapsedMs)}`)
        if (round > 0) samples[index]!.push(elapsedMs)
      }
    }
    const version = await onNode1('docker', 'info', '--format', '{{.ServerVersion}} ({{.Driver}})')
    const text = formatReport(methods, samples.map(computeStats), rounds, version.trim())
    console.log(text)
    mkdirSync(join(import.meta.dirname, 'results'), { recursive: true })
    if (baseMegabytes === RECORDED_MEGABYTES)
      writeFileSync(join(import.meta.dirname, 'results', 'apps.md'), text)
  } finally {
    await onNode1('docker', 'service', 'rm', 'bench-app', 'bench-push', 'bench-save').catch(() => '')
    for (const method of methods) await method.close()
    rmSync(repository, { recursive: true })
    lab.down()
  }
}

/** Fills the image with random bytes, so that it cannot be compressed. */
async function buildBaseImage(onNode1: (...args: string[]) => Promise<string>): Promise<void> {
  await onNode1(
    'sh',
    '-ec',
    `mkdir -p /bench-base; cd /bench-base; head -c ${baseMegabytes}M /dev/urandom >big
    printf 'FROM registry.lab:5000/web:1.0\\nCOPY big /big\\n' >Dockerfile
    docker build -q -t ${baseImage} .; docker push -q ${baseImage}; rm -r /bench-base`,
  )
}

/** Resolves when every node serves the text `page` at /page.txt. */
async function waitUntilServed({ net }: BenchLab, port: number, page: string): Promise<void> {
  await Promise.all(
    nodes.map(async (node) => {
      const deadline = Date.now() + 300_000
      for (;;) {
        const timeout = AbortSignal.timeout(2000)
        const text = await fetch(`http://${net}.${10 + node}:${port}/page.txt`, { signal: timeout })
          .then((response) => response.text())
          .catch(() => '')
        if (text === page) return
        if (Date.now() > deadline) throw new Error(`node${node} is not serving the new version.`)
        await pause(20)
      }
    }),
  )
}

/**
 * The test swarm has no routing mesh, so each task publishes a host port. An old task must therefore stop
 * before its replacement starts. All tasks are replaced at once.
 * The grace period is 0 because the test web server ignores the stop signal. The default grace period would
 * add 10 s to each update.
 */
const updateFlags = ['--update-order', 'stop-first', '--update-parallelism', '0', '--stop-grace-period', '0s']
const toPublishSpec = (port: number): string => `mode=host,published=${port},target=80`

async function createSwarmdeckMethod(
  lab: BenchLab,
  repository: string,
  onNode1: (...args: string[]) => Promise<string>,
): Promise<Method> {
  const { app: swarmdeck, context, connectionId } = await connectedApp(lab, nodes.length)
  const { handlers } = swarmdeck
  const app = 'bench-app'
  const port = 8081
  const deploy = async (): Promise<void> => {
    const source = { url: repository, ref: '', path: '' }
    const { plan, context: buildContext, commit } = await handlers.apps.look(source, context)
    const deployAction = action.parse({
      kind: 'app.deploy',
      app,
      source,
      context: buildContext,
      commit,
      type: plan.type,
      dockerfile: plan.dockerfile,
      port: plan.port,
      replicas: nodes.length,
    })
    const { id: operationId } = await handlers.actions.run({ connectionId, action: deployAction }, context)
    const start = performance.now()
    let currentStep = ''
    for (;;) {
      const { steps, state, detail } = await handlers.actions.get({ operationId }, context)
      const step = steps.find((each) => each.state === 'running')
      if (process.env['BENCH_STEPS'] && step !== undefined && step.title !== currentStep) {
        currentStep = step.title
        console.log(`  ${((performance.now() - start) / 1000).toFixed(2)} s: ${currentStep}`)
      }
      if (state === 'converged') return
      if (state !== 'running') throw new Error(`${state}: ${detail}`)
      await pause(20)
    }
  }
  await deploy()
  const publishFlags = ['--publish-rm', '80', '--publish-add', toPublishSpec(port)]
  await onNode1('docker', 'service', 'update', '-q', ...publishFlags, ...updateFlags, app)
  return { name: 'Swarmdeck', port, deploy, close: () => swarmdeck.close() }
}

/**
 * Uses only the CLI, as fast as it can be scripted: the commands run on node1 over one shared SSH connection.
 * The registry is on the nodes' network, and `docker save` copies to the other nodes in parallel.
 */
async function createCliMethod(
  lab: BenchLab,
  repository: string,
  transfer: 'push' | 'save',
): Promise<Method> {
  const { home, env, close } = createLabDocker(lab)
  const [first, ...others] = nodes.map((node) => `${lab.net}.${10 + node}`)
  const run = (script: string) => execute('sh', ['-ec', script], { cwd: repository, env })
  const ssh = `ssh -o ControlMaster=auto -o ControlPath=${home}/socket -o ControlPersist=600 root@${first}`
  const key = '/root/.ssh/bench'
  await run(`${ssh} 'umask 077; mkdir -p /root/.ssh; cat >${key}' <${join(lab.folder, 'id_ed25519')}`)
  const sshFromNode = `ssh -i ${key} -o StrictHostKeyChecking=no -o LogLevel=ERROR`
  const service = `bench-${transfer}`
  const transferMs: number[] = []
  const buildAndTransfer = async (): Promise<string> => {
    const image = `registry.lab:5000/${service}:${randomUUID()}`
    const build = await run(`git archive HEAD | ${ssh} docker build -q -t ${image} -`)
    const copies = others.map((node) => `docker save ${image} | ${sshFromNode} root@${node} docker load &`)
    const start = performance.now()
    await run(`${ssh} '${transfer === 'push' ? `docker push -q ${image}` : `${copies.join(' ')} wait`}'`)
    transferMs.push(performance.now() - start)
    // With an image ID, the nodes do not try to pull.
    return transfer === 'push' ? image : build.stdout.trim()
  }
  const port = transfer === 'push' ? 8082 : 8083
  const options = `--replicas ${nodes.length} --publish ${toPublishSpec(port)} ${updateFlags.join(' ')}`
  const firstImage = await buildAndTransfer()
  await run(`${ssh} docker service create -q --no-resolve-image --name ${service} ${options} ${firstImage}`)
  return {
    name: `docker build, ${transfer === 'push' ? 'push' : 'save and load'}, service update`,
    port,
    transferMs,
    deploy: async () => {
      const image = await buildAndTransfer()
      await run(`${ssh} docker service update -q --no-resolve-image --image ${image} ${service}`)
    },
    close: () => run(`${ssh} -O exit`).finally(close),
  }
}

const formatSeconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`

function formatReport(
  methods: readonly Method[],
  stats: readonly Stats[],
  rounds: number,
  engineVersion: string,
): string {
  const rows = methods.map(({ name, transferMs }, index) => [
    name,
    formatSeconds(stats[index]!.median),
    transferMs === undefined ? '' : formatSeconds(computeStats(transferMs.slice(-rounds)).median),
    `${(stats[index]!.median / stats[0]!.median).toFixed(1)} ×`,
  ])
  return [
    `# From a pushed commit to the new version on ${nodes.length} nodes`,
    '',
    `\`npm run bench -- apps\`: medians of ${rounds} rounds, until every node serves the new version. One file changes; the base image is`,
    `${baseMegabytes} MB. Polling for new commits (once a minute) is not timed. Docker Engine ${engineVersion}, all nodes on one machine with`,
    `${cpus().length} CPUs (${cpus()[0]?.model ?? 'unknown'}), load ${loadavg()[0]?.toFixed(1) ?? '?'}.`,
    '',
    formatTable(['', 'time to deploy', 'of which push, or save and load', 'ratio'], rows),
    '',
    '`docker save` and `docker load` process the whole image for each node, so their time depends on the CPU, its load and the image store.',
    'A push and Swarmdeck transfer only the changed layer.',
    '',
  ].join('\n')
}
