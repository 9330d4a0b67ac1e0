import { copyFileSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { dockerOn, labApp } from '#testing/lab/labApp.ts'
import { addressOfNode, hasLab, hostKeyOfNode, lab } from '#testing/lab/labMachines.ts'
import { testPipeline } from '#testing/stacks/testPipeline.ts'
import { testStack } from '#testing/stacks/testStack.ts'

const compose = `services:
  web: {image: "registry.lab:5000/web:1.0", stop_grace_period: 1s, secrets: [api, key], environment: [RUN]}
secrets:
  api: {external: true}
  key: {file: key.txt}
`
const readUsed = () =>
  dockerOn(
    1,
    'service',
    'inspect',
    '-f',
    '{{range .Spec.TaskTemplate.ContainerSpec.Secrets}}{{.SecretName}} {{end}}',
    'shop_web',
  ).trim()

it.skipIf(!hasLab)(
  'keeps rotated secrets until a pipeline’s files change them',
  { timeout: 300_000 },
  async () => {
    const { app, connectionId } = await labApp([1])
    onTestFinished(async () => void (await app.close()))
    const laptop = testStack(app, connectionId, 'shop')
    const { folder, write, run } = testPipeline(`ssh://root@${addressOfNode(1)}`)
    mkdirSync(join(folder, '.ssh'))
    copyFileSync(join(lab, 'id_ed25519'), join(folder, '.ssh/id_ed25519'))
    write('.ssh/known_hosts', `${addressOfNode(1)} ${hostKeyOfNode(1)}\n`)
    write('stack.yml', compose)
    write('key.txt', 'first')
    const deploy = (RUN: string) => run(0, 'deploy -c stack.yml shop', { env: { RUN } })
    const data = { from: 'text', text: 'rotated' } as const
    await laptop.run({ kind: 'secret.create', name: 'api', data })
    await deploy('1')
    await laptop.run({ kind: 'secret.rotate', secret: 'shop_key', data })
    await laptop.run({ kind: 'secret.rotate', secret: 'api', data, stackFile: false, keep: 0 })

    expect(await deploy('2')).toContain('keeps the rotated secret')
    expect(readUsed()).toBe('api_v2 shop_key_v2')
    expect(await laptop.redeploy()).toEqual([])
    write('key.txt', 'new')
    await deploy('3')
    expect(readUsed()).toBe('api_v2 shop_key_v3')
    await run(0, 'rollback shop')
    expect(readUsed()).toBe('api_v2 shop_key_v2')
  },
)
