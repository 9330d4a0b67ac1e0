import { describe, expect, it } from 'vitest'
import { maskOptions } from '#shared/storage/volumeOptions.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { groupVolumes } from './groupVolumes.ts'
import { groupByVolume, volumeMounts } from '../mounts/serviceMounts.ts'
import type { EngineVolume } from './nodeVolumes.ts'
import { passwordFingerprint } from '../shares/passwordFingerprint.ts'

const mountsIn = (services: readonly unknown[]) => groupByVolume(services.flatMap(volumeMounts))
const volume = (
  name: string,
  node: string,
  options: Record<string, string> = {},
): EngineVolume & { nodeId: string; hostname: string } => ({
  name,
  nodeId: node,
  hostname: node,
  driver: 'local',
  options: maskOptions(options),
  passwordMark: passwordFingerprint(options),
  clusterId: null,
  labels: {},
  mountpoint: `/var/lib/docker/volumes/${name}/_data`,
  createdAt: null,
  sizeBytes: null,
  users: [],
})
const mounting = (name: string, source: string, options: Record<string, string> = {}, stack = 'shop') => ({
  ID: name,
  Spec: {
    Name: name,
    Labels: { 'com.docker.stack.namespace': stack },
    TaskTemplate: {
      ContainerSpec: {
        Mounts: [
          {
            Type: 'volume',
            Source: source,
            Target: '/data',
            VolumeOptions: { DriverConfig: { Name: 'local', Options: options } },
          },
        ],
      },
    },
  },
})
const state = emptyClusterState({ state: 'idle' })

describe('groupVolumes', () => {
  it('merges volumes by name and lists differing options', () => {
    const [data] = groupVolumes(
      [
        volume('data', 'b', { type: 'nfs', o: 'addr=1,hard' }),
        volume('data', 'a', { type: 'nfs', o: 'addr=1,soft' }),
      ],
      new Map(),
      state,
    )
    expect(data).toMatchObject({ name: 'data', kind: 'nfs', differs: ['o'], drifted: [] })
    expect(data?.on.map(({ hostname }) => hostname)).toEqual(['a', 'b'])
  })

  it('lists a cluster volume once, although every manager reports it', () => {
    const shared = (node: string) => ({ ...volume('data', node), driver: 'csi', clusterId: 'c1' })
    const [data] = groupVolumes([shared('a'), shared('b'), shared('c')], new Map(), state)
    expect(data?.on.map(({ hostname }) => hostname)).toEqual(['a'])
  })

  it('includes a mounted volume that no node has created yet', () => {
    const mounts = mountsIn([mounting('shop_db', 'shop_data', { type: 'nfs', device: ':/x', o: 'addr=1' })])
    expect(groupVolumes([], mounts, state)).toEqual([
      expect.objectContaining({ name: 'shop_data', stack: 'shop', kind: 'nfs', on: [] }),
    ])
  })

  it('assigns no stack to an unlabeled volume that several stacks mount', () => {
    const mounts = mountsIn([
      mounting('blog_web', 'uploads', {}, 'blog'),
      mounting('wiki', 'uploads', {}, 'wiki'),
    ])
    expect(groupVolumes([volume('uploads', 'a')], mounts, state)).toMatchObject([{ stack: null }])
  })

  it('reports drift if a service’s options differ from the node’s', () => {
    const mounts = mountsIn([mounting('db', 'data', { type: 'nfs', o: 'addr=2' })])
    const [data] = groupVolumes([volume('data', 'a', { type: 'nfs', o: 'addr=1' })], mounts, state)
    expect(data?.drifted).toEqual(['o'])
  })

  it('detects different passwords without revealing them', () => {
    const cifs = (password: string) => ({ type: 'cifs', o: `username=web,password=${password}` })
    const mounts = mountsIn([mounting('db', 'data', cifs('hunter2'))])
    const groups = (...passwords: string[]) =>
      groupVolumes(
        passwords.map((password, index) => volume('data', `node${index}`, cifs(password))),
        mounts,
        state,
      )
    expect(groups('hunter1', 'hunter2')).toMatchObject([{ differs: ['password'], drifted: ['password'] }])
    expect(groups('hunter2', 'hunter2')).toMatchObject([{ differs: [], drifted: [] }])
    expect(JSON.stringify(groups('hunter1', 'hunter2'))).not.toContain('hunter')
  })

  it('never reveals a password from a service spec', () => {
    const mounts = mountsIn([mounting('db', 'data', { type: 'cifs', o: 'username=web,password=hunter2' })])
    expect(JSON.stringify(groupVolumes([], mounts, state))).not.toContain('hunter2')
  })

  it('sorts anonymous volumes last', () => {
    const anonymous = 'a'.repeat(64)
    const groups = groupVolumes([volume(anonymous, 'a'), volume('z', 'a')], new Map(), state)
    expect(groups.map(({ name }) => name)).toEqual(['z', anonymous])
  })
})
