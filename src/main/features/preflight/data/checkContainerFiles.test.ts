import { posix } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { pack } from 'tar-stream'
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { toPreviewMarkLabel } from '#shared/apps/appPreviews.ts'
import { checkProposal } from '#testing/actions/preflightFixture.ts'
import { errorResponse, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { sampleNode, sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import type { ProjectService, Proposal } from '#core/actions/proposal.ts'
import type { Host } from '#core/hosts/host.ts'
import type { PlannedProjectService } from '../check.ts'

beforeAll(startFastClock)

const CREATED_MS = 1_000_000
const specOf = (Mounts: object[] = [], { Labels = {}, Configs = [] as object[], Replicas = 1 } = {}) => ({
  Name: 'shop_web',
  Labels: { 'com.docker.stack.namespace': 'shop', ...Labels },
  Mode: { Replicated: { Replicas } },
  TaskTemplate: { ContainerSpec: { Image: 'web', Mounts, Configs } },
})
const volume = { Type: 'volume', Source: 'media', Target: '/app/media' }
/** The plan has no copy for it, as if the files came later. */
const getsVolume = { after: specOf([volume]), copies: [] }
const code = { leftOut: ['/app'] }
const unknown = { leftOut: ['/'] }

interface Scenario extends Partial<PlannedProjectService> {
  readonly hasTwoNodes?: boolean
  readonly isUnreachable?: boolean
  readonly delayMs?: number
  /** The path of a volume that the image declares. */
  readonly anonymous?: string
  /** The seconds after which the task's health check passed. */
  readonly healthyAfter?: number
  /** Why the task with the files stopped. */
  readonly stoppedBy?: 'crash' | 'update'
  /** An action other than a deploy, for a project that leaves out `/app`. */
  readonly action?: (service: ProjectService) => Proposal
}

const node = sampleNode({ id: 'n1', hostname: 'node1' })
const SECONDS: Record<string, number> = { old: -5, start: 20, late: 90 }

/**
 * @param files paths as in `docker diff`, with `A`, `C` or `D`. `empty` has no content, and `SECONDS` has the times
 * at which a path was written. By default, that was an hour after the start.
 */
async function check(files: readonly string[], scenario: Scenario) {
  const {
    hasTwoNodes,
    isUnreachable,
    delayMs = 0,
    anonymous,
    healthyAfter,
    stoppedBy,
    action,
    ...changes
  } = scenario
  const entries = files.map((line) => line.split(' '))
  const diff = [
    ...entries.map(([, path = '']) => ({ Path: posix.dirname(path), Kind: 0 })),
    ...entries.map(([kind = '', path = '']) => ({ Path: path, Kind: 'CAD'.indexOf(kind) })),
  ]
  const service = {
    id: 's1',
    name: 'shop_web',
    before: specOf(),
    after: specOf(),
    restarts: true,
    leftOut: [],
    leftOutBefore: [],
    ...changes,
  }
  const at = (seconds: number) => new Date(CREATED_MS + seconds * 1000).toISOString()
  const taskOf = (ContainerID: string, State: string, seconds: number, ForceUpdate = 0) => ({
    ID: ContainerID,
    ServiceID: 's1',
    NodeID: 'n1',
    CreatedAt: at(seconds),
    Status: { State, Timestamp: at(healthyAfter ?? 0), ContainerStatus: { ContainerID } },
    Spec: { ...service.before.TaskTemplate, ForceUpdate },
  })
  const tasks = stoppedBy
    ? [taskOf('c1', 'failed', 0), taskOf('c2', 'running', 7200, Number(stoppedBy === 'update'))]
    : [taskOf('c1', 'running', 0)]
  const fake = await fakeEngine(async ({ method, path, query }) => {
    if (path === '/tasks') return { body: tasks }
    if (path === '/services') return { body: [{ ID: 's1', Version: { Index: 1 }, Spec: service.before }] }
    if (path === '/containers/c1/changes') {
      await new Promise((resolve) => setTimeout(resolve, delayMs))
      return { body: diff.length === 0 ? null : diff }
    }
    if (path === '/containers/c1/json')
      return {
        body: { State: { StartedAt: at(0), Health: healthyAfter && {} }, Config: { WorkingDir: '/app' } },
      }
    if (path === '/containers/json')
      return {
        body: [{ Id: 'c1', Mounts: anonymous ? [{ Name: 'a'.repeat(64), Destination: anonymous }] : [] }],
      }
    if (path !== '/containers/c1/archive') return { body: [] }
    const flag = entries.find(([, each]) => each === query.get('path'))?.[2] ?? ''
    if (flag === 'gone') return errorResponse(404, 'Could not find the file')
    const stat = {
      name: 'file',
      size: Number(flag !== 'empty'),
      mode: 0o644,
      mtime: at(SECONDS[flag] ?? 3600),
    }
    if (method === 'HEAD') return { headers: { 'X-Docker-Container-Path-Stat': btoa(JSON.stringify(stat)) } }
    const tar = pack()
    tar.entry({ name: 'file' }, 'content')
    tar.finalize()
    return { body: await buffer(tar) }
  })
  onTestFinished(() => fake.close())
  const { problems } = await checkProposal(
    action?.(service) ?? { services: [service], projectServices: [service] },
    {
      engine: fake.engine,
      state: sampleState({
        nodes: [node, ...(hasTwoNodes ? [sampleNode({ id: 'n2' })] : [])],
        services: [sampleService({ id: 's1', name: 'shop_web', stack: 'shop' })],
        tasks: [sampleTask({ serviceId: 's1', nodeId: 'n1' })],
      }),
      leftOutMounts: async () => new Map([['shop_web', ['/app']]]),
      nodeHost: async () =>
        isUnreachable
          ? Promise.reject(new Error('no route'))
          : stub<Host>({ engine: async () => fake.engine }),
    },
  )
  const results = problems.map((each) => `${each.harm ? 'refuses' : 'warns'} ${each.code}`)
  return { problems, results, asksNode: fake.requests.some(({ path }) => path.startsWith('/containers/')) }
}

const collected = [...Array(300).keys()].map((n) => `A /app/static/admin/${n}.png start`)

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
  ['another file in left-out code', ['A /app/notes.txt'], code],
  ['a changed file in left-out code', ['C /app/todos.json'], code],
  ['an upload, if the mount is unknown', ['A /srv/avatars/a.png'], unknown],
  [
    'files that a read-only mount replaces',
    ['A /app/media/a.png'],
    { after: specOf([{ ...volume, ReadOnly: true }]) },
  ],
  ['a database from the start', ['A /app/a.db start'], { ...code, healthyAfter: 30 }],
  ['an early upload, without a health check', ['A /app/uploads/a start'], code],
  ['an early JPEG, without a health check', ['A /app/public/a.jpg start'], code],
  ['a file from just after the health check', ['A /app/a.txt start'], { ...code, healthyAfter: 5 }],
  ['an unpacked file', ['A /app/themes/a.css old'], code],
  ['one file among those from the start', [...collected, 'A /app/static/admin/new.css'], code],
  ['the files of a crashed task', ['A /app/a.txt'], { ...code, stoppedBy: 'crash' }],
])('refuses to delete %s', async (_, files, scenario) => {
  expect((await check(files, scenario)).results).toEqual(['refuses plan.containerFiles'])
})

const scaleTo = (Replicas: number) => (service: ProjectService) => ({
  services: [
    { ...service, restarts: false, before: specOf([], { Replicas: 2 }), after: specOf([], { Replicas }) },
  ],
})

it.each<[string, Scenario['action'] & {}, boolean]>([
  ['a restart', (service) => ({ services: [service] }), true],
  ['a removal', () => ({ removedIds: ['s1'] }), true],
  ['a drain', () => ({ node: { after: { ...node, availability: 'drain' } } }), true],
  ['scaling down', scaleTo(1), true],
  ['scaling up', scaleTo(3), false],
  ['pausing the node', () => ({ node: { after: { ...node, availability: 'pause' } } }), false],
])('checks whether %s deletes files', async (_, action, isRefused) => {
  const { results, asksNode } = await check(['A /app/a.txt'], { action })
  expect([results, asksNode]).toEqual([isRefused ? ['refuses plan.containerFiles'] : [], isRefused])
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
    ['A /app/debug.log', 'A /app/nohup.out', 'A /app/tmp/pids/a', 'A /app/celerybeat-schedule.db'],
    code,
  ],
  ['empty folders and mount points', ['A /app/media/2027 empty'], getsVolume],
  ['a file that is gone by now', ['A /app/media/part gone'], getsVolume],
  ['deleted code, or code with another owner', ['D /app/a.db', 'C /app/main.py old'], code],
  ['the files from the start', [...collected, 'C /app/static/admin start', 'A /app/env.js start'], code],
  ['the files from a slow start', ['A /app/media/default.png late'], { ...code, healthyAfter: 120 }],
  ['files that the start copied', ['A /app/public/a.css old', 'C /app/public start'], code],
  [
    'what frameworks write later',
    ['A /app/.next/server/a.html', 'A /app/storage/framework/views/a.php'],
    code,
  ],
  ['an unremarkable file, if the mount is unknown', ['A /opt/tool/state.json'], unknown],
  ['a task that an update replaced', ['A /app/a.txt'], { ...code, stoppedBy: 'update' }],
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

describe('outside a project', () => {
  const appLabels = { 'swarmdeck.app': '{}' }
  const toService = (Labels: object) => ({
    isOutsideProject: true,
    before: specOf([], { Labels }),
    after: specOf([], { Labels }),
  })
  const app = toService(appLabels)
  const plain = { isOutsideProject: true, ...getsVolume }
  const toDatabase = (Mounts: object[]) => ({
    ...specOf(),
    TaskTemplate: { ContainerSpec: { Image: 'mongo:8.0', Mounts } },
  })
  const database = {
    ...plain,
    before: toDatabase([]),
    after: toDatabase([{ ...volume, Target: '/data/db' }]),
  }
  const preview = toPreviewMarkLabel({ of: 'shop', branch: 'fix', pullRequest: null, isFork: false })

  it.each<[string, string[], Scenario, string[]]>([
    ['an app’s database', ['A /app/db.sqlite3'], app, ['refuses plan.containerFiles']],
    ['an app’s upload', ['A /srv/uploads/a'], app, ['refuses plan.containerFiles']],
    ['an app’s other files', ['A /app/state.json', 'A /app/storage/logs/a', 'A /tmp/a.db'], app, []],
    ['a preview’s database', ['A /app/db.sqlite3'], toService({ ...appLabels, ...preview }), []],
    ['an app on an unreachable node', [], { ...app, isUnreachable: true }, ['warns plan.containerUnchecked']],
    ['another service’s database', ['A /app/db.sqlite3'], toService({}), []],
    ['an upload below a new mount', ['A /app/media/a'], plain, ['refuses plan.containerFiles']],
    ['a log below a new mount', ['A /app/media/a.log'], plain, []],
    [
      'a new mount on an unreachable node',
      [],
      { ...plain, isUnreachable: true },
      ['warns plan.containerUnchecked'],
    ],
    [
      'a database’s first mount on an unreachable node',
      [],
      { ...database, isUnreachable: true },
      ['refuses plan.containerUnchecked'],
    ],
    [
      'a new mount on an anonymous volume below another mount',
      [],
      {
        ...plain,
        anonymous: '/app/media',
        before: specOf([{ ...volume, Source: 'app', Target: '/app' }]),
        after: specOf([{ ...volume, Source: 'app', Target: '/app' }, volume]),
      },
      ['refuses plan.containerFiles'],
    ],
  ])('checks %s', async (_, files, scenario, results) => {
    expect((await check(files, scenario)).results).toEqual(results)
  })
})

it('waits for the changes of a large image', async () => {
  expect((await check([], { ...getsVolume, delayMs: 20_000 })).results).toEqual([])
  expect((await check(['A /app/a.db'], { ...code, delayMs: 20_000 })).results).toEqual([
    'refuses plan.containerFiles',
  ])
})

it('plans a copy into a new volume instead of a refusal', async () => {
  const { problems } = await check(['A /app/media/a.png'], { after: specOf([volume]) })
  expect(problems).toMatchObject([{ severity: 'note', copy: { target: '/app/media', nodeId: 'n1' } }])
  expect(problems[0]?.harm).toBeUndefined()
})

it.each<[string, Scenario]>([
  [
    'a share',
    { after: specOf([{ ...volume, VolumeOptions: { DriverConfig: { Options: { type: 'nfs' } } } }]) },
  ],
  ['a volume without a storage node', { after: specOf([volume]), hasTwoNodes: true }],
  ['a volume that an edit adds', { after: specOf([volume]), action: (service) => ({ services: [service] }) }],
])('plans no copy into %s', async (_, scenario) => {
  expect((await check(['A /app/media/a.png'], scenario)).results).toEqual(['refuses plan.containerFiles'])
})

it.each([
  [
    ['A /app/public/uploads/1/a'],
    { id: 'services.web.dataFolders', way: 'keep', text: '/app/public/uploads' },
  ],
  [['A /app/out', 'A /app/out/1/a.db'], { text: '/app/out' }],
  [['A /app/public/a.jpg'], { text: '/app/public' }],
  [['A /app/prisma/dev.db'], '/app/prisma/dev.db is beside the code'],
  [['A /app/notes.txt'], '/app/notes.txt is beside the code'],
])('names the remedy for %o', async (files, remedy) => {
  const [problem] = (await check(files, code)).problems
  expect(problem).toMatchObject(
    typeof remedy === 'string' ? { hint: expect.stringContaining(remedy) } : { fixes: [remedy] },
  )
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
