import { describe, expect, it } from 'vitest'
import { localData, type Service, type ServiceData } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { sampleNode, sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'
import { withDataFacts } from '../feed/feedSnapshot.ts'
import { noDataFacts, type DataFacts, type DataMove } from './dataFacts.ts'
import { serviceFindings } from './serviceFindings.ts'
import { needsPin } from '#shared/swarm/dataPin.ts'
import { getServiceData } from '../records/mountsRecord.ts'

const day = (number: number): string => `2026-03-0${number}T00:00:00.000Z`
const nodes = ['a', 'b', 'c'].map((name) => sampleNode({ id: `id-${name}`, hostname: name }))
const taskOn = (node: string, created: number, more: Partial<Task> = {}): Task =>
  sampleTask({
    id: `${node}${created}`,
    nodeId: `id-${node}`,
    slot: 1,
    createdAt: day(created),
    containerId: 'container',
    storage: { sources: ['db', 'files', 'up', '/srv/up'], constraints: [] },
    ...more,
  })
const rescheduled = [taskOn('b', 4), { ...taskOn('a', 2), phase: 'ended' } as const]

const mode = { kind: 'replicated', replicas: 1 } as const
const inVolumes = (...names: string[]): ServiceData => ({
  written: names,
  localVolumes: names,
  hostPaths: [],
})
const inFolder: ServiceData = { written: ['/srv/up'], localVolumes: [], hostPaths: ['/srv/up'] }
const inBoundVolume: ServiceData = { ...inVolumes('up'), boundFolders: { up: '/srv/up' } }

/** @param types the file system of /srv/up, by hostname */
const fileSystems = (types: Readonly<Record<string, string>>): Partial<DataFacts> => ({
  hostPaths: new Map(
    Object.entries(types).map(([node, fileSystem]) => [
      `id-${node}`,
      new Map([['/srv/up', { kind: 'folder', realPath: '/srv/up', fileSystem }]]),
    ]),
  ),
})
/** @param from a copy, written as VOLUME@HOSTNAME */
function move(at: number, from: string, to: string, more: Partial<DataMove> = {}): DataMove {
  const copy = (text: string) => ({ volume: text.split('@')[0] ?? '', reference: text.split('@')[1] ?? '' })
  return { at: day(at), services: ['app'], source: copy(from), target: copy(to), ...more }
}

function evaluate(given: Partial<Service>, tasks: readonly Task[], facts: Partial<DataFacts>) {
  const before = sampleService({ name: 'app', createdAt: day(1), ...given })
  const snapshot = {
    state: sampleState({ nodes, services: [before] }),
    tasksOf: new Map([[before.id, tasks]]),
    exitsOf: new Map(),
  }
  const { state } = withDataFacts(snapshot, { ...noDataFacts, ...facts }, Date.parse(day(9)))
  const findings = serviceFindings(state).filter(({ kind }) => kind === 'dataLeft')
  return { service: state.services.get(before.id) ?? expect.fail(), findings }
}

describe.each([
  ['a bind mount', inFolder],
  ['a volume that binds a folder', inBoundVolume],
])('%s', (_, data) => {
  it('is not local data while its node reports a shared file system', () => {
    const tasks = [taskOn('a', 2)]
    const { service } = evaluate({ data }, tasks, fileSystems({ a: 'nfs4', b: 'ext4' }))
    expect(service.data).toEqual({ written: data.written, localVolumes: [], hostPaths: [] })
    const local = evaluate(service, tasks, fileSystems({ a: 'ext4', b: 'nfs4' })).service
    expect([local.data, local.declaredData]).toEqual([data, undefined])
  })

  it.each([
    [{ a: 'fuse.juicefs' }, false, 1],
    [{ b: 'fuse.glusterfs' }, false, 0],
    [{ b: 'fuse.glusterfs', c: 'ext4' }, true, 1],
    [{ b: 'tmpfs' }, true, 1],
  ])('on node a with the file systems %j needs a pin: %s', (types, expected, localCount) => {
    const { service } = evaluate({ data, mode }, [taskOn('a', 2)], fileSystems(types))
    expect(needsPin(service, new Map())).toBe(expected)
    expect(localData(service.data)).toHaveLength(localCount)
  })

  it.each([
    [{ a: 'ext4', b: 'ext4' }, 1],
    [{ a: 'ext4' }, 1],
    [{ b: 'xfs' }, 1],
    [{ a: 'ext4', b: 'nfs4' }, 1],
    [{ a: 'nfs4', b: 'nfs4' }, 0],
    [{ b: 'fuse.glusterfs' }, 0],
    [{ a: 'fuse.juicefs', b: 'fuse.juicefs' }, 0],
    [{ a: 'virtiofs' }, 0],
    [{ a: 'ext4', b: 'fuse.juicefs' }, 1],
    [{ a: 'fuseblk' }, 1],
    [{ a: 'fuse.mergerfs' }, 1],
    [{}, 0],
  ])('with the file systems %j has %i findings after its node fails', (types, count) => {
    expect(evaluate({ data }, rescheduled, fileSystems(types)).findings).toHaveLength(count)
  })
})

describe('a service that restarted without its data', () => {
  const missing = (...moves: DataMove[]) =>
    evaluate({ data: inVolumes('db', 'files') }, rescheduled, { moves }).service.withoutData[0]?.sources
  const restore = (volume: string, more: Partial<DataMove> = {}) =>
    move(5, `${volume}@b`, `${volume}@b`, { restoredOn: 'id-b', ...more })

  it('is reported until every volume is restored', () => {
    expect(missing()).toEqual(['db', 'files'])
    expect(missing(restore('db'))).toEqual(['files'])
    expect(missing(restore('db'), move(5, 'old@a', 'files@b', { downNodes: ['id-a'] }))).toBeUndefined()
  })

  it.each<[string, Partial<DataMove>]>([
    ['on the old node', { at: day(3), restoredOn: 'id-a' }],
    ['during an earlier failure of the node', { at: day(1) }],
    ['for another service', { services: ['other'] }],
  ])('is still reported after a restore %s', (_, more) => {
    expect(missing(restore('db', more))).toEqual(['db', 'files'])
  })
})

describe('a service on the node that a move left', () => {
  const moved = move(2, 'db@a', 'db@b')
  const findingsOf = (moves: DataMove[], service: Partial<Service> = {}, tasks = [taskOn('a', 8)]) =>
    evaluate({ data: inVolumes('db'), ...service }, tasks, { moves }).findings

  it.each<[string, DataMove[], ServiceData, string]>([
    ['one move', [moved], inVolumes('db'), 'db on b'],
    ['two moves', [moved, move(3, 'db@b', 'db@c')], inVolumes('db'), 'db on c'],
    ['a move back under a new name', [moved, move(3, 'db@b', 'db-2@a')], inVolumes('db'), 'db-2 on a'],
    ['a move of a parent folder', [move(2, '/srv@id-a', '/srv@id-b')], inFolder, '/srv/up on b'],
    ['a move of a volume’s folder', [move(2, '/srv/up@a', '/srv/up@b')], inBoundVolume, 'up on b'],
  ])('is critical after %s', (_, moves, data, location) => {
    expect(findingsOf(moves, { data })).toMatchObject([
      { severity: 'critical', because: `its current data is in ${location}` },
    ])
  })

  it('is fine after a move back or a restore there', () => {
    expect(findingsOf([moved, move(3, 'db@b', 'db@a')])).toEqual([])
    expect(findingsOf([moved, move(3, 'db@a', 'db@a')])).toEqual([])
  })

  it('is fine if it is a new service, or if the current data is in use or gone', () => {
    expect(findingsOf([moved], { createdAt: day(3) })).toEqual([])
    expect(findingsOf([moved], {}, [taskOn('b', 3), taskOn('a', 8, { slot: 2 })])).toEqual([])
    expect(findingsOf([move(2, 'db@a', 'db@removed')])).toEqual([])
  })
})

it.each([
  ['/var/log/app', false],
  ['/var/log/kafka', true],
])('leaving a volume at %s behind is a problem: %s', (Target, isProblem) => {
  const data = getServiceData([{ Type: 'volume', Source: 'files', Target, ReadOnly: false }])
  const { service, findings } = evaluate({ data, mode }, rescheduled, {})
  expect([findings.length > 0, needsPin(service, new Map())]).toEqual([isProblem, isProblem])
  // Backups cover all local data.
  expect(localData(service.data)).toEqual(['files'])
})
