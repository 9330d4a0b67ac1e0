// A stack that the Docker CLI deployed: the lines to commit, its export, and its adoption.
import { expect, test, vi } from 'vitest'
import { startSharedSwarm } from '#testing/stacks/sharedSwarm.ts'

vi.setConfig({ testTimeout: 60_000 })

const Labels = { 'com.docker.stack.namespace': 'shop' }
const stack = 'shop'

async function start(container: object = {}) {
  const { connect, docker } = await startSharedSwarm()
  const network = await docker.createNetwork({ Name: 'shop_default', Driver: 'overlay', Labels })
  const secret = await docker.createSecret({ Name: 'mail_key', Data: btoa('old') })
  const File = { Name: 'mail_key', UID: '0', GID: '0', Mode: 0o444 }
  await docker.createService({
    Name: 'shop_web',
    Labels: { ...Labels, 'com.docker.stack.image': 'nginx:1.27' },
    Mode: { Replicated: { Replicas: 1 } },
    TaskTemplate: {
      ContainerSpec: {
        Image: 'nginx:1.27',
        Labels,
        Env: ['DB_PASSWORD=hunter$2', 'SMTP_HOST=mail-old'],
        Secrets: [{ SecretID: secret.id, SecretName: 'mail_key', File }],
        ...container,
      },
      Networks: [{ Target: network.id, Aliases: ['web'] }],
    },
  })
  const ada = await connect('ada')
  const { handlers, context } = ada.app
  return { ...ada, handlers, context, docker }
}

const scale = { kind: 'service.scale', service: 'shop_web', replicas: 2 } as const
const rotate = { kind: 'secret.rotate', secret: 'mail_key', data: { from: 'text', text: 'new' } } as const

test('shows the lines to commit until the stack is adopted, which changes no service', async () => {
  const { preview, run, revisions, plan, saved, docker } = await start()
  expect((await preview(scale)).advice).toMatchObject([
    { yaml: 'services:\n  web:\n    deploy:\n      replicas: 2\n', mustConfirm: false },
  ])
  expect((await preview(rotate)).advice).toMatchObject([
    { yaml: 'secrets:\n  mail_key:\n    external: true\n    name: mail_key_v2\n', mustConfirm: true },
  ])
  const changes = [
    { field: 'env', name: 'DB_PASSWORD', to: 'swordfish' },
    { field: 'env', name: 'SMTP_HOST', to: null },
    { field: 'constraints', to: ['node.hostname==demo-node1'] as string[] },
  ] as const
  const { advice } = await preview({ kind: 'service.edit', service: 'shop_web', changes: [...changes] })
  expect(advice).toMatchObject([
    { text: expect.stringContaining('remove services.web.environment.SMTP_HOST'), mustConfirm: true },
  ])
  expect(JSON.stringify(advice)).not.toMatch(/swordfish|hunter/)

  const readVersion = async () => (await docker.listServices())[0]?.Version
  const version = await readVersion()
  expect(await run({ kind: 'stack.adopt', stack })).toMatchObject({ state: 'converged' })
  expect(await readVersion()).toEqual(version)
  expect(await revisions()).toMatchObject([{ number: 1, outcome: 'converged' }])
  const { items } = await plan((await saved()).source, 'never')
  expect(items.filter(({ verb }) => verb !== 'leave')).toEqual([])
  const adopted = await preview(scale)
  expect(adopted.advice).toBeUndefined()
  expect(adopted.stackFile?.after).toContain('${DB_PASSWORD:?}')
  await expect(preview({ kind: 'stack.adopt', stack })).rejects.toThrow('already has a history')
})

test('does not adopt a stack that its file would change', async () => {
  const Mounts = [{ Type: 'bind', Source: '/srv', Target: '/srv', BindOptions: { NonRecursive: true } }]
  const { run, revisions } = await start({ Mounts })
  await expect(run({ kind: 'stack.adopt', stack })).rejects.toThrow('would not reproduce shop_web')
  expect(await revisions()).toEqual([])
})

test('exports passwords as variables on request, and lists only harmless values for a search', async () => {
  const { handlers, context, connectionId } = await start({ Args: ['--password=letmein'] })
  const target = { connectionId, stack }
  expect((await handlers.stacks.export(target, context)).source.files[0]?.text).toContain('hunter$$2')
  const { source, notes } = await handlers.stacks.export({ ...target, withVariables: true }, context)
  expect(source.files[0]?.text).not.toContain('hunter')
  expect(source.env).toEqual({ DB_PASSWORD: 'hunter$2' })
  expect(notes[0]).toContain('may still contain a password')
  expect(await handlers.services.variables({ connectionId }, context)).toMatchObject([
    { service: 'shop_web', name: 'DB_PASSWORD', value: '' },
    { service: 'shop_web', name: 'SMTP_HOST', value: 'mail-old' },
  ])
})
