import { describe, expect, it } from 'vitest'
import { connection } from '#testing/renderer/apiFixtures.ts'
import { suggestAdvertiseAddress, hostOf } from './advertiseAddress.ts'
import { emptyInitForm, validateInitForm } from './InitDialog.tsx'
import { emptyJoinForm, parseJoinCommand, validateJoinForm } from './NoSwarmPage.tsx'
import { suggestManagerConnection, findSavedConnection } from './managerConnection.ts'
import { describeQuorum } from './managerStatus.ts'
import { manager, recovery } from '#testing/renderer/recoveryFixtures.ts'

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
    expect(suggestAdvertiseAddress({ endpoint: ssh('10.20.0.11') }, [])).toBe('10.20.0.11')
    expect(suggestAdvertiseAddress({ endpoint: ssh('fd00::11') }, [])).toBe('fd00::11')
    expect(suggestAdvertiseAddress({ endpoint: ssh('node1.example.com') }, [])).toBe('')
    expect(suggestAdvertiseAddress({ endpoint: ssh('127.0.0.1') }, [])).toBe('')
    expect(suggestAdvertiseAddress(connection(), [])).toBe('')
  })

  it('suggests an address of the server if the connection uses NAT or a hostname', () => {
    const hostAddresses = ['10.20.0.11', '192.168.7.5']
    expect(suggestAdvertiseAddress({ endpoint: ssh('192.168.7.5') }, hostAddresses)).toBe('192.168.7.5')
    expect(suggestAdvertiseAddress({ endpoint: ssh('203.0.113.9') }, hostAddresses)).toBe('10.20.0.11')
    expect(suggestAdvertiseAddress({ endpoint: ssh('node1.example.com') }, hostAddresses)).toBe('10.20.0.11')
    expect(suggestAdvertiseAddress(connection(), hostAddresses)).toBe('10.20.0.11')
  })

  it('omits empty fields so that Docker uses its defaults', () => {
    expect(validateInitForm({ ...emptyInitForm, advertiseAddr: '10.0.0.1' })).toEqual({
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
    const result = validateInitForm({
      ...emptyInitForm,
      advertiseAddr: '10.0.0.1',
      pools: '10.10.0.0/16, 10.11.0.0/16',
      subnetSize: '26',
    })
    expect(result).toMatchObject({
      data: { defaultAddrPool: ['10.10.0.0/16', '10.11.0.0/16'], subnetSize: 26 },
    })
  })

  it.each([
    [{ advertiseAddr: 'http://x' }, 'advertiseAddr', /without spaces or slashes/],
    [{ dataPathPort: '80' }, 'dataPathPort', /between 1024 and 49151/],
    [
      { pools: '10.0.0.0' },
      'defaultAddrPool',
      '10.0.0.0 is not a valid pool. Use CIDR notation, such as 10.0.0.0/8.',
    ],
    [{ subnetSize: '99' }, 'subnetSize', 'Must be at most 32.'],
  ])('rejects %o with a field error', (overrides, field, reason) => {
    const result = validateInitForm({ ...emptyInitForm, advertiseAddr: '10.0.0.1', ...overrides })
    expect(result.errors?.[field]).toEqual(
      typeof reason === 'string' ? reason : expect.stringMatching(reason),
    )
  })
})

describe('joining a swarm', () => {
  const token = 'SWMTKN-1-abc123-def456'

  it('parses the join command that Docker prints', () => {
    expect(parseJoinCommand(`    docker swarm join --token ${token} 10.0.0.1:2377\n`)).toEqual({
      joinToken: token,
      managers: '10.0.0.1:2377',
    })
    expect(parseJoinCommand(`docker swarm join \\\n  --token ${token} \\\n  10.0.0.1:2377`)?.managers).toBe(
      '10.0.0.1:2377',
    )
    expect(parseJoinCommand(token)).toBeNull()
  })

  it('trims the token', () => {
    const result = validateJoinForm({ ...emptyJoinForm, managers: '10.0.0.1:2377', joinToken: ` ${token} ` })
    expect(result).toMatchObject({ data: { joinToken: token, remoteAddrs: ['10.0.0.1:2377'] } })
  })

  it.each([
    [{ managers: '' }, 'remoteAddrs', 'Enter the address of a manager.'],
    [{ joinToken: 'SWMTKN-1-abc1…def4' }, 'joinToken', 'This token is masked. Paste the full token.'],
    [{ joinToken: 'SWMTKN-1-abc' }, 'joinToken', 'Enter the full join token. It starts with “SWMTKN-1-”.'],
  ])('rejects %o with a field error', (overrides, field, reason) => {
    const result = validateJoinForm({
      ...emptyJoinForm,
      managers: '10.0.0.1',
      joinToken: token,
      ...overrides,
    })
    expect(result.errors?.[field]).toBe(reason)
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

  it('uses the credentials of the current connection', () => {
    const suggestion = suggestManagerConnection(
      connection({ endpoint: ssh('10.0.0.9') }),
      manager({ address: '10.0.0.1:2377' }),
    )
    expect(suggestion.endpoint).toEqual(ssh('10.0.0.1'))
  })

  it('is matched to a saved connection with the same host', () => {
    const saved = connection({ id: 'c2', endpoint: ssh('10.0.0.1') })
    expect(findSavedConnection([connection(), saved], '10.0.0.1:2377')).toBe(saved)
    expect(findSavedConnection([saved], '10.0.0.2:2377')).toBeNull()
  })
})

it('reports only the reachable managers if the swarm has quorum', () => {
  expect(describeQuorum(recovery({ quorum: true, up: 1 }))).toBe(
    'The swarm has a leader. 1 of 3 managers is reachable from Swarmdeck.',
  )
})

it('reports how many managers are up and how many quorum needs', () => {
  expect(describeQuorum(recovery({ up: 1, needed: 2 }))).toBe(
    '1 of 3 managers is up; 2 are needed for quorum.',
  )
})
