// Pipelines, which know only the swarm's history. projectDeploys.lab.ts tests the copies of folders.
import { beforeAll, expect, test, vi } from 'vitest'
import { engineAt } from '#testing/engine/fakeEngine.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { startSharedSwarm } from '#testing/stacks/sharedSwarm.ts'
import { testPipeline } from '#testing/stacks/testPipeline.ts'
import { readLiveSwarm } from '../model/readLiveSwarm.ts'

vi.setConfig({ testTimeout: 240_000 })
beforeAll(startFastClock)

const STACK_FILE = `services:
  web: { image: "nginx:\${TAG:-1}", configs: [site], secrets: [key] }
configs: { site: { file: site.conf } }
secrets: { key: { file: key.txt } }
`

async function start(line = 'deploy -c stack.yml --resolve-image never shop') {
  const { socketPath, connect } = await startSharedSwarm()
  const { write, run } = testPipeline(`unix://${socketPath}`)
  const engine = engineAt(socketPath)
  write('stack.yml', STACK_FILE)
  /** Changes both files in each deploy. */
  async function deploy(versions: readonly number[], code = 0) {
    for (const version of versions) {
      write('site.conf', `site ${version}`)
      write('key.txt', `key ${version}`)
      await run(code, line, { env: code === 0 ? {} : { TAG: 'broken' } })
    }
  }
  const list = async (kind: 'configs' | 'secrets') =>
    (await readLiveSwarm(engine, new AbortController().signal))[kind]
      .filter(({ name }) => /^shop_(key|site)/.test(name))
      .map(({ name }) => Number(/_v(\d+)$/.exec(name)?.[1] ?? 1))
      .toSorted((a, b) => a - b)
  return { connect, write, run, engine, deploy, list }
}

test('removes the versions that it named, unless a kept revision or any service needs them', async () => {
  const { connect, run, engine, deploy, list } = await start()
  await deploy([1, 2, 3])
  const ada = await connect('ada')
  const [third, second] = await ada.revisions()
  const { ID } = await engine.docker.getConfig('shop_site_v3').inspect()
  const File = { Name: '/site', UID: '0', GID: '0', Mode: 0o444 }
  const ContainerSpec = { Image: 'nginx:1', Configs: [{ ConfigID: ID, ConfigName: 'shop_site_v3', File }] }
  await engine.docker.createService({ Name: 'other', TaskTemplate: { ContainerSpec } })
  const other = engine.docker.getService('other')
  const { Version, Spec } = await other.inspect()
  await other.update({
    ...Spec,
    version: Version.Index,
    TaskTemplate: { ContainerSpec: { Image: 'nginx:1' } },
  })

  await deploy([4, 5, 6, 7, 8])
  expect([await list('configs'), await list('secrets')]).toEqual([
    [1, 3, 4, 5, 6, 7, 8],
    [1, 4, 5, 6, 7, 8],
  ])
  expect(await run(0, 'plan -c stack.yml --resolve-image never --exit-code shop')).not.toContain('label')
  for (const old of [second, third])
    await expect(ada.run({ kind: 'stack.restore', stack: 'shop', revision: old?.id ?? '' })).rejects.toThrow(
      /Secret shop_key_v\d no longer exists/,
    )
  await run(0, 'rollback shop 4')
})

test('keeps the previous release’s objects through failed deploys', async () => {
  const { run, deploy, list } = await start()
  await deploy([1, 2, 3])
  await deploy([4, 5, 6, 7, 8], 1)
  expect(await list('secrets')).toEqual([1, 2, 3, 4, 5, 6, 7, 8])
  await deploy([9])
  expect(await list('secrets')).toEqual([1, 3, 5, 6, 7, 8, 9])
  expect(await run(0, 'rollback shop')).toContain('Rollback to revision 3')
})

test('keeps the versions that the user named', async () => {
  const { write, deploy, list } = await start()
  for (const version of [1, 2, 3, 4, 5, 6, 7]) {
    write('stack.yml', STACK_FILE.replace('file: key.txt', `file: key.txt, name: shop_key_v${version}`))
    await deploy([version])
  }
  expect(await list('secrets')).toEqual([1, 2, 3, 4, 5, 6, 7])
})

test('removes nothing if a pipeline cannot see the history', async () => {
  const { connect, deploy, list } = await start()
  await (await connect('ada')).run({ kind: 'swarm.shareHistory', on: false })
  await deploy([1, 2, 3, 4])
  expect(await list('secrets')).toEqual([1, 2, 3, 4])
})

test('removes the first version too if it is a project’s mounted file', async () => {
  const { write, deploy, list } = await start('up -p shop')
  write('compose.yaml', 'services: { web: { image: "nginx:1", volumes: ["./site.conf:/etc/site.conf:ro"] } }')
  await deploy([1, 2, 3, 4, 5, 6, 7])
  expect(await list('configs')).toEqual([3, 4, 5, 6, 7])
})
