// A deploy that was requested before its build. The demo engine builds nothing, so projectDeploys.lab.ts runs real builds.
import { beforeAll, expect, test, vi } from 'vitest'
import { stackSource } from '#shared/model/swarm/stack.ts'
import { sleep, startFastClock } from '#testing/fastClock.ts'
import { startSharedSwarm } from '#testing/stacks/sharedSwarm.ts'

vi.setConfig({ testTimeout: 60_000 })
beforeAll(startFastClock)

const version = (tag: number) => ({
  files: [{ path: 'stack.yml', text: `services: { web: { image: "nginx:${tag}" } }` }],
  compose: ['stack.yml'],
})

async function start() {
  const { connect } = await startSharedSwarm()
  const [ada, bob] = [await connect('ada'), await connect('bob')]
  await ada.deploy(version(1), 'never')
  /** Returns a function that plans and deploys, as a script does after `stack.build`. */
  async function request({ app, connectionId, run, revisions }: typeof ada, tag: number) {
    const requested = { at: new Date().toISOString(), revision: (await revisions())[0]?.id }
    await sleep(15_000)
    return async (afterPlan?: () => Promise<unknown>) => {
      const source = stackSource.parse(version(tag))
      const { id } = await app.handlers.stacks.plan(
        { connectionId, stack: 'shop', source, prune: false, resolveImage: 'never', unreviewed: true },
        app.context,
      )
      await afterPlan?.()
      return run({ kind: 'stack.deploy', stack: 'shop', plan: id, requested })
    }
  }
  return { ada, bob, request }
}

test('does not undo a later deploy', async () => {
  const { ada, bob, request } = await start()
  const finish = await request(ada, 2)
  await bob.deploy(version(3), 'never')
  await expect(finish()).rejects.toThrow(
    /^bob@.* deployed revision 2 of shop after this deploy was requested/,
  )
  expect(await ada.savedText()).toContain('nginx:3')
})

test('does not undo a later deploy that changed nothing, but replaces an earlier one', async () => {
  const { ada, bob, request } = await start()
  const finish = await request(ada, 2)
  await bob.deploy(version(1), 'never')
  expect(await bob.revisions()).toHaveLength(1)
  await expect(finish()).rejects.toThrow('Revision 1 of shop was deployed again after this deploy')
  expect((await (await request(ada, 2))()).state).toBe('converged')
})

test('is not canceled by a rule that repeats its deploy', async () => {
  const { ada, bob, request } = await start()
  const finish = await request(ada, 2)
  const { handlers, context } = bob.app
  const target = { connectionId: bob.connectionId, stack: 'shop' }
  const source = stackSource.parse(version(1))
  const { id } = await handlers.stacks.plan(
    { ...target, source, prune: false, resolveImage: 'never' },
    context,
  )
  await handlers.actions.run(
    { connectionId: bob.connectionId, action: { kind: 'stack.deploy', stack: 'shop', plan: id } },
    { ...context, caller: { ...context.caller, ruleId: 'rule' } },
  )
  expect((await finish()).state).toBe('converged')
})

test('does not undo a later rollback that it had to wait for', async () => {
  const { ada, bob, request } = await start()
  await ada.deploy(version(2), 'never')
  const finish = await request(ada, 3)
  const action = {
    kind: 'stack.restore',
    stack: 'shop',
    revision: (await bob.revisions())[1]?.id ?? '',
  } as const
  const { steps, error } = await finish(() =>
    bob.app.handlers.actions.run({ connectionId: bob.connectionId, action }, bob.app.context),
  )
  expect([steps[0]?.title, error?.code]).toEqual([expect.stringContaining('Wait for bob'), 'engine.conflict'])
  expect(await ada.savedText()).toContain('nginx:1')
})

test('does not undo a removal that it had to wait for', async () => {
  const { ada, bob, request } = await start()
  const action = { kind: 'stack.remove' as const, stack: 'shop', volumes: [] }
  const finish = await request(ada, 2)
  const { error } = await finish(() =>
    bob.app.handlers.actions.run({ connectionId: bob.connectionId, action }, bob.app.context),
  )
  expect(error?.message).toContain('shop was removed after this deploy was requested')
  expect((await (await request(ada, 2))()).state).toBe('converged')
})

test('replaces an earlier request that finished its build first', async () => {
  const { ada, bob, request } = await start()
  const [first, second] = [await request(ada, 2), await request(bob, 3)]
  expect([(await first()).state, (await second()).state]).toEqual(['converged', 'converged'])
  expect(await ada.savedText()).toContain('nginx:3')
})

test('succeeds if the later request had the same files', async () => {
  const { ada, bob, request } = await start()
  const [first, second] = [await request(ada, 2), await request(bob, 2)]
  await second()
  expect(await first()).toMatchObject({ state: 'converged', detail: 'No changes' })
})
