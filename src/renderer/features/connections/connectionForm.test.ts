import { describe, expect, test } from 'vitest'
import type { Endpoint } from '#shared/model/connection.ts'
import {
  emptyForm,
  emptyHop,
  fieldOf,
  isSameLogin,
  toConnectionForm,
  validateConnectionForm,
  type ConnectionForm,
  type HopForm,
} from './connectionForm.ts'

const ssh = (overrides: Partial<ConnectionForm> = {}): ConnectionForm => ({
  ...emptyForm(),
  name: 'prod',
  target: { ...emptyHop(), host: '10.20.0.11', user: 'deploy' },
  ...overrides,
})
const errorsOf = (form: ConnectionForm) => {
  const result = validateConnectionForm(form)
  return 'errors' in result ? result.errors : {}
}

describe('an ssh address', () => {
  test('is converted to a draft', () => {
    expect(validateConnectionForm(ssh())).toEqual({
      draft: {
        name: 'prod',
        readOnly: false,
        endpoint: {
          kind: 'ssh',
          host: '10.20.0.11',
          port: 22,
          user: 'deploy',
          auth: { kind: 'auto' },
          jump: [],
          socket: '/var/run/docker.sock',
        },
      },
    })
  })

  test('uses the host as the default name', () => {
    expect(validateConnectionForm(ssh({ name: ' ' }))).toMatchObject({ draft: { name: '10.20.0.11' } })
  })

  test.each(['', '22x', '0', '65536', '1e3', '-1', '2.5'])(
    'rejects the port %j with a field error',
    (port) => {
      expect(Object.keys(errorsOf(ssh({ target: { ...ssh().target, port } })))).toEqual(['target.port'])
    },
  )

  test.each([
    ['deploy@node1:2222', {}],
    ['ssh deploy@node1 -p 2222', {}],
    ['ssh -i ~/k deploy@node1 -p 2222', { auth: { kind: 'key', path: '~/k', passphrase: null } }],
    ['ssh -J ops@gate deploy@node1 -p 2222', { jump: [{ host: 'gate', port: 22, user: 'ops' }] }],
  ])('splits %s into fields', (host, expected) => {
    expect(validateConnectionForm(ssh({ name: '', target: { ...emptyHop(), host } }))).toMatchObject({
      draft: { name: 'node1', endpoint: { host: 'node1', port: 2222, user: 'deploy', ...expected } },
    })
  })

  test('rejects an invalid host and a missing user', () => {
    expect(errorsOf(ssh({ target: { ...emptyHop(), host: 'deploy@node1/etc' } }))).toEqual({
      'target.host': 'Use only letters, digits, dots and hyphens in the host name. Do not include a path.',
      'target.user': 'Enter a user name.',
    })
  })

  test('requires a key file for key authentication', () => {
    expect(errorsOf(ssh({ target: { ...ssh().target, auth: 'key' } }))).toEqual({
      'target.keyPath': 'Choose a private key file.',
    })
  })

  test('sends the entered secret, or null if the saved secret should be kept', () => {
    const auth = (secret: string) =>
      validateConnectionForm(ssh({ target: { ...ssh().target, auth: 'password', secret } }))
    expect(auth('')).toMatchObject({ draft: { endpoint: { auth: { kind: 'password', password: null } } } })
    expect(auth('s3cret')).toMatchObject({ draft: { endpoint: { auth: { password: 's3cret' } } } })
  })

  test('reports errors on the right jump host', () => {
    const jump = [{ ...emptyHop(), host: 'bastion', user: 'ops' }, emptyHop()]
    expect(Object.keys(errorsOf(ssh({ jump })))).toEqual(['jump.1.host', 'jump.1.user'])
  })

  test('keeps the trusted host key only if the host is unchanged', () => {
    const hostKey = 'SHA256:q7Vn0c3MTz9LxR4aYw2Ke8HdPf6UjB1sGoN5mEi7Ck4'
    const existing: Endpoint = {
      kind: 'ssh',
      host: '10.20.0.11',
      port: 22,
      user: 'deploy',
      auth: { kind: 'auto' },
      hostKey,
      jump: [],
      socket: '/var/run/docker.sock',
    }
    expect(validateConnectionForm(ssh(), existing)).toMatchObject({ draft: { endpoint: { hostKey } } })
    const moved = validateConnectionForm(ssh({ target: { ...ssh().target, host: '10.20.0.12' } }), existing)
    expect('draft' in moved && moved.draft.endpoint).not.toHaveProperty('hostKey')
  })
})

test('a TLS address requires a CA, and accepts a client certificate and key only as a pair', () => {
  const missing = (files: Partial<ConnectionForm>) =>
    Object.keys(errorsOf({ ...emptyForm(), kind: 'tls', tlsHost: 'node1', ...files }))
  expect(missing({})).toEqual(['ca'])
  expect(missing({ ca: 'ca.pem' })).toEqual([])
  expect(missing({ ca: 'ca.pem', cert: 'cert.pem' })).toEqual(['certKey'])
  expect(missing({ ca: 'ca.pem', certKey: 'key.pem' })).toEqual(['cert'])
})

test('a TLS address accepts a DOCKER_HOST value', () => {
  const form = { ...emptyForm(), kind: 'tls' as const, tlsHost: 'tcp://node1:2377', ca: 'ca.pem' }
  expect(validateConnectionForm(form)).toMatchObject({ draft: { endpoint: { host: 'node1', port: 2377 } } })
})

test('includes a sudo password for SSH and local endpoints unless it is empty', () => {
  const endpointOf = (form: ConnectionForm) => {
    const result = validateConnectionForm(form)
    return 'draft' in result ? result.draft.endpoint : null
  }
  expect(endpointOf(ssh({ sudoPassword: 'hunter2' }))).toMatchObject({ sudoPassword: 'hunter2' })
  expect(endpointOf(ssh({ kind: 'local', sudoPassword: 'hunter2' }))).toMatchObject({
    sudoPassword: 'hunter2',
  })
  expect(endpointOf(ssh({ kind: 'local' }))).toEqual({ kind: 'local', socket: '/var/run/docker.sock' })
})

test('loads a saved connection into the form without its secret', () => {
  const saved = validateConnectionForm(
    ssh({ jump: [{ ...emptyHop(), host: 'bastion', user: 'ops', auth: 'agent' }] }),
  )
  if (!('draft' in saved)) throw new Error('expected a valid form')
  const form = toConnectionForm(saved.draft)
  expect(form).toMatchObject({
    kind: 'ssh',
    target: { host: '10.20.0.11', port: '22', user: 'deploy', secret: '' },
    jump: [{ host: 'bastion', auth: 'agent' }],
  })
  expect(validateConnectionForm(form)).toEqual(saved)
})

test('maps error paths to form fields', () => {
  expect(fieldOf('ssh', ['endpoint', 'jump', '0', 'auth', 'path'])).toBe('jump.0.keyPath')
  expect(fieldOf('tls', ['endpoint', 'key'])).toBe('certKey')
  expect(fieldOf('ssh', ['name'])).toBe('name')
})

describe('a saved secret', () => {
  const hop = { host: 'node1', port: 22, user: 'ops', hostKey: `SHA256:${'A'.repeat(43)}` }
  const auth = { kind: 'key', path: '~/k' } as const
  const endpoint: Endpoint = {
    kind: 'ssh',
    ...hop,
    auth,
    socket: '/s',
    jump: [{ ...hop, host: 'gate', auth }],
  }
  const form = toConnectionForm({ name: 'prod', readOnly: false, endpoint, savedSecrets: [0] })
  const edit = (changes: Partial<HopForm>) => ({ ...form, target: { ...form.target, ...changes } })

  test('is known for each hop', () => {
    expect([form.target, ...form.jump].map((each) => isSameLogin(each, each.savedFor))).toEqual([true, false])
  })

  test.each([{ host: 'node2' }, { port: '2222' }, { user: 'root' }])(
    'is asked for again after %j',
    (changes) => {
      expect(Object.keys(errorsOf(edit(changes)))).toEqual(['target.secret'])
      expect(errorsOf(edit({ ...changes, secret: 'typed' }))).toEqual({})
    },
  )

  test.each<Partial<HopForm>>([{}, { keyPath: '~/other' }, { host: 'node2', auth: 'agent' }])(
    'is not asked for after %j',
    (changes) => expect(errorsOf(edit(changes))).toEqual({}),
  )

  test('stays if the user replaces the expected host key', () => {
    const hostKey = `SHA256:${'B'.repeat(43)}`
    expect(validateConnectionForm(edit({ hostKey }), endpoint)).toMatchObject({
      draft: { endpoint: { hostKey } },
    })
  })
})

describe('a mistyped IP address', () => {
  const hop = (host: string): HopForm => ({ ...emptyHop(), host, user: 'deploy' })
  const message = '10.20.0.311 is not a valid IP address.'

  test.each(['10.20.0.311', '10.20.0.311:22', 'root@10.20.0.311'])(
    'is an error at the field with %s',
    (host) => {
      expect(errorsOf(ssh({ target: hop(host), jump: [hop('bastion'), hop(host)] }))).toEqual({
        'target.host': message,
        'jump.1.host': message,
      })
      expect(errorsOf({ ...emptyForm(), kind: 'tls', tlsHost: host })['tlsHost']).toBe(message)
    },
  )

  test.each(['0.11', '311', 'web_1', '10.20.0.11-2222', '10.20.0.311.example.test', 'fe80::1%eth0'])(
    'is not assumed for %s',
    (host) => expect(errorsOf(ssh({ target: hop(host) }))).toEqual({}),
  )

  test('is accepted if the connection was saved with it', () => {
    const saved: Endpoint = {
      kind: 'ssh',
      host: '10.20.11',
      port: 22,
      user: 'deploy',
      auth: { kind: 'auto' },
      jump: [],
      socket: '/var/run/docker.sock',
    }
    expect(validateConnectionForm(ssh({ target: hop('10.20.11') }), saved)).toHaveProperty('draft')
  })
})
