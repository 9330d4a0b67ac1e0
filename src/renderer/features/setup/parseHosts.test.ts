import { describe, expect, it } from 'vitest'
import { parseHosts, type ParsedHost } from './parseHosts.ts'

const host = (part: Partial<ParsedHost> & { readonly host: string }): ParsedHost => ({
  line: 1,
  user: null,
  port: null,
  keyPath: null,
  jump: [],
  ...part,
})
const only = (text: string) => {
  const { hosts, errors } = parseHosts(text)
  expect(errors).toEqual([])
  expect(hosts).toHaveLength(1)
  return hosts[0]
}
const reason = (text: string) => {
  const { hosts, errors } = parseHosts(text)
  expect(hosts).toEqual([])
  expect(errors).toHaveLength(1)
  return errors[0]?.reason
}

describe('one server per line', () => {
  it.each([
    ['fra-1', { host: 'fra-1' }],
    ['10.40.0.11', { host: '10.40.0.11' }],
    ['deploy@fra-1', { host: 'fra-1', user: 'deploy' }],
    ['deploy@fra-1:2222', { host: 'fra-1', user: 'deploy', port: 2222 }],
    ['fra-1:2222', { host: 'fra-1', port: 2222 }],
    ['ssh://deploy@fra-1:2222/', { host: 'fra-1', user: 'deploy', port: 2222 }],
    ['2001:db8::11', { host: '2001:db8::11' }],
    ['root@[2001:db8::11]:2222', { host: '2001:db8::11', user: 'root', port: 2222 }],
    ['root@2001:db8::11', { host: '2001:db8::11', user: 'root' }],
    ['  fra-1  # the old one', { host: 'fra-1' }],
    ['- fra-1', { host: 'fra-1' }],
    ['"fra-1"', { host: 'fra-1' }],
    ['fra-1,', { host: 'fra-1' }],
  ])('%s', (text, expected) => expect(only(text)).toEqual(host(expected)))

  it('skips blank lines and comments but counts them in line numbers', () => {
    const { hosts, errors } = parseHosts('# Frankfurt\r\n\r\nfra-1\r\n// and\r\nfra-2:x\r\n')
    expect(hosts).toEqual([host({ host: 'fra-1', line: 3 })])
    expect(errors).toEqual([{ line: 5, text: 'fra-2:x', reason: 'Enter a port number.' }])
  })

  it('accepts comma-separated servers and rejects the whole line if one is invalid', () => {
    expect(parseHosts('fra-1, root@fra-2:22;fra-3').hosts.map((each) => each.host)).toEqual([
      'fra-1',
      'fra-2',
      'fra-3',
    ])
    expect(reason('fra-1, fra 2')).toBe('Enter one server per line, or separate them with commas.')
  })
})

describe('an Ansible inventory', () => {
  it('returns hosts with their logins and ignores groups and variables', () => {
    const { hosts, errors } = parseHosts(
      [
        '[managers]',
        'fra-1 ansible_host=10.40.0.11 ansible_user=deploy',
        'fra-2 ansible_port=2222 ansible_ssh_private_key_file=~/.ssh/fra disk=ssd',
        '[workers]',
        'fra-3',
        '[fra:children]',
        'managers',
        '[all:vars]',
        'ansible_python_interpreter=/usr/bin/python3',
      ].join('\n'),
    )
    expect(errors).toEqual([])
    expect(hosts).toEqual([
      host({ host: '10.40.0.11', user: 'deploy', line: 2 }),
      host({ host: 'fra-2', port: 2222, keyPath: '~/.ssh/fra', line: 3 }),
      host({ host: 'fra-3', line: 5 }),
    ])
  })
})

describe('ssh command lines', () => {
  it.each([
    ['ssh fra-1', { host: 'fra-1' }],
    ['$ ssh deploy@fra-1', { host: 'fra-1', user: 'deploy' }],
    ['ssh -p 2222 -l deploy fra-1', { host: 'fra-1', user: 'deploy', port: 2222 }],
    ['ssh -p2222 fra-1 uptime -p 9', { host: 'fra-1', port: 2222 }],
    ['ssh -vAi ~/.ssh/fra root@fra-1', { host: 'fra-1', user: 'root', keyPath: '~/.ssh/fra' }],
    ['ssh -i "my keys/fra" fra-1', { host: 'fra-1', keyPath: 'my keys/fra' }],
    [
      'ssh -J ops@bastion.fra:2200,inner fra-1',
      {
        host: 'fra-1',
        jump: [
          { host: 'bastion.fra', user: 'ops', port: 2200 },
          { host: 'inner', user: null, port: null },
        ],
      },
    ],
    [
      'ssh -o Port=2222 -o StrictHostKeyChecking=yes -oUser=deploy fra-1',
      { host: 'fra-1', user: 'deploy', port: 2222 },
    ],
    ['ssh -L 8080:localhost:80 fra-1', { host: 'fra-1' }],
    ['ssh pi@home.example.net -p 2201', { host: 'home.example.net', user: 'pi', port: 2201 }],
    [
      'ssh fra-1 -i ~/.ssh/fra -l deploy uptime -p 9',
      { host: 'fra-1', user: 'deploy', keyPath: '~/.ssh/fra' },
    ],
    ['ssh -p 2222 -l deploy root@fra-1 -p 23', { host: 'fra-1', user: 'deploy', port: 2222 }],
  ])('%s', (text, expected) => expect(only(text)).toEqual(host(expected)))

  it('explains what is wrong with an invalid command', () => {
    expect(reason('ssh -p 2222')).toBe('This ssh command does not specify a host.')
    expect(reason('ssh -p')).toBe('-p requires a value.')
    expect(reason('ssh fra-1 -p')).toBe('-p requires a value.')
    expect(reason('ssh -i "open fra-1')).toBe('The closing quote (") is missing.')
    expect(reason('ssh -J a@b@/ fra-1')).toContain('Invalid jump host')
  })
})

describe('invalid input', () => {
  it.each([
    ['fra-1:70000', 'The port must be between 1 and 65535.'],
    ['fra-1:', 'Enter a port number.'],
    ['@fra-1', 'Enter a user name.'],
    ['de ploy@fra-1', 'Enter one server per line, or separate them with commas.'],
    ['fra_1/etc', 'Use only letters, digits, dots and hyphens in the host name. Do not include a path.'],
    ['10.0.0.1 fra-1', 'Enter one server per line, or separate them with commas.'],
  ])('%s', (text, expected) => expect(reason(text)).toBe(expected))

  it('returns no hosts or errors for blank input', () => {
    expect(parseHosts(' \n\t\n')).toEqual({ hosts: [], errors: [] })
  })
})
