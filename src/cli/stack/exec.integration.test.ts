// `exec` on a simulated swarm. exec.lab.ts tests its streams.
import { expect, onTestFinished, test } from 'vitest'
import { startDemoEngine } from '../../demo/engine.ts'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { createProjectFolder } from '#testing/stacks/projectFolder.ts'
import { testApp } from '#testing/appFixture.ts'

test('exec chooses a task, and is checked and audited', { timeout: 60_000 }, async () => {
  const demo = await startDemoEngine({ nodes: 1, services: 0, randomEvents: false, speed: 100 })
  const host = await testApp()
  onTestFinished(() => host.close().then(() => demo.close()))
  const client = localClient(contract, host.handlers, host.context.caller)
  const endpoint = { kind: 'local', socket: demo.socketPath } as const
  const { id: connectionId } = await client.connections.add({ name: 'prod', endpoint })
  await client.connections.add({ name: 'view', endpoint, readOnly: true })
  const service = (replicas: number) => ({ image: 'nginx:1.27', deploy: { replicas } })
  const lost = {
    image: 'nginx:1.27',
    deploy: { replicas: 0, placement: { constraints: ['node.labels.gpu==1'] } },
  }
  const stack = JSON.stringify({ services: { web: service(2), off: service(0), lost } })
  const project = createProjectFolder('shop', { 'compose.yaml': stack })
  const run = (line: string, cluster = 'prod') =>
    project.run(line.replace(' ', ` --cluster ${cluster} --data ${host.home}/data `))
  const failure = (text: string) => ({ code: 1, out: '', err: expect.stringContaining(text) })
  expect(await run('deploy -c compose.yaml shop')).toMatchObject({ code: 0 })

  expect(await run('exec off id')).toEqual(failure('shop_off has no running task. It is stopped'))
  await client.actions.run({
    connectionId,
    action: { kind: 'service.scale', service: 'shop_lost', replicas: 1 },
  })
  await expect
    .poll(async () => (await run('exec lost id')).err, { timeout: 30_000 })
    .toMatch(/no running task\. .*gpu/)
  expect(await run('exec --index 3 web id')).toEqual(failure('replicas are: 1 and 2'))
  expect(await run('exec -w app web id')).toEqual(failure('absolute path'))
  expect(await run('exec web id', 'view')).toEqual(failure('read-only'))
  expect(await run('exec --index 2 -u app -e KEY=hunter2 web login hunter2')).toMatchObject({
    code: 0,
    err: '',
  })
  const audit = await client.actions.audit({})
  expect(audit.filter(({ what }) => what === 'terminal.open')).toMatchObject([
    { target: 'shop_web.2', text: expect.stringMatching(/^command .* as app$/), outcome: 'done' },
  ])
  expect(JSON.stringify(audit)).not.toContain('hunter2')
})
