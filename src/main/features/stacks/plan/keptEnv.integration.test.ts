// upKeepEnv.integration.test.ts covers which values are kept.
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import type { Role } from '#shared/access/access.ts'
import { contract } from '#shared/contract/index.ts'
import { stackSource, type StackSource } from '#shared/model/swarm/stack.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { testApp } from '#testing/appFixture.ts'
import { startFastClock } from '#testing/fastClock.ts'

vi.setConfig({ testTimeout: 60_000 })
beforeAll(startFastClock)

const choices = { keepEnv: { on: true } }
const toSource = (more = '', files: Record<string, string> = {}, env = {}): StackSource => {
  const compose = `services:\n  web: { image: nginx, restart: always, environment: [DB_PASSWORD, MODE] }\n${more}`
  return stackSource.parse({
    files: Object.entries({ 'compose.yaml': compose, ...files }).map(([path, text]) => ({ path, text })),
    compose: ['compose.yaml'],
    env,
  })
}

async function start() {
  const app = await testApp()
  onTestFinished(async () => void (await app.close()))
  const client = localClient(contract, app.handlers, app.context.caller)
  const endpoint = { kind: 'demo', nodes: 1, services: 1 } as const
  const { id: connectionId } = await client.connections.add({ name: 'demo', endpoint })
  const target = { connectionId, stack: 'shop' }
  const plan = async (files: StackSource, on: boolean) => {
    const { source } = await client.stacks.adapt({ ...target, source: files, choices: { keepEnv: { on } } })
    return client.stacks.plan({ ...target, source, unreviewed: true })
  }
  async function apply({ id }: { readonly id: string }) {
    const action = { kind: 'stack.deploy', stack: 'shop', plan: id } as const
    const started = await client.actions.run({ connectionId, action })
    for await (const { operations } of client.actions.watch()) {
      const operation = operations.find((each) => each.id === started.id)
      if (operation && operation.state !== 'running') return operation.error?.message ?? operation.state
    }
    return null
  }
  const adaptAs = (role: Role, source: StackSource) => {
    const access = {
      id: 'token',
      role,
      clusters: null,
      stacks: null,
      find: () => ({}),
      checkSource: () => {},
    }
    const call = { ...app.context, caller: { ...app.context.caller, access } }
    return app.handlers.stacks.adapt({ ...target, source, choices, isShellEnv: true }, call)
  }
  return { plan, apply, adaptAs }
}

test('a token cannot read a value by writing it into a file', async () => {
  const { plan, apply, adaptAs } = await start()
  const files = { '.env': '# was commented-value\nMODE=live\nUNUSED=unused-value' }
  await apply(await plan(toSource('', files, { DB_PASSWORD: 'given-value' }), false))
  const probe = toSource(
    'configs: { a: { content: $DB_PASSWORD $UNUSED }, b: { environment: DB_PASSWORD }, c: { environment: UNUSED } }',
  )
  const forViewer = JSON.stringify(await adaptAs('viewer', probe))
  expect(forViewer).toContain('MODE=live')
  expect(forViewer).not.toMatch(/(given|unused|commented)-value/)
  const forOperator = await adaptAs('operator', probe)
  expect(JSON.stringify(forOperator)).not.toContain('given-value')
  expect(forOperator.keptEnv?.missing).toEqual(['DB_PASSWORD'])
})

test.each([
  ['other values', false, 'may have changed the variables'],
  ['the kept values', true, 'converged'],
])('a deploy with %s goes first', async (_, keepsEnv, expected) => {
  const { plan, apply } = await start()
  const service = (name: string) => `  ${name}: { image: nginx, restart: always }`
  await apply(await plan(toSource('', { '.env': 'MODE=first' }), false))
  const waiting = await plan(toSource(service('new')), true)
  const other = await plan(toSource(service('other'), { '.env': 'MODE=second' }), keepsEnv)
  const [, result] = await Promise.all([apply(other), apply(waiting)])
  expect(result).toContain(expected)
})
