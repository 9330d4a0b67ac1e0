// Runs the real scripts in a shell on this computer.
// @module-tag linux
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { fetchOnHost, readMeshHost } from './meshHost.ts'

const { signal } = new AbortController()
const run = async (script: string) => promisify(execFile)('sh', ['-c', `${script}\ntrue`])
const getHost = async () => fakeHost({ run })

it.each([
  ['swarmdeck', 'works'],
  ['another program', 'fails'],
])('finds a listening port, and checks that its page is the test page: %s', async (page, expected) => {
  const server = createServer((_, response) => response.end(page)).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const address = server.address()
  const port = typeof address === 'object' ? (address?.port ?? 0) : 0
  expect((await readMeshHost(getHost, signal)).listeningPorts).toContain(port)
  expect(await fetchOnHost(getHost, port, signal)).toBe(expected)
})
