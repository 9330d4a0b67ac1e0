// Tests the commands on a stack that others deploy too.
import { expect, test, vi } from 'vitest'
import { startSharedSwarm } from '#testing/stacks/sharedSwarm.ts'
import { testPipeline } from '#testing/stacks/testPipeline.ts'

vi.setConfig({ testTimeout: 60_000 })

const DEPLOY = 'deploy -c stack.yml shop'
const compose = (deploy = '{replicas: 0}') => `services: {web: {image: "nginx:1.\${TAG}", deploy: ${deploy}}}`
const tag = (TAG: string) => ({ env: { TAG, CI_COMMIT_SHA: TAG.repeat(40) } })

async function setUp() {
  const { socketPath } = await startSharedSwarm()
  const pipeline = testPipeline(`unix://${socketPath}`)
  pipeline.write('stack.yml', compose())
  await pipeline.run(0, DEPLOY, tag('1'))
  return pipeline
}

test('lists revisions, and rolls back by default, by number and by ID', async () => {
  const { run } = await setUp()
  expect(await run(1, 'history other')).toContain('other has no revisions')
  expect(await run(1, 'rollback shop')).toContain('no release before revision 1')
  await run(0, DEPLOY, tag('2'))
  expect(await run(0, 'history shop')).toMatch(/DESCRIPTION\n2 .* succeeded +2222222 +Pipeline\n1 /)
  expect(await run(1, 'rollback shop 9')).toContain('no revision 9')
  await run(1, 'rollback shop', { confirm: async () => false })
  expect(await run(0, 'rollback shop')).toContain('-> nginx:1.1')
  expect(await run(0, 'rollback shop 2')).toContain('-> nginx:1.2')
  const { revisions } = JSON.parse(await run(0, 'history --json shop', { err: () => {} }))
  expect(await run(0, `rollback shop ${revisions[3].id}`)).toContain('-> nginx:1.1')
})

test('goes back one release after detached deploys', async () => {
  const { run, write } = await setUp()
  write('stack.yml', compose('{replicas: 1}'))
  for (const each of ['2', '3', '3']) await run(0, `${DEPLOY} --detach`, tag(each))
  expect(await run(0, 'rollback --detach shop')).toContain('-> nginx:1.2')
})

test('adds no revision if a run changes nothing', async () => {
  const { run } = await setUp()
  await run(0, DEPLOY, tag('1'))
  expect(await run(0, 'history shop')).toMatch(/DESCRIPTION\n1 /)
})

test('asks again if another deploy changed the plan', async () => {
  const { run } = await setUp()
  const confirm = vi.fn<() => Promise<boolean>>().mockResolvedValue(true)
  confirm.mockImplementationOnce(() => run(0, DEPLOY, tag('2')).then(() => true))
  expect(await run(0, DEPLOY, { ...tag('3'), confirm })).toMatch(
    /Review the new plan.*1\.2\S* -> nginx:1\.3/s,
  )
  expect(confirm).toHaveBeenCalledTimes(2)
})

test('waits for another deploy until a timeout, Ctrl+C or its turn', async () => {
  const { run, write } = await setUp()
  write('slow.yml', compose('{replicas: 2, update_config: {delay: 10m}}'))
  await run(0, 'deploy -c slow.yml shop', tag('1'))
  const [holder, waiter] = [new AbortController(), new AbortController()]
  const holding = run(1, 'deploy -c slow.yml shop', {
    env: { TAG: '2', GITLAB_CI: 'true' },
    interrupt: holder.signal,
  })
  await vi.waitFor(async () => expect(await run(0, 'history shop')).toContain('deploying'), 20_000)
  const whileWaiting = (controller: AbortController) => ({
    ...tag('3'),
    onOutput: (text: string) => void (text.includes('Waiting for GitLab CI') && controller.abort()),
  })

  expect(await run(1, `${DEPLOY} --detach --timeout 3s`, tag('3'))).toMatch(
    /timed out.*Nothing was applied.*\n$/,
  )
  expect(await run(1, DEPLOY, { ...whileWaiting(waiter), interrupt: waiter.signal })).toMatch(
    /interrupted.*Nothing was applied.*\n$/,
  )
  await run(0, `${DEPLOY} --detach`, whileWaiting(holder))
  await holding
  expect(await run(0, 'plan -c stack.yml shop', tag('3'))).not.toContain('image:')
})
