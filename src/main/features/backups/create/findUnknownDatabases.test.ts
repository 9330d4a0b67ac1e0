import { expect, it } from 'vitest'
import { DockerApiError } from '../../../../demo/dockerApiError.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { FakeNode, type ExecOutput } from '#testing/backups/fakeNode.ts'
import { stub } from '#testing/stub.ts'
import type { DataInstance } from '../inventory/hostPathData.ts'
import type { BackupAction, VolumeItem } from './backupPlan.ts'
import { findUnknownDatabases } from './findUnknownDatabases.ts'

const FOUND: ExecOutput = { stdout: '/data/PG_VERSION\n' }
const NO_FIND: ExecOutput = { code: 126 }

async function find({
  command = '/usr/bin/postgres -D /data' as string | null,
  output = FOUND,
  state = 'running',
  mount = {},
  hostPath = undefined as string | undefined,
  meanwhile = 'run' as BackupAction['meanwhile'],
}) {
  const node = new FakeNode()
  const Mounts = [{ Type: 'volume', Source: 'data', Target: '/data', ...mount }]
  node.addContainer('db.1', { Labels: { 'com.docker.swarm.task.id': 't' }, HostConfig: { Mounts } }, state)
  node.onExec = () => output
  node.intercept = ({ line }) => {
    if (!line.endsWith('/top')) return undefined
    if (command === null) throw new DockerApiError(500, 'ps was not found')
    return { Processes: [['postgres', '1', command]] }
  }
  const on = stub<DataInstance>({ nodeId: 'n1', hostPath, databaseContainers: [] })
  const item = {
    kind: 'volume',
    databases: [],
    volume: stub({ name: hostPath ?? 'data' }),
    readers: [on],
    uses: hostPath === undefined ? [{ volume: 'data', on }] : [],
  }
  const context = {
    tools: toolsWith({ nodeHost: async () => node.host }),
    signal: new AbortController().signal,
  }
  const plan = {
    items: [stub<VolumeItem>(item)],
    excluded: [],
    skippedPaths: [],
    unsupported: [],
    skippedNodes: [],
  }
  const { items } = await findUnknownDatabases(plan, { meanwhile }, context)
  return items.flatMap((each) => (each.kind === 'volume' ? (each.unknownDatabases ?? []) : []))
}

type Options = Parameters<typeof find>[0]

it.each<[string, Options, string | null]>([
  ['a server with data files', {}, 'postgres'],
  ['data files on a node without ps', { command: null }, 'postgres'],
  ['a server whose files cannot be searched', { output: NO_FIND }, null],
  ['a server in a subfolder', { hostPath: '/srv', mount: { Type: 'bind', Source: '/srv/db' } }, 'postgres'],
])('finds %s', async (_, options, kind) => {
  expect(await find(options)).toEqual([{ name: 'db', kind }])
})

it.each<[string, Options]>([
  ['a server’s other volume', { output: {} }],
  ['a read-only mount', { mount: { ReadOnly: true } }],
  ['another program', { command: 'nginx' }],
  ['a client without find', { command: 'app --url postgres://db', output: NO_FIND }],
  ['an exporter without find', { command: '/bin/postgres-exporter', output: NO_FIND }],
  ['a stopped container', { state: 'exited' }],
  ['a backup that pauses the service', { meanwhile: 'pause' }],
])('ignores %s', async (_, options) => {
  expect(await find(options)).toEqual([])
})
