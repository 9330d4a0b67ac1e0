// Changes to an app that has a canary, on the demo swarm. traefik.lab.ts sends real requests.
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { weightKey } from '#shared/apps/appStateLabels.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { sleep, startFastClock } from '#testing/fastClock.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'
import { labRepository } from '#testing/lab/labRepository.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'
import { rawService } from '#core/state/read/rawService.ts'
import { labelsOf } from '../appSpec.ts'

beforeAll(startFastClock)

let demo: LabApp
const app = 'notes'
const repository = labRepository(app, () => demo)
const run = (action: ActionInput) => runToSuccess(demo, action)
const readSpec = async (service: string) =>
  rawService.parse(await clientOf(demo).services.inspect({ connectionId: demo.connectionId, service })).Spec
const readWeights = async () =>
  (await Promise.all([app, `${app}-next`].map(readSpec))).map((spec) => labelsOf(spec)[weightKey(app)])
const setKey = (service: string, to: string): ActionInput => ({
  kind: 'service.edit',
  service,
  changes: [{ field: 'env', name: 'API_KEY', to }],
})

beforeAll(async () => {
  demo = await connectTestApp(
    () => ({ kind: 'demo', nodes: 3, services: 1 }),
    () => [],
  )
  await run({ kind: 'app.registry', node: 'demo-node1' })
  await run({ kind: 'app.proxy', node: 'demo-node1', email: 'ada@example.test' })
  repository.write('first')
  await repository.deploy({ domain: 'notes.localhost' })
}, 300_000)
afterAll(async () => {
  repository.remove()
  await demo.close()
})

describe('during a canary', { timeout: 300_000 }, () => {
  beforeAll(async () => {
    repository.write('second')
    await repository.deploy({ blueGreen: true })
  }, 300_000)

  test('a new commit starts without requests, after Traefik has moved them back', async () => {
    await run({ kind: 'app.share', app, percent: 100 })
    const approved = imageOf(await readSpec(`${app}-next`))
    repository.write('third')
    const deploy = await demo.run(await repository.deployAction({}))
    let withoutRequestsMs = 0
    while (imageOf(await readSpec(`${app}-next`)) === approved) {
      const startedAt = Date.now()
      await sleep(500)
      if ((await readWeights())[1] === '0') withoutRequestsMs += Date.now() - startedAt
    }
    expect(await readWeights()).toEqual(['1', '0'])
    expect(withoutRequestsMs).toBeGreaterThan(15_000)
    expect(await demo.until(deploy, ({ state }) => state !== 'running')).toMatchObject({ state: 'converged' })
  })

  test('a change that the promotion would undo is refused', async () => {
    const refused: ActionInput[] = [
      setKey(app, 'rotated'),
      { kind: 'service.image', service: app, image: 'nginx:1.27' },
      await repository.deployAction({ blueGreen: false }),
    ]
    const error = { code: 'engine.conflict', message: expect.stringContaining('would undo this change') }
    for (const action of refused) await expect(demo.run(action), action.kind).rejects.toMatchObject(error)
    await expect(demo.preview(setKey(app, 'rotated'))).rejects.toMatchObject(error)
  })

  test('other changes pass, and the promotion keeps them', async () => {
    await run({ kind: 'service.restart', service: app })
    await run({ kind: 'service.scale', service: app, replicas: 2 })
    await run({ kind: 'app.settings', app, blueGreen: false })
    await run(setKey(`${app}-next`, 'rotated'))
    await run(setKey(app, 'rotated'))
    await run({ kind: 'app.settle', app, keep: 'next' })
    expect(await readSpec(app)).toMatchObject({
      Mode: { Replicated: { Replicas: 2 } },
      TaskTemplate: { ContainerSpec: { Env: expect.arrayContaining(['API_KEY=rotated']) } },
    })
  })
})
