import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { startFastClock } from '#testing/fastClock.ts'
import { connectTestApp } from '#testing/lab/labApp.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

beforeAll(startFastClock)

it('checks a project’s services in the plan, and again in the deploy', { timeout: 60_000 }, async () => {
  const demo = await connectTestApp(
    () => ({ kind: 'demo', nodes: 1, services: 1 }),
    () => [],
  )
  onTestFinished(async () => void (await demo.close()))
  async function plan(volumes: string, leftOut: string) {
    const text = `x-swarmdeck: { origin: files, translator: 1, leftOut: { web: [${leftOut}] } }
services: { web: { image: 'nginx:1.27', volumes: [${volumes}] } }
volumes: { media: {} }`
    const { id, dataRisks } = await clientOf(demo).stacks.plan({
      connectionId: demo.connectionId,
      stack: 'notes',
      prune: false,
      resolveImage: 'never',
      source: { files: [{ path: 'stack.yml', text }], compose: ['stack.yml'] },
    })
    return { dataRisks, action: { kind: 'stack.deploy', stack: 'notes', plan: id } as const }
  }
  await runToSuccess(demo, (await plan('media:/media', '')).action)

  const { dataRisks, action } = await plan('', '/media')

  expect(dataRisks).toMatchObject([{ service: 'notes_web' }])
  await expect(runToSuccess(demo, action)).rejects.toMatchObject({ code: 'data.atRisk' })
  await runToSuccess(demo, { ...action, acceptDataLoss: true })
})
