// A pipeline has no saved data, so its rollback depends on the values in the swarm's records.
import { beforeAll, expect, test } from 'vitest'
import { getPath } from '#shared/util/json.ts'
import { engineAt } from '#testing/engine/fakeEngine.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { startSharedSwarm } from '#testing/stacks/sharedSwarm.ts'
import { testPipeline } from '#testing/stacks/testPipeline.ts'

beforeAll(startFastClock)

test.each([
  ['build: {context: ., args: {COMMIT: "${COMMIT}"}}', { COMMIT: 'unshared' }],
  ['volumes: ["/etc/localtime:/etc/localtime:ro"]', {}],
  ['volumes: ["~/site:/site:ro", "./conf:/conf:ro"]', {}],
  ['volumes: ["${A:-/srv}:/a:ro", "${B}:/b:ro"]', { A: '~/site', B: '../conf/' }],
  [
    'environment: {A: "${A:-${B}}", C: "${C-default}", D: "${D:-default}"}',
    { A: 'first', B: 'unused', C: '' },
  ],
])('rolls back, redeploys and edits a service with %s', async (line, variables) => {
  const { socketPath, connect } = await startSharedSwarm()
  const { write, run } = testPipeline(`unix://${socketPath}`)
  const service = engineAt(socketPath).docker.getService('shop_web')
  const readContainer = async () => getPath(await service.inspect(), 'Spec', 'TaskTemplate', 'ContainerSpec')
  write('stack.yml', `services:\n  web:\n    image: nginx:1.26\n    ${line}\n`)
  await run(0, 'deploy -c stack.yml shop', { env: { HOME: '/home/first', ...variables } })
  const first = await readContainer()
  write('stack.yml', 'services: {web: {image: "nginx:1.27"}}')
  await run(0, 'deploy -c stack.yml shop')

  await run(0, 'rollback shop', { env: { HOME: '/home/other', A: '/other', D: 'other' } })

  expect(await readContainer()).toEqual(first)
  const ada = await connect('ada')
  expect(await ada.redeploy()).not.toContain('update shop_web')
  await ada.run({ kind: 'service.scale', service: 'shop_web', replicas: 0, stackFile: true })
  expect(await ada.savedText()).toContain('replicas: 0')
})

test.each([
  ['six failures', [1, 1, 1, 1, 1, 1]],
  ['four failures and a success', [1, 1, 1, 1, 0]],
])('finds the previous release after %s', { timeout: 120_000 }, async (_, codes) => {
  const { socketPath } = await startSharedSwarm()
  const { write, run } = testPipeline(`unix://${socketPath}`)
  write('stack.yml', 'services: {web: {image: "nginx:${TAG}", environment: [TRY]}}')
  const deploy = (code: number, env: Record<string, string>) =>
    run(code, 'deploy -c stack.yml --resolve-image never shop', { env })
  await deploy(0, { TAG: '1.26', TRY: 'first' })
  for (const [index, code] of codes.entries())
    await deploy(code, { TAG: code === 0 ? '1.27' : 'broken', TRY: String(index) })

  expect(await run(0, 'rollback shop')).toContain('Rollback to revision 1')
  const service: unknown = await engineAt(socketPath).docker.getService('shop_web').inspect()
  expect(getPath(service, 'Spec', 'TaskTemplate', 'ContainerSpec', 'Env')).toEqual(['TRY=first'])
})
