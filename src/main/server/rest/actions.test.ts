import { afterAll, beforeAll, expect, it } from 'vitest'
import { sampleConnection, sampleOperation } from '#testing/shared/samples.ts'
import type { WebHost } from '../webServer.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'

const preview = { title: 'Drain node3?', intro: '', consequences: [], commands: [], confirm: 'Drain node3' }
const previewDefaults = { destructive: false, typedName: null, note: null, asOf: '2026-01-01T00:00:00.000Z' }
const calls: string[] = []
const stubMethod = (method: string, result: unknown) => (input: unknown) => {
  calls.push(`${method} ${JSON.stringify(input)}`)
  return Promise.resolve(result)
}
let host: WebHost
beforeAll(async () => {
  host = await startTestHost({
    connections: { list: () => Promise.resolve([sampleConnection({ id: 'only' })]) },
    actions: {
      run: stubMethod('run', sampleOperation({ id: 'op1', state: 'converged' })),
      preview: stubMethod('preview', { ...preview, ...previewDefaults }),
    },
  })
})
afterAll(() => host.close())

it('runs any action, or only previews it with dryRun', async () => {
  const post = (body: unknown) => sendRequest(host, 'POST', '/api/actions', body)
  const drain = { kind: 'node.drain', node: 'node3' }
  expect(await post(drain)).toMatchObject({ status: 200, json: { data: { id: 'op1' } } })
  expect(await post({ ...drain, dryRun: true })).toMatchObject({ json: { data: { title: 'Drain node3?' } } })
  expect(calls.map((call) => call.split(' ')[0])).toEqual(['run', 'preview'])
  expect(await post({ kind: 'node.dance' })).toMatchObject({ status: 400, json: { field: 'kind' } })
  expect(await post({ ...drain, nodes: 'node3' })).toMatchObject({ status: 400, json: { field: 'nodes' } })
})
