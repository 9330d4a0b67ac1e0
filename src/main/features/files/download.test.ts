import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { pack } from 'tar-stream'
import { expect, test } from 'vitest'
import { DockerApiError } from '../../../demo/dockerApiError.ts'
import { FakeNode } from '#testing/backups/fakeNode.ts'
import { download } from './download.ts'

test.each([
  ['a private folder is empty', { mode: 0o700, status: 404, cutBytes: 0 }, 'complete'],
  ['root cannot enter a folder', { mode: 0o700, status: 500, cutBytes: 0 }, 'incomplete'],
  ['root may be unable to list a folder', { mode: 0o711, status: 404, cutBytes: 0 }, 'incomplete'],
  ['it has no entries', { mode: 0o755, status: 404, cutBytes: 2560 }, 'incomplete'],
  ['root cannot open a file', { mode: 0o755, status: 404, cutBytes: 1536 }, 'incomplete'],
])(
  'checks Docker’s archive of a stopped task’s folder if %s',
  async (_, { mode, status, cutBytes }, result) => {
    const tar = pack()
    tar.entry({ name: 'data/own/', type: 'directory', mode })
    tar.entry({ name: 'data/file' }, 'text')
    tar.finalize()
    const archive = await buffer(tar)
    const node = new FakeNode()
    node.addContainer('web', {
      HostConfig: { Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] },
    })
    node.intercept = ({ line, query }) => {
      if (!line.endsWith('/archive')) return undefined
      if (line.startsWith('GET')) return Readable.from([archive.subarray(0, archive.length - cutBytes)])
      if (query['path'] !== '/data') throw new DockerApiError(status, '')
      return {
        headers: {
          'x-docker-container-path-stat': btoa(JSON.stringify({ name: 'data', size: 0, mode: 2 ** 31 })),
        },
      }
    }
    const container = { engine: node.engine, id: 'web', name: 'web', node: 'node1', isRunning: false }
    const items = Readable.from(download(container, '/data', new AbortController().signal)).toArray()
    expect(await items.then(() => 'is complete', String)).toContain(`is ${result}`)
  },
)
