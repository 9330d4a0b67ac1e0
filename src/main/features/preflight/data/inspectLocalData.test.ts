import { expect, test, vi } from 'vitest'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { sampleNode } from '#testing/shared/samples.ts'
import { sampleState } from '#testing/state/samples.ts'
import { createHostPathReader } from './inspectLocalData.ts'

vi.mock('#core/hosts/inspectHostPaths.ts', () => ({
  inspectHostPaths: async (_host: unknown, paths: string[]) =>
    new Map(paths.map((path) => [path, { kind: 'folder', fileSystem: 'ext4' }])),
}))

test.each([
  [true, '/srv/data', true],
  [true, '/root/.ssh', false],
  [false, '/root/.ssh', true],
])('viewer: %s, path: %s, is read: %s', async (isViewer, path, isRead) => {
  const read = createHostPathReader(
    [{ Type: 'bind', Source: '/srv/data', Target: '/data', ReadOnly: false }],
    {
      nodeHost: async () => fakeHost({}),
      state: sampleState({ nodes: [sampleNode({ id: 'n1' })] }),
      signal: new AbortController().signal,
      isViewer,
    },
  )
  expect((await read('n1', path)) !== undefined).toBe(isRead)
  expect((await read('n1', path, true)) !== undefined).toBe(isRead)
})
