// Tests when a remedy is offered. remedies.lab.ts tests that the remedies work.
import { describe, expect, it } from 'vitest'
import type { Service } from '../../../../shared/model/swarm/service.ts'
import type { Task } from '../../../../shared/model/swarm/task.ts'
import { MIB } from '../../../../shared/util/unitSizes.ts'
import { sampleNode, sampleService, sampleState, sampleTask } from '../../../../testing/state/samples.ts'
import type { ClusterState } from '../clusterState.ts'
import { explainServiceState } from './explainServiceState.ts'
import { describeFullDisk, type DiskContents } from './fullDisk.ts'
import { clusterHealth } from './health.ts'

function findProblem(fields: Partial<Service>, tasks: Task[], more: Partial<ClusterState> = {}) {
  const service = sampleService(fields)
  const reason = explainServiceState(service, tasks, new Map(), Date.parse('2026-01-31T10:01:00Z'))
  const state = sampleState({
    nodes: [sampleNode({ nanoCpus: 2e9 })],
    services: [{ ...service, reason }],
    tasks,
  })
  return clusterHealth({ ...state, ...more }).reasons[0]
}
const failed = (error: string, image = 'web:1') => sampleTask({ state: 'failed', error, image })
const update = { state: 'updating', message: '', startedAt: null, completedAt: null } as const

it('shows only the evidence for an unknown error', () => {
  expect(findProblem({ running: 0 }, [failed('odd')])).toMatchObject({
    evidence: 'odd',
    remedy: null,
    action: null,
  })
})

it.each([
  ['acme/web:1@sha256:ab', 'No such image', 'service.image'],
  ['acme/web:1@sha256:ab', 'toomanyrequests', undefined],
  ['acme/web:1', 'No such image', undefined],
  ['nginx:1@sha256:ab', 'No such image', undefined],
])('for %s and “%s”, offers %s', (image, error, kind) => {
  expect(findProblem({ running: 0, image }, [failed(error, image)])?.action?.action.kind).toBe(kind)
})

it('offers a rollback only after a recent update', () => {
  const offerAfter = (completedAt: string) =>
    findProblem({ running: 0, canRollBack: true, update: { ...update, state: 'completed', completedAt } }, [
      failed('odd'),
    ])?.action
  expect(offerAfter('2026-01-31T09:00:00Z')?.action.kind).toBe('service.rollback')
  expect(offerAfter('2026-01-20T09:00:00Z')).toBeNull()
})

describe('a stale file handle', () => {
  const remount = { kind: 'volume.relocate', volumes: [{ name: 'files' }], stackFile: true }
  const data = { written: ['files'], localVolumes: ['files'], hostPaths: [] }

  it('in a task’s error gets a remount instead of a rollback', () => {
    const task = failed(
      'failed to populate volume: error evaluating symlinks from mount source "/var/lib/docker/volumes/files/_data": lstat /var/lib/docker/volumes/files/_data: stale file handle',
    )
    const paused = { ...update, state: 'paused' } as const
    expect(
      findProblem({ running: 0, data, canRollBack: true, update: paused }, [task])?.action?.action,
    ).toEqual(remount)
  })

  it('on a mounted share gets a remount instead of a wait for the server', () => {
    const share = {
      nodeId: sampleNode().id,
      address: 'nas:/a',
      server: 'nas',
      volumes: ['files'],
      readOnly: false,
    }
    const shares = [{ ...share, problem: 'stale', isStale: true, totalBytes: null, freeBytes: null }]
    expect(findProblem({ data }, [], { shares })?.action?.action).toEqual(remount)
  })
})

it('offers no CPU limit above a node’s cores', () => {
  const pressures = [{ kind: 'throttled', id: 'web', amount: 50, left: 0 }] as const
  expect(findProblem({ cpuLimit: 1e9 }, [], { pressures })?.action?.action).toMatchObject({
    changes: [{ to: 2e9 }],
  })
  expect(findProblem({ cpuLimit: 1.5e9 }, [], { pressures })?.action).toBeNull()
})

describe('a task that waits for a port during an update', () => {
  const service: Partial<Service> = {
    update,
    ports: [{ published: 80, target: 80, protocol: 'tcp', mode: 'host' }],
  }
  const error = 'no suitable node (host-mode port already in use on 1 node)'
  const pending = sampleTask({ id: 'new', state: 'pending', nodeId: null, error })

  it('is stuck unless the old task is stopping', () => {
    expect(findProblem(service, [sampleTask(), pending])?.action?.label).toBe('Use stop-first')
    expect(findProblem(service, [sampleTask({ desiredState: 'shutdown' }), pending])).toBeUndefined()
  })

  it('needs a restart only if the port is known to be free', () => {
    expect(findProblem({ ...service, running: 0 }, [pending])?.action?.label).toBe('Restart')
    for (const gap of [{ partial: true }, { isScoped: true }])
      expect(findProblem({ ...service, running: 0 }, [pending], gap)?.action).toBeNull()
  })
})

const logs = (mib: number): DiskContents['parts'] => [
  { kind: 'logs', bytes: mib * MIB, largest: { name: 'web.1', bytes: mib * MIB } },
]
const unlimitedLog = { service: 'web', logging: null }

it.each([
  [
    'Set the log option max-size for web',
    'service.edit',
    { parts: logs(600), prunableBytes: 50 * MIB, unlimitedLog },
  ],
  ['Remove 500 MiB', 'image.prune', { parts: logs(50), prunableBytes: 500 * MIB, unlimitedLog }],
  ['recreate the container web.1', undefined, { parts: logs(600) }],
  [
    'Docker does not manage use about 999 MiB',
    undefined,
    { parts: logs(1), prunableBytes: MIB, unlimitedLog },
  ],
])('for a full disk, says “%s” and offers %s', (text, kind, contents) => {
  const disk = { ...contents, fullInMs: null }
  const { remedy, action } = describeFullDisk('node1', {
    id: 'n1',
    amount: 100,
    left: 0,
    usedBytes: 1000 * MIB,
    disk,
  })
  expect(remedy).toContain(text)
  expect(action?.action.kind).toBe(kind)
})
