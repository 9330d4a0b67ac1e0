// One installation rotates a secret, and a pipeline or another installation's rule deploys afterward.
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import { startSharedSwarm } from '#testing/stacks/sharedSwarm.ts'
import { testPipeline } from '#testing/stacks/testPipeline.ts'

vi.setConfig({ testTimeout: 90_000 })

const KEPT = 'keeps the rotated secret shop_key_v2'
const FROM_FILE = '{file: key.txt}'
const external = (name = 'shop_key') => `{external: true, name: ${name}}`
const compose = (secret: string, services = ['web']) => `services:
${services.map((name) => `  ${name}: {image: nginx, secrets: [key], deploy: {replicas: 0}}`).join('\n')}
secrets:
  key: ${secret}
`

async function setUp(secret: string) {
  const swarm = await startSharedSwarm()
  const ada = await swarm.connect('ada')
  const pipeline = testPipeline(`unix://${swarm.socketPath}`)
  const data = { from: 'text', text: 'rotated' } as const
  const create = (name: string) => ada.run({ kind: 'secret.create', name, data })
  if (secret !== FROM_FILE) await create('shop_key')
  return {
    swarm,
    ada,
    pipeline,
    create,
    deploy: (text = compose(secret), value = 'first') => {
      pipeline.write('stack.yml', text)
      pipeline.write('key.txt', value)
      return pipeline.run(0, 'deploy -c stack.yml shop')
    },
    rotate: async (options = {}) =>
      expect(await ada.run({ kind: 'secret.rotate', secret: 'shop_key', data, ...options })).toMatchObject({
        state: 'converged',
      }),
    readUsed: async () => {
      const secrets = await ada.app.handlers.secrets.list({ connectionId: ada.connectionId }, ada.app.context)
      return secrets.flatMap(({ name, users }) => (users.length > 0 ? name : [])).join()
    },
  }
}

describe('a pipeline', () => {
  test.each([
    [FROM_FILE, { stackFile: true }],
    [FROM_FILE, { stackFile: false }],
    [external(), { stackFile: false }],
    [external(), { stackFile: true, keep: 0 }],
  ])('keeps %s after a rotation with %j', async (secret, options) => {
    const { ada, pipeline, deploy, rotate, readUsed } = await setUp(secret)
    await deploy()
    await rotate(options)
    expect(await pipeline.run(0, 'plan --exit-code -c stack.yml shop')).toContain(KEPT)
    expect(await deploy(compose(secret, ['web', 'added']))).toContain(KEPT)
    expect(await readUsed()).toBe('shop_key_v2')
    expect(await ada.redeploy()).toEqual([])
  })

  test.each([true, false])('keeps it until the value changes (shared history: %s)', async (shared) => {
    const { ada, deploy, rotate, readUsed } = await setUp(FROM_FILE)
    await ada.run({ kind: 'swarm.shareHistory', on: shared })
    await deploy()
    await rotate()
    for (let run = 0; run < (shared ? 7 : 1); run++)
      expect(await deploy(`# ${run}\n${compose(FROM_FILE)}`)).toContain(KEPT)
    expect(await deploy(undefined, 'rotated')).toMatch(/No changes\.\n(?!Warning)/)
    await deploy(undefined, 'new')
    expect(await readUsed()).toBe('shop_key_v3')
    await deploy()
    expect(await readUsed()).toBe('shop_key')
  })

  test('tells a new value from the old one after two rotations', async () => {
    const { deploy, rotate, readUsed } = await setUp(FROM_FILE)
    await deploy()
    await rotate()
    await rotate({ secret: 'shop_key_v2' })
    expect(await deploy()).toContain('keeps the rotated secret shop_key_v3')
    await deploy(undefined, 'new')
    expect(await readUsed()).toBe('shop_key_v4')
  })

  test('fails if the old version was deleted, until the file names a version', async () => {
    const { pipeline, deploy, rotate, readUsed } = await setUp(FROM_FILE)
    await deploy()
    await rotate({ keep: 0 })
    expect(await pipeline.run(1, 'deploy -c stack.yml shop')).toContain('set only “name: shop_key_v3”')
    await deploy(compose('{file: key.txt, name: shop_key_v3}'), 'new')
    expect(await readUsed()).toBe('shop_key_v3')
  })

  test('reverts its own change of the name, but not a colleague’s', async () => {
    const { ada, deploy, rotate, readUsed } = await setUp(external())
    const updated = compose(external('shop_key_v2'))
    await deploy()
    await rotate()
    await ada.deploy({ compose: ['a.yml'], files: [{ path: 'a.yml', text: updated }] })
    expect(await deploy()).toContain(KEPT)
    await deploy(updated)
    await deploy()
    expect(await readUsed()).toBe('shop_key')
  })
})

test.each([
  [FROM_FILE, { stackFile: true }, { 'key.txt': 'new' }, 'shop_key_v3'],
  [FROM_FILE, { stackFile: false, keep: 0 }, { 'key.txt': 'new' }, 'shop_key'],
  [
    external(),
    { stackFile: false },
    { 'compose.yml': compose(external('other'), ['web', 'added']) },
    'other',
  ],
])(
  'a rule keeps %s after a rotation with %j, until a commit changes it',
  async (secret, options, change, name) => {
    const { swarm, create, rotate, readUsed } = await setUp(secret)
    const repository = new TestRepository()
    onTestFinished(() => repository.remove())
    repository.commit('Start', { 'compose.yml': compose(secret), 'key.txt': 'first' })
    const host = await swarm.connect('host')
    const from = { url: repository.url, ref: '', path: '' }
    await host.deploy(await host.app.handlers.stacks.readGit(from, host.app.context))
    const push = (files: Record<string, string>) => {
      repository.commit('Change', files)
      return host.run({ kind: 'stack.deployNewest', stack: 'shop' }, 'rule')
    }
    await rotate(options)
    const { state, log } = await push({ 'compose.yml': compose(secret, ['web', 'added']) })
    expect([state, await readUsed()]).toEqual(['converged', 'shop_key_v2'])
    expect(JSON.stringify(log).includes(KEPT)).toBe(!options.stackFile)
    await create('other')
    await push(change)
    expect(await readUsed()).toBe(name)
  },
)
