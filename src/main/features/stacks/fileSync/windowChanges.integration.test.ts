// A change from the window reaches the stack's file, or its result says that it did not.
import { beforeAll, expect, test } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { MIB } from '#shared/util/unitSizes.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { expectSettled } from '#testing/settled/expectSettled.ts'
import { deployFromWindow, startDemoShop } from '#testing/settled/templateFixture.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

beforeAll(startFastClock)

const remedy: ActionInput = {
  kind: 'service.edit',
  service: 'shop_web',
  changes: [{ field: 'maxPerNode', to: 2 }],
}
const stale = [{ isFileStale: true }]

test('the window saves a remedy by default, but a script or rule does not', async () => {
  const deck = await startDemoShop('desktop')
  expect(JSON.stringify(await deck.preview(remedy))).not.toContain('will revert')
  expect((await runToSuccess(deck, remedy)).advice).toBeUndefined()
  await expectSettled(deck)
  const callers = [{ via: 'rest' }, { via: 'desktop', ruleId: 'rule' }]
  for (const [index, caller] of callers.entries()) {
    Object.assign(deck.context.caller, caller)
    const { advice } = await runToSuccess(deck, {
      kind: 'service.scale',
      service: 'shop_web',
      replicas: 3 + index,
    })
    expect(advice).toBeUndefined()
  }
  expect(
    await clientOf(deck).stacks.revisions({ connectionId: deck.connectionId, stack: 'shop' }),
  ).toHaveLength(2)
})

test('the result reports a change that the file cannot take, but not its undo', async () => {
  const deck = await startDemoShop('desktop')
  const deploy = { replicas: '${COUNT}', placement: { constraints: ['node.hostname==${NODE}'] } }
  const text = JSON.stringify({
    services: { web: { image: 'nginx:1.27', volumes: ['data:/data'], deploy } },
    volumes: { data: {} },
  })
  const env = { COUNT: '1', NODE: 'node2' }
  await deployFromWindow(deck, 'blog', {
    files: [{ path: 'stack.yml', text, encoding: 'utf8' }],
    compose: ['stack.yml'],
    env,
    profiles: [],
  })
  const service = 'blog_web'
  const adviceOf = async (action: ActionInput) => (await runToSuccess(deck, action)).advice

  const { advice, undo } = await runToSuccess(deck, { kind: 'service.scale', service, replicas: 2 })
  expect(advice).toEqual([{ isFileStale: true, text: expect.stringMatching(/file of blog.*variable COUNT/) }])
  expect(await adviceOf(undo!)).toBeUndefined()
  await expectSettled(deck)
  expect(await adviceOf({ kind: 'service.move', service, node: 'node3' })).toMatchObject(stale)
  const { id: node } = await clientOf(deck).nodes.get({ connectionId: deck.connectionId, node: 'node3' })
  expect(
    await adviceOf({ kind: 'service.unpin', pins: [{ service, node }], acceptDataLoss: true }),
  ).toMatchObject(stale)
  expect(await adviceOf({ kind: 'service.remove', service })).toMatchObject(stale)
})

test('the history names each change, but not the value of a variable', async () => {
  const deck = await startDemoShop('desktop')
  for (const change of [
    { field: 'limits.memoryBytes', to: 256 * MIB },
    { field: 'limits.memoryBytes', to: 512 * MIB },
    { field: 'env', name: 'GREETING', to: 'hello' },
    { field: 'env', name: 'GREETING', to: 'goodbye' },
  ] as const)
    await runToSuccess(deck, { kind: 'service.edit', service: 'shop_web', changes: [change] })
  const revisions = await clientOf(deck).stacks.revisions({ connectionId: deck.connectionId, stack: 'shop' })
  expect(revisions.map(({ summary }) => summary)).toEqual([
    'web: variable GREETING',
    'web: variable GREETING added',
    'web: memory 256 → 512 MiB',
    'web: memory not set → 256 MiB',
    expect.stringContaining('web created'),
  ])
})

test('a plan marks an existing problem as unrelated, unless its service changes', async () => {
  const deck = await startDemoShop('desktop')
  const toSource = (image: string): StackSource => {
    const text = JSON.stringify({
      services: { web: { image, volumes: ['data:/data'], deploy: { replicas: 2 } } },
      volumes: { data: {} },
    })
    return {
      files: [{ path: 'stack.yml', text, encoding: 'utf8' }],
      compose: ['stack.yml'],
      env: {},
      profiles: [],
    }
  }
  await deployFromWindow(deck, 'blog', toSource('nginx:1.27'))
  for (const [image, expected] of [
    ['nginx:1.27', true],
    ['nginx:1.28', undefined],
  ] as const) {
    const { findings } = await clientOf(deck).stacks.plan({
      connectionId: deck.connectionId,
      stack: 'blog',
      source: toSource(image),
    })
    expect(findings.filter(({ code }) => code === 'plan.dataStays').map((each) => each.isUnrelated)).toEqual([
      expected,
    ])
  }
})
