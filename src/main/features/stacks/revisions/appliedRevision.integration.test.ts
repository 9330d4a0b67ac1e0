import { beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { testApp } from '#testing/appFixture.ts'
import { sleep, startFastClock } from '#testing/fastClock.ts'
import { testStack } from '#testing/stacks/testStack.ts'
import * as objects from '../deploy/applyObjects.ts'
import * as services from '../deploy/applyService.ts'

beforeAll(startFastClock)
vi.setConfig({ testTimeout: 60_000 })

const service = 'notes_web'
const refusal = new AppError('input.invalid', 'Refused.')

async function openStack() {
  const app = await testApp({ worksInBackground: true })
  onTestFinished(async () => void (await app.close()))
  const draft = { name: 'demo', readOnly: false, endpoint: { kind: 'demo', nodes: 1, services: 1 } } as const
  const connectionId = (await app.handlers.connections.add(draft, app.context)).id
  const stack = testStack(app, connectionId, 'notes')
  return {
    ...stack,
    deploy: async (image: string, replicas = 1) => {
      const text = `services:\n  web: { image: "${image}", secrets: [key], deploy: { replicas: ${replicas} } }\nsecrets: { key: { file: key } }\n`
      const files = [
        { path: 'compose.yml', text },
        { path: 'key', text: 'value' },
      ]
      return (await stack.deploy({ files, compose: ['compose.yml'] })).state
    },
    staysListed: async () => {
      await sleep(50_000)
      for await (const rows of app.handlers.problems.watch({ connectionId }, app.context))
        return rows.some(({ problems }) => problems.some(({ key }) => key === 'deploy notes'))
      return null
    },
  }
}

test('a later change that repairs a failed deploy ends the problem, and updates the file', async () => {
  const notes = await openStack()
  await notes.deploy('web:1', 0)
  expect(await notes.deploy('web:broken')).toBe('failed')
  await notes.run({ kind: 'service.image', service, image: 'web:2', stackFile: true })
  expect(await notes.savedText()).toContain('web:2')
  expect(await notes.staysListed()).toBe(false)
})

test('a deploy that never reached its service stays failed, and its file is not edited', async () => {
  const notes = await openStack()
  await notes.deploy('web:1')
  vi.spyOn(services, 'applyService').mockRejectedValueOnce(refusal)
  expect(await notes.deploy('web:2', 2)).toBe('failed')
  await notes.run({ kind: 'service.scale', service, replicas: 2, stackFile: false })
  const preview = await notes.preview({ kind: 'service.scale', service, replicas: 3, stackFile: true })
  expect(JSON.stringify(preview)).toContain('did not finish deploying')
  expect(await notes.staysListed()).toBe(true)
})

test('a deploy whose secret was refused stays failed', async () => {
  const notes = await openStack()
  await notes.deploy('web:1')
  vi.spyOn(objects, 'applyObject').mockRejectedValueOnce(refusal)
  expect(await notes.deploy('web:1')).toBe('failed')
  expect(await notes.staysListed()).toBe(true)
})
