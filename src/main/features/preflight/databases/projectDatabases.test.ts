// A deploy of a Compose project gives its database a pulled image or another password.
import { spawnSync } from 'node:child_process'
import { expect, it, onTestFinished, vi } from 'vitest'
import { checkProposal } from '#testing/actions/preflightFixture.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleNode, sampleState } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import * as containerExec from '#core/docker/containerExec.ts'
import type { Host } from '#core/hosts/host.ts'

const DATA = { postgres: '/var/lib/postgresql/data', mariadb: '/var/lib/mysql', redis: '/data' }
/** The servers accept only the password `right`. */
const CLIENTS = `pg_isready() { :; }; hostname() { :; }; mysqladmin() { :; }
psql() { [ "$PGPASSWORD" = right ] || echo 'password authentication failed'; }
mariadb() { [ "$MYSQL_PWD" = right ] || echo 'ERROR 1045'; }`

interface Database {
  readonly kind?: keyof typeof DATA
  readonly tag?: string
  readonly digest?: string
  readonly env?: Record<string, string>
  readonly volume?: string | null
}

const specOf = ({ kind = 'postgres', tag = '17', digest = 'a', env = {}, volume = 'data' }: Database) => ({
  Name: 'db',
  Mode: { Replicated: { Replicas: 1 } },
  TaskTemplate: {
    ContainerSpec: {
      Image: `${kind}:${tag}@sha256:${digest.repeat(64)}`,
      Env: Object.entries(env).map((each) => each.join('=')),
      Mounts: volume === null ? [] : [{ Type: 'volume', Source: volume, Target: DATA[kind] }],
    },
  },
})

async function check(from: Database, to: Database, { reusesImage = false, isReachable = true } = {}) {
  const [before, after] = [specOf(from), specOf({ ...from, ...to })]
  const Status = { State: 'running', ContainerStatus: { ContainerID: 'c1' } }
  const task = { ID: 't1', ServiceID: 's1', NodeID: 'n1', Spec: before.TaskTemplate, Status }
  const fake = await fakeEngine(({ path }) => ({ body: path === '/tasks' ? [task] : [] }))
  const exec = vi
    .spyOn(containerExec, 'execInContainer')
    .mockImplementation(async (_, __, command, options) => {
      const added = Object.fromEntries(options.env?.map((each) => each.split('=')) ?? [])
      const env = { PATH: process.env['PATH'], ...from.env, ...added }
      const { status: code, stdout } = spawnSync('sh', ['-c', `${CLIENTS}\n${command.at(-1)}`], { env })
      return { code, stdout, stderr: '' }
    })
  onTestFinished(() => (exec.mockRestore(), fake.close()))
  const service = { id: 's1', name: 'db', before, after, restarts: true, lookup: null, reusesImage }
  const { problems } = await checkProposal(
    { services: [service], projectServices: [{ ...service, leftOut: [], leftOutBefore: [] }] },
    {
      engine: fake.engine,
      state: sampleState({ nodes: [sampleNode({ id: 'n1' })] }),
      nodeHost: async () =>
        isReachable ? stub<Host>({ engine: async () => fake.engine }) : Promise.reject(new Error('no route')),
    },
  )
  expect(JSON.stringify(problems)).not.toContain('wrong')
  return problems
    .filter(({ code }) => /^plan.database(Version|Password)$/.test(code))
    .map(({ harm }) => (harm ? 'refuses' : 'warns'))
    .join()
}

it.each<[string, string, Database, { reusesImage: boolean }?]>([
  ['a tag without a major version', 'refuses', { tag: 'latest' }],
  ['a tag with a major version', '', {}],
  ['a cache without a volume', '', { kind: 'redis', tag: 'alpine', volume: null }],
  ['a rollback', '', { tag: 'latest' }, { reusesImage: true }],
])('another image for %s: %s', async (_, expected, database, options) => {
  expect(await check(database, { digest: 'b' }, options)).toBe(expected)
})

const password = (POSTGRES_PASSWORD: string) => ({ env: { POSTGRES_PASSWORD } })
const mariadb = (MARIADB_PASSWORD: string): Database => ({
  kind: 'mariadb',
  env: { MARIADB_ROOT_PASSWORD: 'outdated', MARIADB_USER: 'app', MARIADB_PASSWORD },
})

it.for<[string, string, Database, Database, { isReachable: boolean }?]>([
  ['that the database rejects', 'refuses', password('right'), password('wrong')],
  ['of a user that the database rejects', 'refuses', mariadb('right'), mariadb('wrong')],
  ['that was first changed in the database', '', password('old'), password('right')],
  ['beside an outdated root password', '', mariadb('old'), mariadb('right')],
  ['for a new volume', '', password('right'), { ...password('wrong'), volume: 'new' }],
  ['on an unreachable node', 'warns', password('right'), password('wrong'), { isReachable: false }],
])('a new password %s: %s', { tags: 'posix' }, async ([, expected, from, to, options]) => {
  expect(await check(from, to, options)).toBe(expected)
})
