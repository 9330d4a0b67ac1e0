// Sends the requests in docs/reference/api.md to the demo engine.
import { readFileSync } from 'node:fs'
import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { startDemoEngine } from '../../../demo/engine.ts'
import { testApp } from '#testing/appFixture.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'

beforeAll(startFastClock)

const manual = readFileSync(new URL('../../../../docs/reference/api.md', import.meta.url), 'utf8')
  .replaceAll(/10\.0\.0\.\d+/g, '127.0.0.1')
  .replaceAll('nginx:stable', 'registry.lab:5000/web:1.0')
const examples = [...manual.matchAll(/^\$ api '?([^\s']+)'?(?: -d '(.*)')?\n([^`$]*)/gm)]

/** IDs, times and wording may differ, and the log's length depends on timing. */
const toShape = (json: string): unknown =>
  JSON.parse(json, (key, value: unknown): unknown => {
    if (key === 'log' && Array.isArray(value)) return value.slice(0, 1)
    return typeof value === 'string' && !['kind', 'state', 'overall'].includes(key) ? '' : value
  })

it('responds with the fields that the manual shows', async () => {
  const engine = await startDemoEngine({ nodes: 1, services: 0, randomEvents: false, speed: 50 })
  const app = await testApp()
  const host = await startTestHost(app.handlers)
  onTestFinished(async () => {
    for (const each of [host, app, engine]) await each.close()
  })
  const endpoint = { kind: 'local', socket: engine.socketPath }
  await sendRequest(host, 'POST', '/api/connections', { name: 'prod', endpoint })
  await sendRequest(host, 'POST', '/api/swarm/leave?wait=60', { force: true })

  expect(examples).toHaveLength(5)
  for (const [, route, body, response = ''] of examples) {
    const { text } = await sendRequest(host, body ? 'POST' : 'GET', `/api/${route}`, body && JSON.parse(body))
    // The manual shows only the first operation in full.
    const converged = { success: true, data: expect.objectContaining({ state: 'converged' }) }
    expect(toShape(text), text).toEqual(response === '' ? converged : toShape(response))
  }
})
