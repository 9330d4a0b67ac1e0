import { describe, expect, it } from 'vitest'
import { connection } from '../../../../testing/renderer/apiFixtures.ts'
import { advertiseOf, hostOf } from './advertise.ts'
import { emptyInit, readInit } from './InitDialog.tsx'
import { emptyJoin, joinLineOf, readJoin } from './NoSwarmPage.tsx'
import { managerPlace, savedFor } from './managerPlace.ts'
import { quorumSentence } from './outlookWords.ts'
import { manager, recovery } from '../../../../testing/renderer/recoveryFixtures.ts'

const ssh = (host: string) => ({
  kind: 'ssh' as const,
  host,
  port: 22,
  user: 'deploy',
  auth: { kind: 'auto' as const },
  jump: [],
  socket: '/var/run/docker.sock',
})

describe('creating a swarm', () => {
  it('suggests the connection host if it is a non-loopback IP address', () => {
    expect(advertiseOf({ endpoint: ssh('10.20.0.11') }, [])).toBe('10.20.0.11')
    expect(advertiseOf({ endpoint: ssh('fd00::11') }, [])).toBe('fd00::11')
    expect(advertiseOf({ endpoint: ssh('node1.example.com') }, [])).toBe('')
    expect(advertiseOf({ endpoint: ssh('127.0.0.1') }, [])).toBe('')
    expect(advertiseOf(connection(), [])).toBe('')
  })

  it('suggests an address of the server if the connection uses NAT or a hostname', () => {
    const own = ['10.20.0.11', '192.168.7.5']
    expect(advertiseOf({ endpoint: ssh('192.168.7.5') }, own)).toBe('192.168.7.5')
    expect(advertiseOf({ endpoint: ssh('203.0.113.9') }, own)).toBe('10.20.0.11')
    expect(advertiseOf({ endpoint: ssh('node1.example.com') }, own)).toBe('10.20.0.11')
    expect(advertiseOf(connection(), own)).toBe('10.20.0.11')
  })

  it('omits empty fields so that Docker uses its defaults', () => {
    expect(readInit({ ...emptyInit, advertiseAddr: '10.0.0.1' })).toEqual({
      data: {
        kind: 'swarm.init',
        advertiseAddr: '10.0.0.1',
        listenAddr: '0.0.0.0:2377',
        autolock: false,
        availability: 'active',
      },
    })
  })

  it('accepts pools separated by commas or spaces', () => {
    const read = readInit({
      ...emptyInit,
      advertiseAddr: '10.0.0.1',
      pools: '10.10.0.0/16, 10.11.0.0/16',
      subnetSize: '26',
    })
    expect(read).toMatchObject({
      data: { defaultAddrPool: ['10.10.0.0/16', '10.11.0.0/16'], subnetSize: 26 },
    })
  })

  it.each([
    [{ advertiseAddr: '' }, 'advertiseAddr', 'Enter an address.'],
    [{ advertiseAddr: 'http://x' }, 'advertiseAddr', /holds no spaces or slashes/],
    [{ dataPathPort: '80' }, 'dataPathPort', /between 1024 and 49151/],
    [
      { pools: '10.0.0.0' },
      'defaultAddrPool',
      '10.0.0.0 is not a valid pool. Use CIDR notation, such as 10.0.0.0/8.',
    ],
    [{ subnetSize: '99' }, 'subnetSize', 'At most 32.'],
  ])('rejects %o with a field error', (part, field, reason) => {
    const read = readInit({ ...emptyInit, advertiseAddr: '10.0.0.1', ...part })
    expect(read.errors?.[field]).toEqual(typeof reason === 'string' ? reason : expect.stringMatching(reason))
  })
})

describe('joining a swarm', () => {
  const token = 'SWMTKN-1-abc123-def456'

  it('parses the join command that Docker prints', () => {
    expect(joinLineOf(`    docker swarm join --token ${token} 10.0.0.1:2377\n`)).toEqual({
      joinToken: token,
      managers: '10.0.0.1:2377',
    })
    expect(joinLineOf(`docker swarm join \\\n  --token ${token} \\\n  10.0.0.1:2377`)?.managers).toBe(
      '10.0.0.1:2377',
    )
    expect(joinLineOf(token)).toBeNull()
  })

  it('trims the token', () => {
    const read = readJoin({ ...emptyJoin, managers: '10.0.0.1:2377', joinToken: ` ${token} ` })
    expect(read).toMatchObject({ data: { joinToken: token, remoteAddrs: ['10.0.0.1:2377'] } })
  })

  it.each([
    [{ managers: '' }, 'remoteAddrs', 'Enter the address of a manager.'],
    [{ joinToken: 'SWMTKN-1-abc1…def4' }, 'joinToken', 'This token is masked. Paste the full token.'],
    [{ joinToken: 'SWMTKN-1-abc' }, 'joinToken', 'A join token reads SWMTKN-1-… with two parts after it.'],
  ])('rejects %o with a field error', (part, field, reason) => {
    const read = readJoin({ ...emptyJoin, managers: '10.0.0.1', joinToken: token, ...part })
    expect(read.errors?.[field]).toBe(reason)
  })
})

describe('another manager', () => {
  it.each([
    ['10.0.0.1:2377', '10.0.0.1'],
    ['[fd00::1]:2377', 'fd00::1'],
    ['fd00::1', 'fd00::1'],
    ['node1', 'node1'],
  ])('with address %s has host %s', (address, host) => {
    expect(hostOf(address)).toBe(host)
  })

  it('uses the login of the current connection', () => {
    const place = managerPlace(
      connection({ endpoint: ssh('10.0.0.9') }),
      manager({ address: '10.0.0.1:2377' }),
    )
    expect(place.endpoint).toEqual(ssh('10.0.0.1'))
  })

  it('is matched to a saved connection with the same host', () => {
    const saved = connection({ id: 'c2', endpoint: ssh('10.0.0.1') })
    expect(savedFor([connection(), saved], '10.0.0.1:2377')).toBe(saved)
    expect(savedFor([saved], '10.0.0.2:2377')).toBeNull()
  })
})

it('reports only the reachable managers if the swarm has quorum', () => {
  expect(quorumSentence(recovery({ quorum: true, up: 1 }))).toBe(
    'The swarm has a leader. 1 of 3 managers is reachable from Swarmdeck.',
  )
})

it('reports how many managers are up and how many quorum needs', () => {
  expect(quorumSentence(recovery({ up: 1, needed: 2 }))).toBe(
    '1 of 3 managers is up; 2 are needed for quorum.',
  )
})
