import { describe, expect, it } from 'vitest'
import type { SetupChoices } from '#shared/model/setup/setup.ts'
import { checkedSetup, withChoices, draft } from '#testing/renderer/setupFixtures.ts'
import { parseHosts } from '../parseHosts.ts'
import {
  addHosts,
  addDiscoveredHosts,
  withConfiguredUsers,
  withoutMachine,
  withCustomLogin,
  withSharedLogin,
} from './addMachines.ts'

const { choices: emptyChoices } = draft()
const routes = (choices: SetupChoices, text: string) =>
  addHosts(choices, parseHosts(text).hosts).added.map((each) => each.way)

describe('manually entered servers', () => {
  it('use the shared login by default', () => {
    expect(routes(emptyChoices, 'fra-1\nfra-2:2222\ndeploy@fra-3')).toEqual([
      { kind: 'shared', host: 'fra-1' },
      { kind: 'shared', host: 'fra-2', port: 2222 },
      { kind: 'shared', host: 'fra-3' },
    ])
  })

  it('do not get the shared password if they have another user', () => {
    const shared = { ...emptyChoices.shared, auth: { kind: 'password', password: 'typed' } } as const
    expect(JSON.stringify(routes({ ...emptyChoices, shared }, 'fra-1\nother@fra-2'))).not.toContain('typed')
  })

  it('set the shared user if they are added first and all specify the same user', () => {
    const { choices, added } = addHosts(emptyChoices, parseHosts('root@fra-1, root@fra-2').hosts)
    expect(choices.shared.user).toBe('root')
    expect(added.map((each) => each.way.kind)).toEqual(['shared', 'shared'])
    expect(addHosts(checkedSetup(5).choices, parseHosts('root@ams-1').hosts).choices.shared.user).toBe(
      'deploy',
    )
  })

  it('use their own login if one is specified', () => {
    expect(routes(checkedSetup(5).choices, 'ssh -i ~/.ssh/ams -J ops@bastion:2200 root@ams-1')).toEqual([
      {
        kind: 'own',
        endpoint: {
          kind: 'ssh',
          host: 'ams-1',
          port: 22,
          user: 'root',
          auth: { kind: 'key', path: '~/.ssh/ams', passphrase: null },
          jump: [{ host: 'bastion', port: 2200, user: 'ops', auth: { kind: 'auto' } }],
          socket: '/var/run/docker.sock',
        },
      },
    ])
  })

  it('default to the user from ~/.ssh/config, as do their jump hosts', () => {
    const { hosts } = parseHosts('pi\nroot@nas\nssh -J bastion,gate root@fra-1\nfra-2')
    const users = { pi: 'pi', nas: 'admin', bastion: 'ops' }
    const { added } = addHosts(checkedSetup(5).choices, withConfiguredUsers(hosts, users))
    expect(added.map(({ way }) => way)).toMatchObject([
      { kind: 'own', endpoint: { host: 'pi', user: 'pi' } },
      { kind: 'own', endpoint: { host: 'nas', user: 'root' } },
      {
        kind: 'own',
        endpoint: {
          user: 'root',
          jump: [
            { host: 'bastion', user: 'ops' },
            { host: 'gate', user: 'root' },
          ],
        },
      },
      { kind: 'shared', host: 'fra-2' },
    ])
  })

  it('are added only once, regardless of the user', () => {
    const { added, duplicates } = addHosts(
      checkedSetup(5).choices,
      parseHosts('10.40.0.11\nroot@10.40.0.12\nFRA-9\nfra-9').hosts,
    )
    expect(added).toHaveLength(1)
    expect(duplicates).toEqual(['10.40.0.11', '10.40.0.12', 'fra-9'])
  })

  it('get unique IDs', () => {
    const { added } = addHosts(emptyChoices, parseHosts('a\nb\nc').hosts)
    expect(new Set(added.map((each) => each.id)).size).toBe(3)
  })
})

describe('discovered hosts', () => {
  it('keep their connection settings, and are skipped without shell access', () => {
    const place = { name: 'x', address: 'x', savedAs: null }
    const { added } = addDiscoveredHosts(emptyChoices, [
      { ...place, source: 'local', endpoint: { kind: 'local', socket: '/run/docker.sock' } },
      {
        ...place,
        source: 'context',
        endpoint: { kind: 'tls', host: 'a', port: 2376, ca: 'a', cert: 'b', key: 'c' },
      },
      {
        ...place,
        source: 'sshConfig',
        endpoint: {
          kind: 'ssh',
          host: 'nas',
          port: 2222,
          user: 'admin',
          auth: { kind: 'agent' },
          jump: [],
          socket: '/s',
        },
      },
    ])
    expect(added.map((each) => each.way.kind)).toEqual(['local', 'own'])
  })
})

describe('changing a server', () => {
  it('removes the server along with its role and ignored problems', () => {
    const chosen = withChoices(checkedSetup(5), {
      plans: { m1: { role: 'manager', advertise: null } },
      accepted: ['m1/reachability', 'm10/reachability'],
    })
    expect(withoutMachine(chosen.choices, 'm1')).toEqual({
      machines: checkedSetup(5).choices.machines.slice(1),
      plans: {},
      accepted: ['m10/reachability'],
    })
  })

  it('switches between a custom login and the shared login', () => {
    const { choices } = checkedSetup(5)
    const own = withCustomLogin(choices, 'm2', {
      kind: 'ssh',
      host: '10.40.0.12',
      port: 2222,
      user: 'root',
      auth: { kind: 'auto' },
      jump: [],
      socket: '/s',
    })
    expect(own.machines[1]?.way.kind).toBe('own')
    expect(withSharedLogin({ ...choices, ...own }, 'm2').machines[1]?.way).toEqual({
      kind: 'shared',
      host: '10.40.0.12',
      port: 2222,
    })
  })
})
