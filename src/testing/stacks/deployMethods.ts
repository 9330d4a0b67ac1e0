// The seven ways to run a service, for the matrix in hazards.integration.test.ts. Each accepts what Swarmdeck proposes.
import { expect, onTestFinished } from 'vitest'
import { action as actionSchema } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import type { StackSourceInput } from '#shared/model/swarm/stack.ts'
import { serviceDraft } from '#shared/services/serviceSpec.ts'
import { formatOperation } from '../lab/labApp.ts'
import { sendRequest, startTestHost } from '../server/webHostFixture.ts'
import { clientOf } from '../storage/volumeMigrationFixture.ts'
import type { HazardSwarm } from './hazardSwarm.ts'

export interface Workload {
  readonly image: string
  /** `NAME:PATH`, or only the path for an anonymous volume. */
  readonly volumes?: readonly string[]
  readonly env?: Readonly<Record<string, string>>
}

export interface DeployMethod {
  /** Returns the service's name. */
  create(name: string, workload: Workload): Promise<string>
  /** Replaces the task without `--yes`. Rejects with the refusal. */
  update(name: string, workload: Workload): Promise<void>
}

export const METHODS = ['project', 'stack', 'app', 'template', 'form', 'rule', 'script'] as const
export type MethodName = (typeof METHODS)[number]

const VERSION_2 = { VERSION: '2' }
const splitVolume = (text: string) => {
  const [first = '', target] = text.split(':')
  return target === undefined ? { source: '', target: first } : { source: first, target }
}

function toFile({ image, volumes = [], env }: Workload, more = {}): string {
  const main = {
    image,
    volumes,
    environment: { ...env, ...more },
    restart: 'always',
    deploy: { update_config: { monitor: '100ms' } },
  }
  const named = volumes.map(splitVolume).flatMap(({ source }) => (source ? [[source, {}] as const] : []))
  return JSON.stringify({ services: { main }, volumes: Object.fromEntries(named) })
}

const toMounts = (name: string, { volumes = [] }: Workload) =>
  volumes.map(splitVolume).map(({ source, target }) => ({
    type: 'volume',
    source: source && `${name}_${source}`,
    target,
    readOnly: false,
  }))

const toDraft = (name: string, workload: Workload) =>
  serviceDraft.parse({
    name,
    image: workload.image,
    mode: { kind: 'replicated', replicas: 1 },
    env: Object.entries(workload.env ?? {}).map(([key, value]) => ({ name: key, value })),
    mounts: toMounts(name, workload),
  })

export function createDeployMethods(swarm: HazardSwarm): Record<MethodName, DeployMethod> {
  const { connectionId, context } = swarm
  const client = clientOf(swarm)

  async function run(action: object, ruleId?: string): Promise<void> {
    const started = await swarm.app.handlers.actions.run(
      { connectionId, action: actionSchema.parse(action) },
      { ...context, caller: { ...context.caller, ...(ruleId && { ruleId }) } },
    )
    const ended = await swarm.until(started, ({ state }) => state !== 'running')
    expect(ended.state, formatOperation(ended)).toBe('converged')
  }

  const asStack = (deploy: (stack: string, text: string) => Promise<void>): DeployMethod => ({
    create: (name, workload) => deploy(name, toFile(workload)).then(() => `${name}_main`),
    update: (name, workload) => deploy(name, toFile(workload, VERSION_2)),
  })
  const fromWindow = (prepare: (stack: string, source: StackSourceInput) => Promise<StackSourceInput>) =>
    asStack(async (stack, text) => {
      const source = await prepare(stack, { files: [{ path: 'main.yml', text }], compose: ['main.yml'] })
      const { id } = await client.stacks.plan({ connectionId, stack, source, prepareStorage: true })
      await run({ kind: 'stack.deploy', stack, plan: id })
    })

  async function deployApp(app: string, commit: string, { image, env }: Workload, more = {}) {
    const dockerfile = `FROM ${image}\nLABEL commit=${commit}`
    const files = [{ path: 'Dockerfile', text: dockerfile }]
    const { id } = await client.builds.hold({ origin: { kind: 'files', files } })
    const source = { url: 'https://git.example/notes', ref: '', path: '' }
    const build = { source, context: id, commit, type: 'dockerfile', dockerfile }
    await run({ kind: 'app.deploy', app, ...build, port: 8080, healthCheck: '', env, ...more })
  }

  const templates = new Map<string, Promise<StackSourceInput>>()
  return {
    project: fromWindow(
      async (stack, source) => (await client.stacks.adapt({ connectionId, stack, source })).source,
    ),
    stack: fromWindow(async (_, source) => source),
    // The user has added the service to the template's files.
    template: fromWindow(async (stack, added) => {
      const answers = { node: 'demo-node1', domain: '', port: 9000 + templates.size, values: {} }
      const pending =
        templates.get(stack) ?? client.templates.files({ connectionId, id: 'web-database', stack, answers })
      templates.set(stack, pending)
      const source = await pending
      return {
        ...source,
        files: [...source.files, ...added.files],
        compose: [...source.compose, ...added.compose],
      }
    }),
    script: asStack(async (name, compose) => {
      const host = await startTestHost(swarm.app.handlers)
      onTestFinished(() => host.close())
      const { status, json, text } = await sendRequest(host, 'POST', '/api/swarm/deploy-stack', {
        name,
        compose,
        wait: 600,
      })
      if (json?.['code'] === 'data.atRisk') throw new AppError('data.atRisk', text)
      expect(status, text).toBe(200)
    }),
    app: {
      async create(name, workload) {
        const mounts = toMounts(name, workload)
        const volumes = mounts.flatMap(({ source, target }) => (source ? { name: source, path: target } : []))
        await deployApp(name, 'a'.repeat(12), workload, { volumes })
        // The demo's images declare no volumes.
        if (volumes.length < mounts.length)
          await run({ kind: 'service.edit', service: name, changes: [{ field: 'mounts', to: mounts }] })
        return name
      },
      update: (name, workload) => deployApp(name, 'b'.repeat(12), workload),
    },
    form: {
      async create(name, workload) {
        const draft = toDraft(name, workload)
        const pin = (await client.stacks.planStorage({ connectionId, form: { draft } }))?.constraint
        await run({
          kind: 'service.create',
          draft: { ...draft, constraints: pin ? [pin] : [] },
          pinStorage: false,
        })
        return name
      },
      update: (service) =>
        run({ kind: 'service.edit', service, changes: [{ field: 'env', name: 'VERSION', to: '2' }] }),
    },
    rule: {
      create: (name, workload) =>
        run({ kind: 'service.create', draft: toDraft(name, workload) }, 'rule').then(() => name),
      update: (service) => run({ kind: 'service.restart', service }, 'rule'),
    },
  }
}
