// A failed restore must be rolled back, but never after the node may have become the leader.
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { Backup } from '#shared/model/swarm/swarm.ts'
import type { Engine } from '#core/docker/engine.ts'
import { fakeHost, type FakeHost } from '#testing/docker/fakeHost.ts'
import { commitScript } from '#core/dockerRestart/workDir.ts'
import { sampleState } from '#testing/state/samples.ts'
import type { StepStatus } from '#core/actions/acceptedAction.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { restore } from './restoreSwarm.ts'
import { fakeSwarm, type FakeSwarm } from '#testing/engine/fakeSwarm.ts'
import { managerNode } from '#testing/engine/swarmObjects.ts'

const archive = gzipSync('a state')
const sha256 = createHash('sha256').update(archive).digest('hex')
const backup: Backup = {
  id: 'b1',
  swarmId: 'swarm1',
  connectionName: 'prod',
  node: 'node9',
  nodeAddress: '10.0.0.9',
  engineVersion: '26.1.0',
  autolock: false,
  at: '2026-01-01T10:00:00.000Z',
  bytes: archive.length,
  sha256,
  path: '',
}
const machine = 'service systemd\nunit docker.service\nmember yes\naddress 10.0.0.11\n'
const nodeKey = '-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n'

/** Expires in 2027. */
const certificate = readFileSync(
  join(import.meta.dirname, '../../../../testing/data/raft/locked-node.crt'),
  'utf8',
)

let fake: FakeSwarm
let host: FakeHost
/** The status that the fake job reports. */
let status = ''
/** The write requests sent to the node, in order. */
let requests: string[] = []
let statusAfterCommit = 'started'
/** Other connections to the backed-up swarm. */
let elsewhere: Array<{ name: string; engine: Engine }> = []

beforeEach(async () => {
  status = ''
  requests = []
  statusAfterCommit = 'started'
  elsewhere = []
  fake = await fakeSwarm({ state: 'inactive', nodes: [managerNode('node1')] })
  fake.intercept = ({ path }) => {
    if (path === '/services') return { body: [] }
    if (path !== '/swarm/init') return undefined
    requests.push('force a new cluster')
    return undefined
  }
  host = fakeHost({ engine: fake.engine, run: (script) => ({ stdout: respond(script) }) })
})
afterEach(() => fake.close())

function respond(script: string): string {
  if (script.startsWith('root=')) return machine
  if (script.includes('mktemp')) return '/var/lib/docker/swarmdeck-abcdef\n'
  if (script.includes('detach guard')) {
    requests.push('begin a job')
    // The first job is the restore, which waits in the `trying` phase until it is committed. The second job is
    // the rollback, which skips that phase.
    status = requests.filter((each) => each === 'begin a job').length === 1 ? 'trying' : 'started'
  }
  if (script.endsWith(commitScript)) {
    requests.push('keep it')
    status = statusAfterCommit
  }
  if (script.endsWith(': >"$dir/stop"')) {
    requests.push('undo it')
    if (status === 'trying') status = 'failed stopped'
  }
  if (script.includes('echo waiting')) return `${status}\n`
  if (script.includes('cat >"$dir/"archive')) return sha256
  if (script.includes('echo whole')) return 'whole'
  if (script.includes('date +%s')) return `${Date.UTC(2027) / 1000}\n${certificate}`
  if (script.endsWith('rm "$dir/new/swarm/docker-state.json"')) requests.push('start it in no swarm')
  if (script.includes('cat "$dir/new/swarm/docker-state.json"')) return '{"ListenAddr":"0.0.0.0:2377"}'
  return script.includes('cat "$dir/new/swarm/certificates') ? nodeKey : ''
}

/** @param stopAt The operation is stopped while the step with this title is running. */
async function runSteps(
  stopAt?: string,
): Promise<{ readonly last: StepStatus; readonly log: string; readonly error: unknown }> {
  const never = new AbortController().signal
  const tools = toolsWith({
    connectedHost: async () => host,
    otherConnections: () => elsewhere,
    backups: {
      ...toolsWith({}).backups,
      get: async () => backup,
      read: async function* () {
        yield archive
      },
    },
  })
  const { follow } = await restore(fake.engine, { kind: 'swarm.restore', backup: 'b1' }, tools, never)
  if (follow.kind !== 'steps') throw new Error(`followed as ${follow.kind}`)
  const stepTools = { engine: async () => fake.engine, state: () => sampleState({}) }
  const end = new AbortController()
  let last: StepStatus | undefined
  let log = ''
  let error: unknown = null
  try {
    for await (const update of follow.run(stepTools, end.signal)) {
      last = update
      log += update.log.join('\n')
      if (update.steps.some(({ title, state }) => title === stopAt && state === 'running')) end.abort()
    }
  } catch (failure) {
    error = failure
  }
  if (last === undefined) throw new Error('no status was reported')
  return { last, log, error }
}

it('records the facts that the advice after a crash needs', async () => {
  const { last } = await runSteps('Wait for Docker on node1')
  expect(last.steps.map(({ facts }) => facts)).toContainEqual({ newLeader: 'node1', isNotStarted: true })
  requests = []
  expect((await runSteps()).last.steps.flatMap(({ facts }) => facts ?? [])).toEqual([
    { previousFolder: expect.stringContaining('/swarm.before-restore-') },
    { isOutsideSwarm: true },
    { newLeader: 'node1' },
  ])
})

it('starts Docker outside the swarm and commits the job just before forcing a new cluster', async () => {
  const { last } = await runSteps()
  expect(last).toMatchObject({ state: 'converged', detail: expect.stringContaining('as its leader') })
  expect(requests).toEqual(['start it in no swarm', 'begin a job', 'keep it', 'force a new cluster'])
})

it('does not force a new cluster if the node has already rolled back', async () => {
  statusAfterCommit = 'failed Swarmdeck did not confirm the change within 5 minutes'
  const { error } = await runSteps()
  expect(error).toMatchObject({
    message: expect.stringMatching(/within 5 minutes.*node1 is unchanged/),
  })
  expect(requests).toEqual(['start it in no swarm', 'begin a job', 'keep it'])
})

it('lets the job roll back if stopped while Docker starts', async () => {
  const { last } = await runSteps('Wait for Docker on node1')
  expect(last).toMatchObject({
    state: 'stopped',
    detail: expect.stringContaining('node1 is unchanged'),
  })
  expect(requests).toEqual(['start it in no swarm', 'begin a job', 'undo it'])
})

it('restores the previous state if Docker rejects the new cluster', async () => {
  fake.intercept = ({ path }) =>
    path === '/swarm/init'
      ? { status: 400, body: { message: 'must specify a listening address' } }
      : undefined
  const { error } = await runSteps()
  expect(error).toMatchObject({ message: expect.stringContaining('node1 is unchanged') })
  expect(requests).toEqual(['start it in no swarm', 'begin a job', 'keep it', 'begin a job'])
})

describe('while the backed-up swarm is still running', () => {
  let prod: FakeSwarm
  beforeEach(async () => {
    prod = await fakeSwarm()
    elsewhere = [{ name: 'prod', engine: prod.engine }]
  })
  afterEach(() => prod.close())
  /** Makes GET /info report a manager at this address. */
  const managedAt = (address: string): void => {
    prod.intercept = ({ path }) =>
      path === '/info'
        ? {
            body: {
              ID: 'engine of prod',
              Name: 'node9',
              Swarm: {
                LocalNodeState: 'active',
                ControlAvailable: true,
                RemoteManagers: [{ NodeID: 'node9', Addr: `${address}:2377` }],
                Cluster: { ID: 'swarm1' },
              },
            },
          }
        : undefined
  }

  it('restores a test copy on a spare server without telling nodes to join it', async () => {
    managedAt('10.0.0.9')
    fake.nodes.set('node9', managerNode('node9'))
    const { log } = await runSteps()
    expect(requests).toContain('force a new cluster')
    expect(log).toContain('prod reports that it has a leader. Do not change the nodes of the original swarm')
    expect(log).not.toContain('docker swarm join')
  })

  it('changes nothing if the target node is a manager of the running swarm', async () => {
    managedAt('10.0.0.11')
    const { error } = await runSteps()
    expect(error).toMatchObject({ message: expect.stringContaining('still running: prod reports a leader') })
    expect(requests).toEqual([])
  })
})
