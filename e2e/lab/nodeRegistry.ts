// An npm registry on loopback. It serves the pinned Node.js package, which an install uploads to the server.
import { once } from 'node:events'
import { createReadStream, statSync } from 'node:fs'
import { createServer } from 'node:http'
import { pipeline, Readable } from 'node:stream'
import { createGzip } from 'node:zlib'
import { pack } from 'tar-stream'
import { ensureNode } from '../../src/cli/ensureNodeVersion.ts'
import { NODE_VERSION } from '#core/platform/nodeVersions.ts'

const packageName = `node-linux-${process.arch}`

export async function startNodeRegistry() {
  const executable = await ensureNode('The lab serves the pinned Node.js')
  if (executable === null) throw new Error('The pinned Node.js is unavailable.')
  const registry = {
    /** If set, this text is served as the executable. */
    replacement: null as string | null,
    url: '',
    close: () => server.close().closeAllConnections(),
  }
  const server = createServer(({ url }, response) => {
    if (url !== `/${packageName}/-/${packageName}-${NODE_VERSION}.tgz`) {
      response.writeHead(404).end()
      return
    }
    const { replacement } = registry
    const archive = pack()
    archive.entry({ name: 'package/LICENSE' }, 'MIT')
    const size = replacement?.length ?? statSync(executable).size
    const entry = archive.entry({ name: 'package/bin/node', size }, () => archive.finalize())
    pipeline(
      replacement === null ? createReadStream(executable) : Readable.from([replacement]),
      entry,
      () => {},
    )
    pipeline(archive, createGzip({ level: 0 }), response, () => {})
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const address = server.address()
  registry.url = `http://127.0.0.1:${typeof address === 'object' ? address?.port : ''}`
  return registry
}
