// Tests when a remedy is offered. remedies.lab.ts tests that the remedies work.
import { describe, expect, it } from 'vitest'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { MIB } from '#shared/util/unitSizes.ts'
import { sampleNode, sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'
import type { ClusterState } from '../clusterState.ts'
import { explainServiceState } from './explainServiceState.ts'
import { describeFullDisk, type DiskContents } from './fullDisk.ts'
import { clusterHealth } from './health.ts'
import { describePressure } from './resourcePressure.ts'
import { describeTaskFailure } from './taskFailure.ts'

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

it('blames the node for the kill of a service that has no memory limit', () => {
  const service = sampleService()
  const pressures = [{ kind: 'outOfMemory', id: service.id, amount: 1, left: 0 }] as const
  const describeKill = (memoryLimit?: number) =>
    describePressure(
      pressures[0],
      sampleState({ services: [{ ...service, ...(memoryLimit && { memoryLimit }) }] }),
    )
  expect(describeKill()?.because).toContain('the node had no memory left')
  expect(describeKill(MIB)?.because).toContain('the memory limit was reached')
  const killed = sampleTask({ state: 'failed', error: 'task: non-zero exit (137)', exitCode: 137 })
  expect(findProblem({ running: 0 }, [killed], { pressures })?.remedy).toContain('Add memory or swap')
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

it('leads to the volume instead of a rollback if a CIFS share rejects its password', () => {
  const findMountProblem = (cause: string) =>
    findProblem({ running: 0, canRollBack: true, update: { ...sampleService().update, state: 'paused' } }, [
      failed(
        `failed to mount local volume: mount //files/team:/var/lib/docker/volumes/team/_data, data: addr=files,username=web: ${cause}`,
      ),
    ])
  expect(findMountProblem('permission denied')).toMatchObject({ action: null, volume: 'team' })
  expect(findMountProblem('no such file or directory')?.action?.action.kind).toBe('service.rollback')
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
const cache = { kind: 'buildCache', bytes: 400 * MIB, largest: null } as const
const unlimitedLog = { service: 'web', logging: null }

it.each([
  [
    'Set the log option max-size for web',
    'service.edit',
    { parts: logs(600), prunableBytes: 50 * MIB, unlimitedLog },
  ],
  ['Remove 500 MiB', 'image.prune', { parts: logs(50), prunableBytes: 500 * MIB, unlimitedLog }],
  ['Remove 400 MiB of build cache', 'image.prune', { parts: [cache, ...logs(50)], unlimitedLog }],
  ['Remove 500 MiB of Docker data', 'image.prune', { parts: [cache], prunableBytes: 500 * MIB }],
  ['recreate the container web.1', undefined, { parts: [...logs(600), cache] }],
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

describe('a start failure', () => {
  const FIREWALL =
    'starting container failed: failed to set up container networking: driver failed programming external connectivity on endpoint fw.1.5gkr (0130): Unable to enable DNAT rule:  (iptables failed: iptables --wait -t nat -A DOCKER -p tcp -d 0/0 --dport 8804 -j DNAT --to-destination 172.17.0.2:80: iptables: No chain/target/match by that name.\n (exit status 1))'
  const SUBPATH =
    'starting container failed: cannot access path /var/lib/docker/volumes/cam_media/_data/config/a: lstat /var/lib/docker/volumes/cam_media/_data/config: no such file or directory'
  const paused = {
    health: 'paused',
    canRollBack: true,
    update: { ...update, state: 'paused', message: 'update paused due to failure of task t1' },
  } as const

  it.each([
    [FIREWALL, undefined],
    ['error creating vxlan interface: file exists', undefined],
    ['mkdir /var/lib/docker/overlay2/a-init: no space left on device', undefined],
    ['failed to register layer: no space left on device', 'service.rollback'],
    [SUBPATH, 'service.rollback'],
  ])('with “%s” offers %s', (error, kind) => {
    expect(findProblem({ ...paused, running: 0 }, [failed(error)])?.action?.action.kind).toBe(kind)
  })

  it('offers a restart if the update is still paused while all replicas run', () => {
    expect(findProblem({ ...paused, running: 1, desired: 1 }, [failed(FIREWALL)])?.action?.action.kind).toBe(
      'service.restart',
    )
  })

  it.each([
    [FIREWALL, 'rules of Docker on node3 were deleted'],
    [SUBPATH, 'The folder config/a does not exist in the volume cam_media on node3'],
    ['starting container failed: odd', 'cannot start on node3: odd'],
  ])('with “%s” names its node', (error, text) => {
    expect(describeTaskFailure(failed(error), { node: 'node3', ports: [] })).toContain(text)
  })
})

it('names the folder whose disk is full', () => {
  const pressure = { id: 'n1', amount: 92, left: 0, path: '/var/lib/containerd' }
  expect(describeFullDisk('node1', pressure).because).toContain('holds /var/lib/containerd')
})
