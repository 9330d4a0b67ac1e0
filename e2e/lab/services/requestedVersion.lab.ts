// A change succeeds only if the requested version runs.
import { describe, expect, it, onTestFinished } from 'vitest'
import { dockerOn, labApp } from '#testing/lab/labApp.ts'
import { addressOfNode, hasLab, lab, labScript } from '#testing/lab/labMachines.ts'
import { removeStack } from '#testing/lab/labStack.ts'
import { testPipeline } from '#testing/stacks/testPipeline.ts'
import { testStack } from '#testing/stacks/testStack.ts'
import { execFileSync } from 'node:child_process'
import { cpSync } from 'node:fs'
import { join } from 'node:path'

const BASE = 'registry.lab:5000/web'
const LOCAL = 'registry.lab:5000/never-pushed:latest'
const composeOf = (image: string) => `services:
  web:
    image: ${image}
    stop_grace_period: 1s
    deploy:
      placement: { constraints: [node.hostname==node1] }
`
const sourceOf = (text: string) => ({ files: [{ path: 'compose.yml', text }], compose: ['compose.yml'] })

async function openStack(name: string) {
  const cluster = await labApp()
  onTestFinished(async () => void (await Promise.all([cluster.close(), removeStack(name)])), 120_000)
  return { cluster, stack: testStack(cluster.app, cluster.connectionId, name) }
}

describe.skipIf(!hasLab)('the requested version', { timeout: 300_000 }, () => {
  it('starts each new build of a local image once', async () => {
    const { stack } = await openStack('local')
    const pipeline = testPipeline(`ssh://root@${addressOfNode(1)}`)
    pipeline.write('compose.yml', composeOf(LOCAL))
    cpSync(join(lab, 'id_ed25519'), join(pipeline.folder, '.ssh/id_ed25519'))
    const [, hostKey] = String(execFileSync('ssh-keygen', ['-lf', join(lab, 'node1/host_key.pub')])).split(
      ' ',
    )
    const converged = { state: 'converged' }
    const deploy = async () => expect(await stack.deploy(sourceOf(composeOf(LOCAL)))).toMatchObject(converged)
    const changeImage = async () =>
      expect(await stack.run({ kind: 'service.image', service: 'local_web', image: LOCAL })).toMatchObject(
        converged,
      )
    const runCommand = () => pipeline.run(0, `deploy -c compose.yml local --host-key ${hostKey}`)
    const readRunning = () =>
      dockerOn(1, 'ps', '--filter=name=local_web', '--format={{.Label "build"}} {{.ID}}')

    for (const [build, change] of [deploy, deploy, changeImage, runCommand].entries()) {
      labScript(
        'exec',
        'node1',
        'sh',
        '-c',
        `echo FROM ${BASE}:1.0 | docker build -q --label build=${build} -t ${LOCAL} -`,
      )
      await change()
      const running = readRunning()
      expect(running).toMatch(new RegExp(`^${build} \\w+$`))
      await change()
      expect(readRunning()).toBe(running)
    }
    expect(await pipeline.run(1, `rollback local --host-key ${hostKey}`)).toContain('was rebuilt since')
  })

  it('tolerates scaling, but not another image or a missing log driver', async () => {
    const { cluster, stack } = await openStack('rival')
    await stack.deploy(sourceOf(composeOf(`${BASE}:1.0`)))
    for (const [tag, flag, expected] of [
      ['2.0', '--replicas=2', 'converged'],
      ['1.0', `--image=${BASE}:2.0`, 'superseded'],
    ] as const) {
      const operation = await cluster.run({
        kind: 'service.image',
        service: 'rival_web',
        image: `${BASE}:${tag}`,
      })
      // This call blocks the event loop, so it finishes before the first poll.
      dockerOn(1, 'service', 'update', '--detach', flag, 'rival_web')
      expect(await cluster.until(operation, ({ state }) => state !== 'running')).toMatchObject({
        state: expected,
      })
    }
    const withLoki = `${composeOf(`${BASE}:2.0`)}    logging: { driver: loki }\n`
    await expect(stack.deploy(sourceOf(withLoki))).rejects.toThrow('lacks the log plugin loki')
  })
})
