// A revision does not store a secret's file, even if the stack file also uses it for something else.
import { beforeAll, expect, test } from 'vitest'
import { startFastClock } from '#testing/fastClock.ts'
import { startSharedSwarm } from '#testing/stacks/sharedSwarm.ts'

beforeAll(startFastClock)

const toSource = (version: number, use: string, declaration = '') => ({
  compose: ['stack.yml'],
  files: [
    { path: 'key.txt', text: `KEY=hush${version}\n` },
    {
      path: 'stack.yml',
      text: `services:
  web: { image: "nginx:${version}", deploy: { replicas: 0 }, secrets: [key], ${use} }
secrets: { key: { file: ./key.txt, name: secret${version} } }
${declaration}`,
    },
  ],
})
const withConfig = (version: number) =>
  toSource(version, 'configs: [key]', `configs: { key: { file: ./key.txt, name: config${version} } }`)

async function deployTwice(createSource: typeof withConfig) {
  const { connect } = await startSharedSwarm()
  const ada = await connect('ada')
  for (const version of [1, 2])
    expect(await ada.deploy(createSource(version))).toMatchObject({ state: 'converged' })
  const [, first] = await ada.revisions()
  const rollback = { kind: 'stack.restore', stack: 'shop', revision: first?.id ?? '' } as const
  return { ada, connect, rollback }
}

test.each(['ada', 'a colleague'])('%s rolls back a file that is both a secret and a config', async (user) => {
  const { ada, connect, rollback } = await deployTwice(withConfig)
  const client = user === 'ada' ? ada : await connect(user)
  expect(await client.run(rollback)).toMatchObject({ state: 'converged' })
  const { app, connectionId } = client
  const ContainerSpec = { Secrets: [{ SecretName: 'secret1' }], Configs: [{ ConfigName: 'config1' }] }
  expect(
    await app.handlers.services.inspect({ connectionId, service: 'shop_web' }, app.context),
  ).toMatchObject({
    Spec: { TaskTemplate: { ContainerSpec } },
  })
  expect(await client.redeploy()).toEqual([])
  expect(JSON.stringify(await client.saved())).not.toMatch(new RegExp(`hush|${btoa('KEY=hush1')}`))
})

test('says what to do if the config is gone', async () => {
  const { ada, rollback } = await deployTwice(withConfig)
  await ada.run({ kind: 'config.remove', configs: ['config1'] })
  await expect(ada.run(rollback)).rejects.toMatchObject({
    message: expect.stringContaining('Config config1 no longer exists'),
    hint: expect.stringContaining('Add the config’s file'),
  })
  expect(await ada.deploy(withConfig(1))).toMatchObject({ state: 'converged' })
})

test('says what to do if the secret’s file is also an env file', async () => {
  const withEnvFile = (version: number) => toSource(version, 'env_file: key.txt')
  const { ada, rollback } = await deployTwice(withEnvFile)
  const error: unknown = await ada.run(rollback).catch((each: unknown) => each)
  expect(error).toMatchObject({ hint: expect.stringContaining('does not store the files of secrets') })
  expect(await ada.deploy(withEnvFile(1))).toMatchObject({ state: 'converged' })
})

test('removes the service that a later revision added, but keeps an older leftover', async () => {
  const ada = await (await startSharedSwarm()).connect('ada')
  for (const other of [['old'], [], ['mailer']]) {
    const services = ['app', ...other].map((name) => `  ${name}: { image: nginx, deploy: { replicas: 0 } }`)
    await ada.deploy({
      compose: ['a.yml'],
      files: [{ path: 'a.yml', text: `services:\n${services.join('\n')}` }],
    })
  }
  await ada.run({ kind: 'stack.restore', stack: 'shop', revision: (await ada.revisions())[1]?.id ?? '' })
  const { app, connectionId } = ada
  const { members } = await app.handlers.stacks.get({ connectionId, stack: 'shop' }, app.context)
  expect(members.map(({ name }) => name)).toEqual(['shop_app', 'shop_old'])
})
