import { expect, test } from 'vitest'
import { clusterHealth } from '../../core/state/health/health.ts'
import { emptyClusterState } from '../../core/state/clusterState.ts'
import { requirementsOf, byId, serviceOf } from '../../../testing/services/swarmFixtures.ts'
import { backupAt } from '../../../testing/backups/backupFixture.ts'
import { computeCoverage, findNewestBackups } from './coverage.ts'
import { databaseStorage } from './databaseImages.ts'

const withVolumes = (...volumes: string[]) =>
  requirementsOf({
    ContainerSpec: { Mounts: volumes.map((Source) => ({ Type: 'volume', Source, Target: `/${Source}` })) },
  })
/** A PostgreSQL service whose data folder is in the volume `data`. */
const postgres = (name: string, data: string, ...others: string[]) => {
  const Mounts = [{ Type: 'volume', Source: data, Target: '/var/lib/postgresql/data' }]
  const database = databaseStorage({ TaskTemplate: { ContainerSpec: { Image: 'postgres:16', Mounts } } })
  return serviceOf(name, { ...withVolumes(data, ...others), ...(database === null ? {} : { database }) })
}
const backup = (kind: 'volume' | 'postgres', name: string, createdAt: string) => ({
  cluster: 'prod',
  kind,
  name,
  createdAt,
})

test('dates a service by its least recently backed-up data, and lists services without a backup in one finding', () => {
  const services = byId([
    postgres('db', 'pg'),
    postgres('archiving', 'pg2', 'wal'),
    serviceOf('web', withVolumes('uploads', 'sessions')),
    serviceOf('wiki', withVolumes('pages')),
    serviceOf('scratch', { ...withVolumes('tmp'), labels: { 'swarmdeck.backup': 'false' } }),
    serviceOf('proxy'),
  ])
  const backups = computeCoverage(services.values(), [
    backup('postgres', 'db', '2026-12-22T03:00:00Z'),
    backup('postgres', 'db', '2026-12-23T03:00:00Z'),
    backup('postgres', 'archiving', '2026-12-23T03:00:00Z'),
    backup('volume', 'uploads', '2026-12-23T03:00:00Z'),
    backup('volume', 'sessions', '2026-12-21T03:00:00Z'),
  ])
  expect([...backups]).toEqual([
    ['id-db', '2026-12-23T03:00:00Z'],
    ['id-archiving', null],
    ['id-web', '2026-12-21T03:00:00Z'],
    ['id-wiki', null],
  ])
  const state = { ...emptyClusterState({ state: 'idle' }), synced: true, services, backups }
  const findingTexts = ({ ongoing }: ReturnType<typeof clusterHealth>) =>
    ongoing.filter(({ kind }) => kind === 'notBackedUp').map(({ text }) => text)
  expect(findingTexts(clusterHealth(state))).toEqual([expect.stringMatching(/archiving.*wiki/)])
  expect(findingTexts(clusterHealth({ ...state, backups: null }))).toEqual([])
})

test('picks the newest usable backup that belongs to this swarm', () => {
  const copies = [
    backupAt('2026-12-24T03:00:00Z', { swarmId: 'swarm2' }),
    backupAt('2026-12-23T03:00:00Z', { fileProblem: 'missing' }),
    backupAt('2026-12-21T03:00:00Z'),
    backupAt('2026-12-22T03:00:00Z', { destination: 's3' }),
  ]
  expect(findNewestBackups(copies, { swarmId: 'swarm1', name: 'prod' })).toEqual([
    { dataId: 'volume:uploads@node4', kind: 'volume', name: 'uploads', createdAt: '2026-12-22T03:00:00Z' },
  ])
})
