import { expect, it, onTestFinished } from 'vitest'
import { toolsWith } from '../../../../testing/actions/actionDepsFixture.ts'
import { fakeEngine } from '../../../../testing/engine/fakeEngine.ts'
import { stub } from '../../../../testing/stub.ts'
import type { Host } from '../../../core/hosts/host.ts'
import type { BackupAction, VolumeItem } from './backupPlan.ts'
import { findUnknownDatabases } from './findUnknownDatabases.ts'

/** Returns Docker's requests. `builtDatabases.lab.ts` covers the search and the warning. */
async function listRequests({
  program = 'postgres',
  running = true,
  RW = true,
  meanwhile = 'run' as BackupAction['meanwhile'],
  databases = [] as VolumeItem['databases'],
}) {
  const fake = await fakeEngine(({ path }) => {
    if (path.endsWith('/top')) return { body: { Processes: [['1', program]] } }
    if (path.endsWith('/json')) return { body: { Mounts: [{ Name: 'data', Destination: '/data', RW }] } }
    return { status: 409, body: { message: 'container is paused' } }
  })
  onTestFinished(() => fake.close())
  const users = [{ container: 'c1', name: 'db.1', service: 'db', running }]
  const uses: VolumeItem['uses'] = [{ volume: 'data', on: stub({ nodeId: 'n1', users }) }]
  const item = stub<VolumeItem>({ kind: 'volume', databases, data: stub({ databaseContainers: [] }), uses })
  const tools = toolsWith({ nodeHost: async () => stub<Host>({ engine: async () => fake.engine }) })
  const context = { tools, signal: new AbortController().signal }
  expect(await findUnknownDatabases(stub({ items: [item] }), { meanwhile }, context)).toEqual([])
  return fake.requests.map(({ path }) => path.split('/').at(-1))
}

it.each<[string, Parameters<typeof listRequests>[0], string[]]>([
  ['searches the volume of a server', {}, ['top', 'json', 'exec']],
  ['does not search a read-only mount', { RW: false }, ['top', 'json']],
  ['does not search another program’s volume', { program: 'nginx' }, ['top']],
  ['skips a stopped container', { running: false }, []],
  ['skips a backup that pauses the service', { meanwhile: 'pause' }, []],
  ['skips a known database, which is paused', { databases: [stub({})] }, []],
])('%s', async (_, options, requests) => {
  expect(await listRequests(options)).toEqual(requests)
})
