// The docker commands for swarm actions must be exact and must never contain a token or key.
import { describe, expect, test } from 'vitest'
import { commandLine, action, type ActionInput } from './index.ts'
import type { SwarmSettings } from '../model/swarm/swarm.ts'
import { joinCommand } from './cluster.ts'

const lines = (input: ActionInput): string[] => commandLine(action.parse(input))
const token = 'SWMTKN-1-0c913qln9zk116q6ai05mqwvcac0rp0s4ij2nddmd67745utsh-2qbr4ca7gvgxxt7tuc625zz3e'

const settings: SwarmSettings = {
  taskHistory: 5,
  heartbeatSeconds: 5,
  snapshotInterval: 10_000,
  keepOldSnapshots: 0,
  certificateSeconds: 7_776_000,
  externalCas: [],
}

describe('docker swarm init', () => {
  test('includes only flags that differ from the defaults', () => {
    expect(lines({ kind: 'swarm.init', advertiseAddr: '10.0.0.11' })).toEqual([
      'docker swarm init --advertise-addr 10.0.0.11',
    ])
    expect(
      lines({
        kind: 'swarm.init',
        advertiseAddr: 'eth1:2378',
        listenAddr: '10.0.0.11:2378',
        dataPathAddr: 'eth2',
        dataPathPort: 4790,
        defaultAddrPool: ['10.20.0.0/16', '10.30.0.0/16'],
        subnetSize: 26,
        autolock: true,
        availability: 'drain',
      }),
    ).toEqual([
      'docker swarm init --advertise-addr eth1:2378 --listen-addr 10.0.0.11:2378 --data-path-addr eth2 --availability drain ' +
        '--data-path-port 4790 --default-addr-pool 10.20.0.0/16 --default-addr-pool 10.30.0.0/16 ' +
        '--default-addr-pool-mask-length 26 --autolock',
    ])
  })

  test('omits the default data path port', () => {
    expect(lines({ kind: 'swarm.init', advertiseAddr: '10.0.0.11', dataPathPort: 0 })).toEqual([
      'docker swarm init --advertise-addr 10.0.0.11',
    ])
  })
})

describe('docker swarm join', () => {
  test('matches Docker’s output when given the full token', () => {
    expect(joinCommand(token, '10.0.0.11:2377')).toBe(`docker swarm join --token ${token} 10.0.0.11:2377`)
  })

  test('hides the token of an action', () => {
    const remoteAddrs = ['10.0.0.11:2377', '10.0.0.12']
    const join = { kind: 'swarm.join', joinToken: token, remoteAddrs } as const
    expect(lines(join)).toEqual(['docker swarm join --token SWMTKN-1-… 10.0.0.11:2377'])
    expect(lines({ ...join, advertiseAddr: '10.0.0.13', availability: 'drain' })).toEqual([
      'docker swarm join --token SWMTKN-1-… --advertise-addr 10.0.0.13 --availability drain 10.0.0.11:2377',
    ])
  })
})

test('the unlock command omits the key, because Docker prompts for it', () => {
  expect(
    lines({ kind: 'swarm.unlock', key: 'SWMKEY-1-4gHABWD08PVbjtncWifJVww+JTQm6aMA/XTbfkKgezg' }),
  ).toEqual(['docker swarm unlock'])
})

test('formats the leave, autolock and rotation commands', () => {
  expect(lines({ kind: 'swarm.leave' })).toEqual(['docker swarm leave'])
  expect(lines({ kind: 'swarm.leave', force: true })).toEqual(['docker swarm leave --force'])
  expect(lines({ kind: 'swarm.autolock', on: true })).toEqual(['docker swarm update --autolock=true'])
  expect(lines({ kind: 'swarm.autolock', on: false })).toEqual(['docker swarm update --autolock=false'])
  expect(lines({ kind: 'swarm.rotateToken', role: 'worker' })).toEqual([
    'docker swarm join-token --rotate worker',
  ])
  expect(lines({ kind: 'swarm.rotateUnlockKey' })).toEqual(['docker swarm unlock-key --rotate'])
  expect(lines({ kind: 'swarm.rotateCa' })).toEqual(['docker swarm ca --rotate'])
})

describe('docker swarm update', () => {
  test('includes only the changed settings', () => {
    const after = { ...settings, taskHistory: 3, certificateSeconds: 86_400 }
    expect(lines({ kind: 'swarm.settings', settings: after, from: settings })).toEqual([
      'docker swarm update --task-history-limit 3 --cert-expiry 24h',
    ])
    expect(lines({ kind: 'swarm.settings', settings, from: settings })).toEqual([])
  })

  test('includes all settings if the previous values are unknown', () => {
    expect(lines({ kind: 'swarm.settings', settings: { ...settings, heartbeatSeconds: 0.5 + 1 } })).toEqual([
      'docker swarm update --task-history-limit 5 --dispatcher-heartbeat 1s500ms --snapshot-interval 10000 ' +
        '--max-snapshots 0 --cert-expiry 2160h',
    ])
  })

  test('formats an external CA as CSV, with its certificate as a file', () => {
    const externalCas = [{ protocol: 'cfssl' as const, url: 'https://ca.example/sign', caCert: 'PEM' }]
    expect(lines({ kind: 'swarm.settings', settings: { ...settings, externalCas }, from: settings })).toEqual(
      ['docker swarm update --external-ca protocol=cfssl,url=https://ca.example/sign,cacert=external-ca.pem'],
    )
  })
})

describe('manager backup and recovery', () => {
  test('a backup names the node and stops Docker first', () => {
    expect(lines({ kind: 'swarm.backup', node: 'node1' })).toEqual([
      '# on node1',
      'sudo systemctl stop docker.socket docker.service',
      'sudo tar -C /var/lib/docker -czf swarm-node1.tar.gz swarm',
      'sudo systemctl start docker.socket docker.service',
    ])
  })

  test('a restore moves the old state aside and forces a new cluster without showing the key', () => {
    const key = 'SWMKEY-1-nop8hpJvysgTQMSf7MG3dWcD4rDYxT6f9Wtf06a2baw'
    const restore = lines({ kind: 'swarm.restore', backup: 'b1', advertiseAddr: '10.0.0.14', key })
    expect(restore).toEqual([
      'sudo systemctl stop docker.socket docker.service',
      'sudo mv /var/lib/docker/swarm /var/lib/docker/swarm.before-restore',
      'sudo tar -C /var/lib/docker -xzf b1.tar.gz',
      'sudo rm /var/lib/docker/swarm/docker-state.json',
      'sudo systemctl start docker.socket docker.service',
      'docker swarm init --force-new-cluster --advertise-addr 10.0.0.14',
    ])
    expect(lines({ kind: 'swarm.forceNew', key })).toEqual(['docker swarm init --force-new-cluster'])
  })

  test('starts or restarts Docker', () => {
    const start = { kind: 'swarm.startEngine', node: 'n2', name: 'node2' } as const
    expect(lines(start).at(-1)).toBe('sudo systemctl start docker.socket docker.service')
    expect(lines({ ...start, restart: true }).at(-1)).toBe('sudo systemctl restart docker.service')
  })
})
