// @module-tag linux
import { createHash } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import { pack } from 'tar-stream'
import { expect, it, vi } from 'vitest'
import { createSandboxHost } from '#testing/docker/sandboxHost.ts'
import { NODE_CHECKSUMS, NODE_DIR, NODE_PATH, uploadNode } from './nodeRuntime.ts'

const signal = new AbortController().signal
const program = 'true >ran'

/** @param pinned the content that has the expected checksum */
async function upload(content: string, pinned: string, { name = 'package/bin/node', status = 200 } = {}) {
  vi.spyOn(NODE_CHECKSUMS, 'arm64', 'get').mockReturnValue(createHash('sha256').update(pinned).digest('hex'))
  const archive = pack()
  archive.entry({ name }, content)
  archive.finalize()
  const response = new Response(gzipSync(await buffer(archive)), { status })
  const host = createSandboxHost({})
  host.write({ [NODE_PATH]: 'installed' })
  const server = { shell: await host.shell(signal), name: 'server', architecture: 'arm64' } as const
  return { host, result: uploadNode(server, { fetch: async () => response, env: {} }, () => {}, signal) }
}

it('installs a Node.js with the pinned checksum, which only root can change', async () => {
  const { host, result } = await upload(program, program)
  await result
  expect(host.read(NODE_PATH)).toBe(program)
  expect(host.run(`find ${NODE_PATH} -perm 755`).stdout).toBe(`${NODE_PATH}\n`)
})

it.each([
  ['has the wrong checksum', program, 'another program', {}],
  ['exited with status 3', 'exit 3', 'exit 3', {}],
  ['status 404', program, program, { status: 404 }],
  ['has no executable', program, program, { name: 'package/bin/other' }],
])('neither runs nor keeps a download that fails with “%s”', async (message, content, pinned, options) => {
  const { host, result } = await upload(content, pinned, options)
  await expect(result).rejects.toThrow(message)
  expect(host.exists('/root/ran')).toBe(false)
  expect(host.list(`${NODE_DIR}/bin`)).toEqual(['node'])
  expect(host.read(NODE_PATH)).toBe('installed')
})
