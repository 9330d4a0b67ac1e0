import { spawnSync } from 'node:child_process'
import { beforeEach, expect, test } from 'vitest'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { backupAt } from '#testing/backups/backupFixture.ts'
import { FakeDataSwarm } from '#testing/backups/fakeDataSwarm.ts'
import type { ExecOutput } from '#testing/backups/fakeNode.ts'
import { MemoryStorage, repositoryIn } from '#testing/backups/memoryStorage.ts'
import { sampleConnection } from '#testing/shared/samples.ts'
import { WorkTracker } from '#core/jobs/runningWork.ts'
import { createBrowseHandlers } from './browseHandlers.ts'

const context = { caller: { via: 'rest', user: 'tester' }, signal: new AbortController().signal } as const
const NAME = 'it’s $(a) file'

let swarm: FakeDataSwarm
let scripts: string[]
let audit: string[]
beforeEach(() => {
  swarm = new FakeDataSwarm()
  scripts = []
  audit = []
})

async function download({ dump = { stdout: 'text' }, ls = {}, readOnly = false }: Results): Promise<void> {
  const file = { message_type: 'node', name: NAME, path: `/volume/${NAME}`, type: 'file', size: 4, mtime: '' }
  swarm.node1.onExec = ({ script }) => {
    scripts.push(script.split('\n').at(-1) ?? '')
    return script.includes('restic ls') ? { stdout: `${JSON.stringify(file)}\n`, ...ls } : dump
  }
  const storedBackups = {
    ...toolsWith({}).storedBackups,
    find: async () => backupAt('2026-01-01T00:00:00.000Z', { sha256: 'id' }),
    openRepositoryOf: async () => repositoryIn(new MemoryStorage()),
  }
  const handlers = createBrowseHandlers({
    clusters: { connection: () => sampleConnection({ readOnly }) },
    audit: {
      add: (entry) => audit.push(JSON.stringify(entry)),
      settle: (_, outcome) => void audit.push(outcome),
    },
    work: new WorkTracker(),
    tools: () => swarm.context({ storedBackups }).tools,
  })
  const request = { connectionId: 'c1', destination: 's3', copy: '', path: `/../${NAME}` }
  for await (const _ of handlers.download(request, context));
}

interface Results {
  readonly dump?: ExecOutput
  readonly ls?: ExecOutput
  readonly readOnly?: boolean
}

test(
  'records a download without its file name, which the shell gets as text',
  { tags: 'linux' },
  async () => {
    await download({})
    expect(audit).toEqual([expect.not.stringContaining(NAME), 'done'])
    const { stdout } = spawnSync('bash', ['-c', ['restic() { echo "${*: -1}"; }', ...scripts].join('\n')])
    expect(String(stdout)).toBe(`/volume/${NAME}\n`.repeat(2))
  },
)

test.each<[Results, string]>([
  [{ dump: { stdout: 'tex' } }, 'link.lost'],
  [{ dump: { stdout: 'texts' } }, 'link.lost'],
  [{ dump: { stdout: 'text', code: 1 } }, 'operation.failed'],
  [{ ls: { code: 1 } }, 'operation.failed'],
])('fails a download after %j', async (results, code) => {
  await expect(download(results)).rejects.toMatchObject({ code })
})

test('starts no container in a read-only cluster', async () => {
  await expect(download({ readOnly: true })).rejects.toMatchObject({ code: 'connection.readOnly' })
  expect(swarm.node1.created).toEqual([])
})
