import { posix } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { pack } from 'tar-stream'
import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { checkProposal } from '../../../testing/actions/preflightFixture.ts'
import { errorResponse, fakeEngine } from '../../../testing/engine/fakeEngine.ts'
import { startFastClock } from '../../../testing/fastClock.ts'
import { sampleNode, sampleState } from '../../../testing/state/samples.ts'
import { stub } from '../../../testing/stub.ts'
import type { ProjectService } from '../../core/actions/proposal.ts'
import type { Host } from '../../core/hosts/host.ts'

beforeAll(startFastClock)

const CREATED_MS = 1_000_000
const specOf = (Mounts: object[] = [], { Labels = {}, Configs = [] as object[], Replicas = 1 } = {}) => ({
  Name: 'web',
  Labels,
  Mode: { Replicated: { Replicas } },
  TaskTemplate: { ContainerSpec: { Image: 'web', Mounts, Configs } },
})
const volume = { Type: 'volume', Source: 'media', Target: '/app/media' }
const getsVolume = { after: specOf([volume]) }
const code = { leftOut: ['/app'] }
const unknown = { leftOut: ['/'] }

interface Scenario extends Partial<ProjectService> {
  readonly isUnreachable?: boolean
  readonly delayMs?: number
  /** The path of a volume that the image declares. */
  readonly anonymous?: string
}

/** @param files paths as in `docker diff`, with `A`, `C` or `D`. `empty` has no content, and `old` no new content. */
async function check(
  files: readonly string[],
  { isUnreachable, delayMs = 0, anonymous, ...changes }: Scenario,
) {
  const entries = files.map((line) => line.split(' '))
  const diff = entries.flatMap(([kind = '', path = '']) => [
    { Path: posix.dirname(path), Kind: 0 },
    { Path: path, Kind: 'CAD'.indexOf(kind) },
  ])
  const service = {
    id: 's1',
    name: 'web',
    before: specOf(),
    after: specOf(),
    restarts: true,
    leftOut: [],
    leftOutBefore: [],
    ...changes,
  }
  const task = {
    ID: 't1',
    ServiceID: 's1',
    NodeID: 'n1',
    CreatedAt: new Date(CREATED_MS).toISOString(),
    Status: { State: 'running', ContainerStatus: { ContainerID: 'c1' } },
    Spec: service.before.TaskTemplate,
  }
  const fake = await fakeEngine(async ({ path, query }) => {
    if (path === '/tasks') return { body: [task] }
    if (path === '/containers/c1/changes') {
      await new Promise((resolve) => setTimeout(resolve, delayMs))
      return { body: diff.length === 0 ? null : diff }
    }
    if (path === '/containers/json')
      return {
        body: [{ Id: 'c1', Mounts: anonymous ? [{ Name: 'a'.repeat(64), Destination: anonymous }] : [] }],
      }
    if (path !== '/containers/c1/archive') return { body: [] }
    const flag = entries.find(([, each]) => each === query.get('path'))?.[2]
    if (flag === 'gone') return errorResponse(404, 'Could not find the file')
    const tar = pack()
    const mtime = new Date(CREATED_MS + (flag === 'old' ? -5000 : 5000))
    tar.entry({ name: 'file', mtime }, Buffer.alloc(flag === 'empty' ? 0 : 1))
    tar.finalize()
    return { body: await buffer(tar) }
  })
  onTestFinished(() => fake.close())
  const { problems } = await checkProposal(
    { services: [service], projectServices: [service] },
    {
      engine: fake.engine,
      state: sampleState({ nodes: [sampleNode({ id: 'n1', hostname: 'node1' })] }),
      nodeHost: async () =>
        isUnreachable
          ? Promise.reject(new Error('no route'))
          : stub<Host>({ engine: async () => fake.engine }),
    },
  )
  const results = problems.map((each) => `${each.harm ? 'refuses' : 'warns'} ${each.code}`)
  return { problems, results, asksNode: fake.requests.some(({ path }) => path.startsWith('/containers/')) }
}

it.each<[string, string[], Scenario]>([
  ['an upload at a path that gets a volume', ['A /app/media/a.png'], getsVolume],
  ['an upload that kept an old time', ['A /app/media/a.png old'], getsVolume],
  ['a changed file at such a path', ['C /app/media/list.json'], getsVolume],
  ['an upload beside left-out code', ['A /app/media/a.png'], { ...getsVolume, ...code }],
  [
    'an upload among empty folders',
    [...Array(25).keys()].map((n) => `A /app/media/${n} ${n < 24 ? 'empty' : ''}`),
    getsVolume,
  ],
  ['the image’s anonymous volume at such a path', [], { ...getsVolume, anonymous: '/app/media' }],
  ['a new database in left-out code', ['A /app/a.txt', 'A /app/db.sqlite3'], code],
  ['a database of the image that has changed', ['C /app/seed.db'], code],
  ['a database that has only a log so far', ['C /app/seed.db old', 'A /app/seed.db-wal'], code],
  ['a database in a mount that the deployed files left out', ['A /app/a.db'], { leftOutBefore: ['/app'] }],
  ['a database anywhere, if the mount is unknown', ['A /srv/instance/app.db'], unknown],
  [
    'a database in a task that is scaled away',
    ['A /app/a.db'],
    { ...code, restarts: false, after: specOf([], { Replicas: 0 }) },
  ],
])('refuses to delete %s', async (_, files, scenario) => {
  expect((await check(files, scenario)).results).toEqual(['refuses plan.containerFiles'])
})

it.each<[string, string[], Scenario]>([
  ['another file in left-out code', ['A /app/report.pdf'], code],
  ['another file, if the mount is unknown', ['A /srv/avatars/a.png'], unknown],
  [
    'files that a read-only mount replaces',
    ['A /app/media/a.png'],
    { after: specOf([{ ...volume, ReadOnly: true }]) },
  ],
])('only warns about %s', async (_, files, scenario) => {
  expect((await check(files, scenario)).results).toEqual(['warns plan.containerFiles'])
})

it.each<[string, string[], Scenario]>([
  ['an unchanged container', [], { ...getsVolume, ...code }],
  [
    'caches',
    ['A /app/__pycache__/a.pyc', 'A /app/node_modules/.cache/a', 'A /app/.mypy_cache/cache.db'],
    code,
  ],
  [
    'logs and temporary files in code',
    ['A /app/debug.log', 'A /app/tmp/pids/a', 'A /app/celerybeat-schedule.db'],
    code,
  ],
  ['empty folders and mount points', ['A /app/media/2027 empty'], getsVolume],
  ['a file that is gone by now', ['A /app/media/part gone'], getsVolume],
  ['deleted or changed code', ['D /app/a.db', 'C /app/main.py'], code],
  ['a database that was only opened', ['C /app/a.db old', 'A /app/a.db-wal empty', 'A /app/a.db-shm'], code],
  ['files at other paths', ['A /application/a.db'], code],
  [
    'system files, if the mount is unknown',
    ['A /tmp/a.db', 'A /root/.pki/cert9.db', 'A /etc/nginx/a.conf'],
    unknown,
  ],
  [
    'a file that is mounted',
    ['A /app/geo.db'],
    { ...code, before: specOf([], { Configs: [{ File: { Name: '/app/geo.db' } }] }) },
  ],
  [
    'a disposable folder',
    ['A /app/index/a.db'],
    { ...code, after: specOf([], { Labels: { 'swarmdeck.data.disposable': '/app/index' } }) },
  ],
  [
    'the log of a disposable database',
    ['A /app/a.db-wal'],
    { ...code, after: specOf([], { Labels: { 'swarmdeck.data.disposable': '/app/a.db' } }) },
  ],
])('ignores %s', async (_, files, scenario) => {
  expect((await check(files, scenario)).results).toEqual([])
})

it.each<[string, Scenario]>([
  ['keeps its tasks', { ...code, restarts: false }],
  ['keeps its mounts', { before: specOf([volume]), after: specOf([volume]) }],
  [
    'has the left-out path on a volume',
    { before: specOf([volume]), ...getsVolume, leftOut: ['/app/media/a'] },
  ],
])('asks no node about a service that %s', async (_, scenario) => {
  expect(await check(['A /app/media/a/a.db'], scenario)).toMatchObject({ results: [], asksNode: false })
})

it.each<[string, Scenario]>([
  ['warns', { ...code, isUnreachable: true }],
  ['warns', { ...code, delayMs: 90_000 }],
  ['warns', { after: specOf([{ ...volume, ReadOnly: true }]), isUnreachable: true }],
  ['refuses', { ...code, isUnreachable: true, hadFilesAtRisk: true }],
  ['refuses', { ...getsVolume, isUnreachable: true }],
  ['refuses', { ...getsVolume, delayMs: 90_000 }],
])('%s if it cannot check: %o', { timeout: 20_000 }, async (result, scenario) => {
  expect((await check([], scenario)).results).toEqual([`${result} plan.containerUnchecked`])
})

it('waits for the changes of a large image', async () => {
  expect((await check([], { ...getsVolume, delayMs: 20_000 })).results).toEqual([])
  expect((await check(['A /app/a.db'], { ...code, delayMs: 20_000 })).results).toEqual([
    'refuses plan.containerFiles',
  ])
})

it('prints no command that would create a share’s volume without its options', async () => {
  const VolumeOptions = { DriverConfig: { Name: 'local', Options: { type: 'nfs', device: ':/media' } } }
  const { problems } = await check(['A /app/media/a.png'], { after: specOf([{ ...volume, VolumeOptions }]) })
  expect(problems[0]?.hint).toContain('docker cp c1:/app/media - >c1-app-media.tar')
  expect(problems[0]?.hint).not.toContain('docker volume create')
})

it.each([
  ['refuses', ['/app/media']],
  ['refuses', ['/']],
  ['warns', ['/app/src']],
])('%s if a volume is unmounted, and the project’s files have a mount at %s', async (result, leftOut) => {
  expect((await check([], { before: specOf([volume]), leftOut })).results).toEqual([
    `${result} plan.dataUnmounted`,
  ])
})
