// A person changes a stack that a pipeline has deployed.
import { beforeAll, expect, test } from 'vitest'
import { startFastClock } from '#testing/fastClock.ts'
import { startSharedSwarm } from '#testing/stacks/sharedSwarm.ts'
import { testPipeline } from '#testing/stacks/testPipeline.ts'

beforeAll(startFastClock)

const data = { from: 'text', text: 'rotated' } as const

/** The pipeline deploys shop_key, and then shop_key_v2. */
async function deployTwice(flags = '') {
  const { socketPath, connect } = await startSharedSwarm()
  const { write, run } = testPipeline(`unix://${socketPath}`)
  const web = '{image: nginx, secrets: [key], deploy: {update_config: {parallelism: 2}}}'
  write('stack.yml', `services: {web: ${web}}\nsecrets: {key: {file: key.txt}}`)
  const deploy = () => run(0, `deploy -c stack.yml shop${flags}`)
  for (const value of ['first', 'second']) {
    write('key.txt', value)
    await deploy()
  }
  return { ada: await connect('ada'), deploy }
}

test.each([
  ['an edit', { kind: 'service.scale', service: 'shop_web', replicas: 0, stackFile: true }, 'replicas: 0'],
  ['a rotation', { kind: 'secret.rotate', secret: 'shop_key_v2', data }, 'shop_key_v3'],
] as const)('%s is saved in the files of a detached deploy', async (_, action, text) => {
  const { ada } = await deployTwice(' --detach')
  await ada.run(action)
  expect(await ada.savedText()).toContain(text)
})

test.each(['stack', 'service'])(
  'unchanged files keep a secret that was rotated after a %s rollback',
  async (scope) => {
    const { ada, deploy } = await deployTwice()
    const [, first] = await ada.revisions()
    await ada.run(
      scope === 'stack'
        ? { kind: 'stack.restore', stack: 'shop', revision: first?.id ?? '' }
        : { kind: 'service.rollback', service: 'shop_web' },
    )
    await ada.run({ kind: 'secret.rotate', secret: 'shop_key', data })
    expect(await deploy()).toContain('keeps the rotated secret shop_key_v3')
  },
)
