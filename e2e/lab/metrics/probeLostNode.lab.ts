import { expect, it, onTestFinished } from 'vitest'
import { eventually } from '#testing/lab/eventually.ts'
import { labApp } from '#testing/lab/labApp.ts'
import { hasLab, labScript } from '#testing/lab/labMachines.ts'

const TIMEOUT_MS = 150_000

it.skipIf(!hasLab)('the offered action brings back a worker whose Docker has stopped', async () => {
  const lab = await labApp([1, 2, 3], true)
  onTestFinished(async () => void (await lab.close()))
  const { connectionId, context, app } = lab
  const readReasons = async () => (await app.handlers.cluster.health({ connectionId }, context)).reasons
  expect(await readReasons()).toEqual([])
  await app.handlers.nodes.testLink({ connectionId }, context)

  labScript('exec', 'node2', 'service', 'docker', 'stop')
  await eventually(
    async () => expect(await readReasons()).toMatchObject([{ action: { label: 'Start Docker…' } }]),
    TIMEOUT_MS,
  )
  const started = await lab.runToEnd((await readReasons())[0]!.action!.action)
  expect(started.detail).toContain('has rejoined')
  await eventually(async () => expect(await readReasons()).toEqual([]))
})
