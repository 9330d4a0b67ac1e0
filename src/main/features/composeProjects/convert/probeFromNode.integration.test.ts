import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import * as http from 'node:http'
import * as https from 'node:https'
import { createServer, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { getPath, numberOf } from '#shared/util/json.ts'
import { createCertificate } from '#testing/alerts/smtpServer.ts'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { needs } from '#testing/platform/needs.ts'
import type { Shell } from '#core/hosts/host.ts'
import { openHost } from '#core/hosts/openHost.ts'
import { probeFromNode, RANK } from './probeFromNode.ts'

const { signal } = new AbortController()
const folder = mkdtempSync(`${tmpdir()}/swarmdeck-test-`)
afterAll(() => rmSync(folder, { recursive: true }))

/** @param programs the only programs on the node, with their real paths */
async function probe(programs: object, server: Server | null, url?: string) {
  const bin = mkdtempSync(`${folder}/bin`)
  for (const [name, path] of Object.entries(programs)) symlinkSync(path, `${bin}/${name}`)
  const host = openHost(localDeps(folder))({ kind: 'local', socket: `${folder}/unused` }, { hops: [] })
  const real = await host.clientShell!(signal)
  const shell: Shell = { ...real, bytes: (script, options) => real.bytes(`PATH=${bin}\n${script}`, options) }
  const listener = (server ?? createServer()).listen(0, '127.0.0.1')
  await once(listener, 'listening')
  const port = numberOf(getPath(listener.address(), 'port'))
  if (server === null) listener.close()
  // This waits until the probe has closed its connection.
  else onTestFinished(async () => void (await once(server.close(), 'close')))
  return (await probeFromNode(shell, { address: '127.0.0.1', port, ...(url && { url }) }, signal)).rank
}

for (const programs of [{ bash: '/bin/bash', cat: '/bin/cat' }, { nc: '/bin/busybox' }]) {
  const [path = ''] = Object.values(programs)
  describe(`with ${path}`, { tags: 'posix', ...needs(path, existsSync(path)) }, () => {
    it('tells a server from a forwarder with nothing behind it', async () => {
      const ranks = await Promise.all(
        [
          null,
          createServer((socket) => setTimeout(() => socket.destroy(), 500)),
          createServer((socket) => socket.resume()),
          createServer((socket) => socket.resume().write('220 mail\r\n')),
        ].map((server) => probe(programs, server)),
      )
      expect(ranks).toEqual([RANK.none, RANK.none, RANK.open, RANK.ok])
      expect(
        await probe(
          programs,
          createServer((socket) => socket.destroy()),
          'http://shop.test',
        ),
      ).toBe(RANK.none)
    })

    it.each([
      [200, '', RANK.ok],
      [302, '', RANK.ok],
      [400, '', RANK.rejected],
      [404, '', RANK.notFound],
      [404, '404 page not found\n', RANK.noRoute],
      [500, '', RANK.serverError],
    ])('ranks the response %i %j', async (code, body, rank) => {
      const server = http.createServer(({ headers, url }, response) =>
        response
          .writeHead(`${headers.host}${url}` === 'shop.test/cart' ? code : 503, { location: '/login' })
          .end(body),
      )
      expect(await probe(programs, server, 'http://shop.test/cart')).toBe(rank)
    })

    it('accepts any certificate', async () => {
      const server = https.createServer(createCertificate(folder), (_, response) => response.end())
      expect(await probe(programs, server, 'https://shop.test')).toBe(RANK.ok)
      expect(await probe(programs, http.createServer(), 'https://shop.test')).toBe(RANK.none)
    })
  })
}

it('does not report a port as closed if it could not check', { tags: 'posix' }, async () => {
  await expect(probe({}, null)).rejects.toThrow('neither bash nor nc')
})
