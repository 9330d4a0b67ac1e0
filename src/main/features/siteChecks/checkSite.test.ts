import { once } from 'node:events'
import { createServer } from 'node:https'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { createAuthority } from '#testing/apps/testCertificates.ts'
import { sampleService, sampleState } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import { checkSite, type CheckTools } from './checkSite.ts'
import { probeSite } from './probeSite.ts'

test.each([
  ['Certificate not trusted', [-1, 90]],
  ['Certificate expired', [-90, -1]],
] as const)('reports the names and fingerprint that the site serves: %s', async (text, days) => {
  const names = ['*.office.test', 'office.test']
  const { chain, key, fingerprint } = createAuthority().issue(names, { days })
  const server = createServer({ cert: chain, key }, (_, response) => response.end()).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const url = `https://wiki.office.test:${z.object({ port: z.number() }).parse(server.address()).port}`
  const site = { url, query: '', router: null, service: sampleService({}), proxy: undefined }
  const { signal } = new AbortController()
  const tools = stub<CheckTools>({ probe: () => probeSite(url, { at: '127.0.0.1' }, signal) })
  const { check } = await checkSite(site, sampleState({}), tools, signal)
  expect(check).toMatchObject({ text, certificate: { names, fingerprint } })
})
