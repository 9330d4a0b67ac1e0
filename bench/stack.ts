// Compares how long Swarmdeck and `docker -H ssh:// stack deploy` take to deploy the same stack file over SSH.
// Both are timed until Docker has accepted every service, which is when the CLI returns.
import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import { action } from '#shared/actions/index.ts'
import { connectedApp } from './helpers/connectedApp.ts'
import { findLab, type BenchLab } from './helpers/findLab.ts'
import { computeStats, formatMs, formatTable, type Stats } from './helpers/stats.ts'
import { createLabDocker } from './helpers/labDocker.ts'

const execute = promisify(execFile)
const stack = 'benchst'
const SERVICE_COUNT = Number(process.env['BENCH_SERVICES'] ?? 20)

/** A typical stack with two networks. Its services have 0 replicas, so container startup is not measured. */
const compose = (version: string): string => `version: "3.8"
services:
${Array.from(
  { length: SERVICE_COUNT },
  (_, index) => `  part${index}:
    image: registry.lab:5000/${index % 2 === 0 ? 'web:1.0' : 'chatty:1.0'}
    environment: { VERSION: "${version}", PART: "${index}" }
    networks: [${index % 2 === 0 ? 'front' : 'back'}]
    deploy:
      replicas: 0
      labels: { part: "${index}" }
      update_config: { parallelism: 2, delay: 5s }
      resources: { limits: { memory: 64M } }
`,
).join('')}networks:
  front: { driver: overlay }
  back: { driver: overlay }
`

interface Method {
  readonly name: string
  /** Resolves when Docker has accepted all services. */
  deploy(text: string): Promise<void>
  close(): Promise<unknown>
}

/** @param rounds how many times each method creates and then updates the stack (default 5) */
export async function bench({ rounds = 5 }: { rounds?: number }): Promise<void> {
  const lab = await findLab()
  const { folder } = lab
  const onNode1 = async (...args: string[]): Promise<void> => {
    const script = join(import.meta.dirname, '..', 'e2e', 'lab', 'lab.sh')
    await execute(script, ['exec', 'node1', ...args], { env: { ...process.env, LAB: folder } })
  }
  const clean = async (): Promise<void> => {
    await onNode1('docker', 'stack', 'rm', stack)
    await pause(1000)
  }
  const methods = [await createSwarmdeckMethod(lab), createCliMethod(lab)]
  const createTimes = methods.map((): number[] => [])
  const updateTimes = methods.map((): number[] => [])
  try {
    // The first round warms caches and compilers and is not counted.
    for (let round = 0; round <= rounds; round += 1) {
      for (const turn of methods.keys()) {
        const index = (turn + round) % methods.length
        await clean()
        for (const [samples, version] of [
          [createTimes, '1'],
          [updateTimes, '2'],
        ] as const) {
          const start = performance.now()
          await methods[index]!.deploy(compose(version))
          if (round > 0) samples[index]!.push(performance.now() - start)
          await pause(200)
        }
      }
    }
    const text = formatReport(methods, createTimes.map(computeStats), updateTimes.map(computeStats), rounds)
    console.log(text)
    const results = join(import.meta.dirname, 'results')
    mkdirSync(results, { recursive: true })
    if (SERVICE_COUNT === 20) writeFileSync(join(results, 'stack.md'), text)
  } finally {
    await clean().catch(() => {})
    for (const method of methods) await method.close()
    lab.down()
  }
}

async function createSwarmdeckMethod(lab: BenchLab): Promise<Method> {
  const { app, context, connectionId } = await connectedApp(lab)
  const { handlers } = app
  return {
    name: 'Swarmdeck, plan and deploy',
    async deploy(text) {
      const file = { path: 'docker-compose.yml', text, encoding: 'utf8' as const }
      const source = { files: [file], compose: [file.path], env: {}, profiles: [] }
      const plan = await handlers.stacks.plan(
        { connectionId, stack, source, prune: false, resolveImage: 'always' },
        context,
      )
      const deployAction = action.parse({ kind: 'stack.deploy', stack, plan: plan.id })
      const { id: operationId } = await handlers.actions.run({ connectionId, action: deployAction }, context)
      for (;;) {
        const { steps, state, detail } = await handlers.actions.get({ operationId }, context)
        if (state !== 'running' && state !== 'converged') throw new Error(`${state}: ${detail}`)
        if (steps.length > 0 && steps.every((step) => step.state === 'done' || step.detail !== '')) break
        await pause(2)
      }
    },
    close: () => app.close(),
  }
}

function createCliMethod(lab: BenchLab): Method {
  const { home, env, close } = createLabDocker(lab)
  const file = join(home, 'docker-compose.yml')
  return {
    name: 'docker -H ssh:// stack deploy',
    async deploy(text) {
      writeFileSync(file, text)
      await execute('docker', ['-H', `ssh://root@${lab.net}.11`, 'stack', 'deploy', '-c', file, stack], {
        env,
      })
    },
    close: () => Promise.resolve(close()),
  }
}

function formatReport(
  methods: readonly Method[],
  createTimes: readonly Stats[],
  updateTimes: readonly Stats[],
  rounds: number,
): string {
  const rows = methods.map(({ name }, index) => [
    name,
    formatMs(createTimes[index]!.median),
    `${(createTimes[index]!.median / createTimes[0]!.median).toFixed(1)} ×`,
    formatMs(updateTimes[index]!.median),
    `${(updateTimes[index]!.median / updateTimes[0]!.median).toFixed(1)} ×`,
  ])
  return [
    `# Planning and deploying a stack of ${SERVICE_COUNT} services over SSH`,
    '',
    `Medians of ${rounds} rounds, until every service is accepted; images are looked up in their registry each time.`,
    `${cpus().length} CPUs (${cpus()[0]?.model ?? 'unknown'}), load ${loadavg()[0]?.toFixed(1) ?? '?'}.`,
    '',
    formatTable(['', 'all new', 'ratio', 'all updated', 'ratio'], rows),
    '',
  ].join('\n')
}
