import { expect, onTestFinished, test } from 'vitest'
import { stackSource } from '#shared/model/swarm/stack.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'
import { WorkTracker } from '#core/jobs/runningWork.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import { revisionTable } from '../revisions/revisionTable.ts'
import { createFingerprintStore, createVariableStore } from '../revisions/variableStore.ts'
import { toKey } from './recordFormat.ts'
import { SwarmHistory } from './sharedHistory.ts'

const { signal } = new AbortController()

/** The engine has no records, and refuses every write. */
async function start(readOnly = false) {
  const fake = await fakeEngine(({ method }) =>
    method === 'GET' ? { body: [] } : { status: 500, body: { message: 'no space' } },
  )
  onTestFinished(() => fake.close())
  const secrets = { save: async () => {}, get: () => null, isSaved: () => true, forgetAll: () => {} }
  const revisions = revisionTable(openMemoryDatabase())
  const source = stackSource.parse({
    files: [{ path: 'a', text: 'services: {web: {image: web}}' }],
    compose: ['a'],
  })
  revisions.add('swarm', {
    stack: 'shop',
    who: 'ada',
    via: 'rest',
    document: revisionFixture(1, { source }).document,
  })
  const state = { info: { swarmId: 'swarm' }, link: { state: 'connected' }, services: new Map() }
  const feed = { partiallySynced: async () => state, now: Date.now, state, fresh: true }
  const connection = { readOnly }
  const clusters = {
    engine: async () => fake.engine,
    get: () => ({ feed, connection }),
    connection: () => connection,
    snapshot: () => state,
  }
  const history = new SwarmHistory({
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion
    clusters: clusters as never,
    work: new WorkTracker(),
    stores: { revisions, variables: createVariableStore(secrets), marks: createFingerprintStore(secrets) },
    log: () => {},
  })
  let emit: (name: string | null) => void = () => {}
  onTestFinished(
    history.follow('c', {
      onInternalConfig: (listener) => {
        emit = listener
        return () => {}
      },
    }),
  )
  return { history, emit, methods: () => fake.requests.map(({ method }) => method) }
}

test('periodic work reads the records only after an event or a reconnect', async () => {
  const { history, emit, methods } = await start()
  const counts = []
  for (const event of ['lock-1', 'lock-1', `rev-${toKey('shop')}-1`, 'lock-1', null]) {
    emit(event)
    await history.sync('c', 'shop', signal, { ifChanged: true })
    counts.push(methods().length)
  }
  expect(counts).toEqual([1, 1, 2, 2, 3])
})

test('a failed write is a warning, and is repeated after a reconnect', async () => {
  const { history, emit, methods } = await start()
  expect(await history.publish('c', 'shop')).toEqual([expect.stringContaining('only on this computer')])
  emit(null)
  await history.flush()
  expect(methods()).toEqual(['GET', 'POST', 'GET', 'POST'])
})

test('a read-only connection writes and expires nothing', async () => {
  const { history, methods } = await start(true)
  await history.publish('c', 'shop')
  await history.maintain(signal)
  expect(methods()).toEqual(['GET'])
})
