import { expect, test } from 'vitest'
import { clusterHealth } from '../../core/state/health/health.ts'
import { emptyClusterState } from '../../core/state/clusterState.ts'
import { asking, byId, serviceOf } from '../../../testing/services/sceneFixture.ts'
import { copyAt } from '../../../testing/backups/copyFixture.ts'
import { coverage, newestBackups } from './coverage.ts'
import { databaseStorage } from './databaseImages.ts'

const keeping = (...volumes: string[]) =>
  asking({
    ContainerSpec: { Mounts: volumes.map((Source) => ({ Type: 'volume', Source, Target: `/${Source}` })) },
  })
/** Its first volume holds the data folder. */
const postgres = (name: string, data: string, ...others: string[]) => {
  const Mounts = [{ Type: 'volume', Source: data, Target: '/var/lib/postgresql/data' }]
  const database = databaseStorage({ TaskTemplate: { ContainerSpec: { Image: 'postgres:16', Mounts } } })
  return serviceOf(name, { ...keeping(data, ...others), ...(database === null ? {} : { database }) })
}
const copy = (kind: 'volume' | 'postgres', name: string, createdAt: string) => ({
  cluster: 'prod',
  kind,
  name,
  createdAt,
})

test('dates a service by its least recently backed-up data, and lists services without a backup in one finding', () => {
  const services = byId([
    postgres('db', 'pg'),
    postgres('archiving', 'pg2', 'wal'),
    serviceOf('web', keeping('uploads', 'sessions')),
    serviceOf('wiki', keeping('pages')),
    serviceOf('scratch', { ...keeping('tmp'), labels: { 'swarmdeck.backup': 'false' } }),
    serviceOf('proxy'),
  ])
  const backups = coverage(services.values(), [
    copy('postgres', 'db', '2026-12-22T03:00:00Z'),
    copy('postgres', 'db', '2026-12-23T03:00:00Z'),
    copy('postgres', 'archiving', '2026-12-23T03:00:00Z'),
    copy('volume', 'uploads', '2026-12-23T03:00:00Z'),
    copy('volume', 'sessions', '2026-12-21T03:00:00Z'),
  ])
  expect([...backups]).toEqual([
    ['id-db', '2026-12-23T03:00:00Z'],
    ['id-archiving', null],
    ['id-web', '2026-12-21T03:00:00Z'],
    ['id-wiki', null],
  ])
  const state = { ...emptyClusterState({ state: 'idle' }), synced: true, services, backups }
  const said = ({ ongoing }: ReturnType<typeof clusterHealth>) =>
    ongoing.filter(({ kind }) => kind === 'notBackedUp').map(({ text }) => text)
  expect(said(clusterHealth(state))).toEqual([expect.stringMatching(/archiving.*wiki/)])
  expect(said(clusterHealth({ ...state, backups: null }))).toEqual([])
})

test('picks the newest usable backup that belongs to this swarm', () => {
  const copies = [
    copyAt('2026-12-24T03:00:00Z', { swarmId: 'swarm2' }),
    copyAt('2026-12-23T03:00:00Z', { fileProblem: 'missing' }),
    copyAt('2026-12-21T03:00:00Z'),
    copyAt('2026-12-22T03:00:00Z', { destination: 's3' }),
  ]
  expect(newestBackups(copies, { swarmId: 'swarm1', name: 'prod' })).toEqual([
    { dataId: 'volume:uploads@node4', kind: 'volume', name: 'uploads', createdAt: '2026-12-22T03:00:00Z' },
  ])
})
