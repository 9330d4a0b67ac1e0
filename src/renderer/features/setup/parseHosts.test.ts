import { describe, expect, it } from 'vitest'
import { parseHosts, type ParsedHost } from './parseHosts.ts'

const host = (part: Partial<ParsedHost> & { readonly host: string }): ParsedHost => ({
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
    expect(hosts).toEqual([host({ host: 'fra-1' })])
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
  it.each([
    [
      'comments',
      '[m] # x\n;m0 ansible_host=old\n; old manager\nm1 note="a # b" ansible_port=23 # x',
      { port: 23 },
    ],
    [
      'a repeated name',
      '[all]\nm1 ansible_host=real\n[a]\nm1\n[b]\nm1 ansible_user=u',
      { host: 'real', user: 'u' },
    ],
    [
      'variables of all',
      'm1\n[all:vars]\nansible_user = "u"\nansible_port=23 # x\nansible_ssh_private_key_file=~/my key',
      { user: 'u', port: 23, keyPath: '~/my key' },
    ],
    ['a host over its group', '[a]\nm1:23\n[a:vars]\nansible_port=24', { port: 23 }],
    [
      'a child over its parent',
      '[z:children]\na\n[a]\nm1\n[a:vars]\nansible_user=a\n[z:vars]\nansible_user=z\nansible_port=23',
      { user: 'a', port: 23 },
    ],
    [
      'the later group name',
      '[b]\nm1\n[a]\nm1\n[b:vars]\nansible_user=b\n[a:vars]\nansible_user=a',
      { user: 'b' },
    ],
    [
      'group priority',
      '[b]\nm1\n[a]\nm1\n[b:vars]\nansible_user=b\n[a:vars]\nansible_user=a\nansible_group_priority=2',
      { user: 'a' },
    ],
    ['IPv6 with ansible_port', 'm1 ansible_host=::1 ansible_port=23', { host: '::1', port: 23 }],
    ['IPv6 in brackets', '[a]\n[::1]:23', { host: '::1', port: 23 }],
    ['a variable reference', 'm1 ansible_host="{{ inventory_hostname }}.test"', { host: 'm1.test' }],
    [
      'a jump host',
      `m1 ansible_ssh_common_args='-o ProxyJump=u@gate:23'`,
      { jump: [{ host: 'gate', user: 'u', port: 23 }] },
    ],
    ['text from a chat', '```yaml\nall:\n  hosts:\u00a0m1\n```', {}],
    [
      'YAML',
      'all:\n  vars: &v {ansible_port: 23, ansible_user: all}\n  children:\n    a:\n      vars: {<<: *v, ansible_user: a}\n      hosts:\n        m1:',
      { user: 'a', port: 23 },
    ],
  ])('reads %s', (_, text, expected) => expect(only(text)).toEqual(host({ host: 'm1', ...expected })))

  it.each([
    ['n[08:10].test', 'n08.test n09.test n10.test'],
    ['[a:b]-[1:4:2]:23', 'a-1 a-3 b-1 b-3'],
    ['[a]\nm1\nssh m2\nm3, m4', 'm1 m2 m3 m4'],
  ])('lists the hosts of %j', (text, expected) =>
    expect(
      parseHosts(text)
        .hosts.map((each) => each.host)
        .join(' '),
    ).toBe(expected),
  )

  it.each([
    ['n[1:99999999999]', 'at most 200'],
    ['a[1:150]\nb[1:150]', 'at most 200'],
    ['m1 ansible_port=ssh', 'ansible_port is not valid'],
    ['n[3:1]', 'ascending range'],
    ['[a]\nm1:23\nm1:24', 'another port'],
    ['[a:children]\nb\n[b:children]\na', 'cannot contain itself'],
    ['[a:children]\nb', 'no group “b”'],
    ['[a:vars]\nansible_user=u', 'no group “a”'],
    ['[a:var]', 'Use [NAME]'],
    ['[all:vars]\nm1', 'name=value'],
    ['[a]\nansible_password=hunter2', 'after a host name'],
    ['m1 ansible_password=hunter2 m2', 'one server per line'],
    ['m[1:9] ansible_private_key_file="{{ unknown }}"', 'cannot evaluate ansible_private_key_file'],
    ['m1 ansible_ssh_common_args="-C gate"', 'only ssh options'],
    [`m1 ansible_ssh_common_args='-o "ProxyCommand nc %h %p"'`, '~/.ssh/config'],
    ['all:\n  hosts:\n    - m1', 'without a dash'],
    ['all:\n  hosts:\n  m1:', 'only hosts, children and vars'],
    ['all:\n  vars:\n    ansible_password: "hunter2', 'quote'],
    ['all:\n  children:\n    b: *a', 'alias'],
    ['plugin: hcloud', 'dynamic inventory'],
  ])('rejects %j', (text, expected) => {
    const { errors } = parseHosts(text)
    expect(errors.map((each) => each.reason)).toEqual([expect.stringContaining(expected)])
    expect(JSON.stringify(errors)).not.toContain('hunter2')
  })

  it('lists the login settings that it ignores', () => {
    const { hosts, notes } = parseHosts(
      'localhost ansible_connection=local\n[managers]\nm[1:4] disk=ssd Ansible_User=u ansible_ssh_args="-F cfg -o ControlMaster=auto"',
    )
    expect(hosts).toHaveLength(4)
    expect(notes.map((each) => `${each.text}: ${each.reason}`)).toEqual([
      'managers: Groups do not set roles. Choose the roles on the next page.',
      'localhost: Skipped, because ansible_connection is local, not ssh.',
      'm1 and 3 more: Ansible_User is ignored. Write it in lowercase.',
      'm1 and 3 more: The ssh option -F is ignored.',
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
    expect(parseHosts(' \n\t\n')).toEqual({ hosts: [], errors: [], notes: [] })
  })
})

describe('a pasted table', () => {
  it.each([
    ['tabs', 'oven\t10.20.0.11\nmixer\t10.20.0.12'],
    ['commas', '10.20.0.11,oven\n10.20.0.12,mixer'],
    ['a header in another language', 'Nom;Adresse\nfour;10.20.0.11\n;10.20.0.12'],
    [
      'a BOM, quotes and CRLF',
      '\uFEFF"Name","IP"\r\n"a, ""b"" c","10.20.0.11"\r\n"c\r\nd","10.20.0.12"\r\n,\r\n',
    ],
    ['a title and empty cells', 'Our servers:\n\n#\tHostname\tIP address\n1\t\t10.20.0.11\n\tb\t10.20.0.12'],
    ['one column', 'IP address\n10.20.0.11\n10.20.0.12'],
  ])('with %s gives only the addresses', (_, text) => {
    const { hosts, errors, notes } = parseHosts(text)
    expect([hosts, errors]).toEqual([[host({ host: '10.20.0.11' }), host({ host: '10.20.0.12' })], []])
    expect(notes).toHaveLength(1)
  })

  it('gives the user and the port', () =>
    expect(only('host,user,port,role\nfra-1,ops,2222,manager')).toEqual(
      host({ host: 'fra-1', user: 'ops', port: 2222 }),
    ))

  it.each([
    ['oven,manager', 'looks like a role'],
    ['oven\tWorker', 'looks like a role'],
    ['"worker1";"worker"', 'looks like a role'],
    ['10.20.0.11, manager', 'looks like a role'],
    ['oven,10.20.0.11', 'mixes names and IP addresses'],
    ['Name,Public IP,Private IP\noven,10.20.0.11,10.30.0.11', 'Public IP, Private IP'],
    ['Name,IP\noven,', 'no address'],
    ['Name,IP,Port\noven,10.20.0.11,ssh', 'port number'],
    ['10.20.0.311', 'not a valid IP address'],
    ['010.020.000.011', 'not a valid IP address'],
    ['10.20.0.11-13', 'range'],
  ])('refuses %j', (text, expected) => expect(reason(text)).toContain(expected))

  it.each([
    ['server\nworker1', 2],
    ['a,b\nc,d', 4],
    ['manager,worker', 2],
    ['manager,node1', 2],
    ['oven,worker1', 2],
    ['10.20.0.11,10.20.0.12\n10.20.0.13,10.20.0.14', 4],
    ['# host, old\na,b\n10.20.0.11.example.test', 3],
    ['ssh -J a,b.test c\nssh -J a,b.test d', 2],
  ])('is not assumed for %j', (text, count) => {
    const { hosts, errors, notes } = parseHosts(text)
    expect([hosts.length, errors, notes]).toEqual([count, [], []])
  })
})
