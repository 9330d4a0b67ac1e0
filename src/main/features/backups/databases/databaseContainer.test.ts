import { describe, expect, it } from 'vitest'
import { clientVariables } from './databaseContainer.ts'
import type { DatabaseKind } from './databaseImages.ts'
import { serverSettings } from './loadDatabase.ts'

describe('database client variables', () => {
  it.each<[DatabaseKind, string[], string[], string[]]>([
    ['postgres', ['postgres', '-p', '5544'], [], ['PGPORT=5544']],
    ['postgres', ['postgres', '-c', 'fsync=on', '-c', 'port=5544'], [], ['PGPORT=5544']],
    ['postgres', ['postgres'], [], []],
    ['mongodb', ['mongod', '--port=27018'], [], ['SWARMDECK_PORT=27018']],
    ['redis', ['redis-server', '--requirepass', 'a "b'], [], ['REDISCLI_AUTH=a "b']],
    [
      'redis',
      ['/entrypoint.sh'],
      ['REDIS_ARGS=--requirepass secret --port 1'],
      ['SWARMDECK_PORT=1', 'REDISCLI_AUTH=secret'],
    ],
    ['redis', ['valkey-server'], ['VALKEY_EXTRA_FLAGS=--requirepass secret'], ['REDISCLI_AUTH=secret']],
    [
      'redis',
      ['sh', '-c', 'redis-server --port $PORT --requirepass "$(cat /a)"'],
      ['PORT=6400'],
      ['SWARMDECK_PORT=6400', 'REDIS_PASSWORD_WORD="$(cat /a)"'],
    ],
  ])('%s %j %j', (kind, command, env, expected) =>
    expect(clientVariables(kind, command, env)).toEqual(expected),
  )
})

describe('settings of a new server', () => {
  const volume = { name: 'data', folder: '/db' }
  it.each<[DatabaseKind, string[], object]>([
    ['postgres', ['postgres', '-c', 'fsync=on'], { Env: [], Cmd: ['postgres', '-c', 'fsync=on'] }],
    ['postgres', ['postgres', '-D', '/db', '-c', 'ssl=on'], { Env: ['PGDATA=/db'] }],
    [
      'mysql',
      ['--ssl-ca=/ca', '--lower_case_table_names=1', '--datadir', '/db'],
      { Env: [], Cmd: ['--lower-case-table-names=1', '--datadir=/db'] },
    ],
    [
      'mongodb',
      ['mongod', '--auth', '--directoryperdb', '--dbpath', '/db'],
      { Env: [], Cmd: ['--directoryperdb', '--dbpath=/db'] },
    ],
    [
      'redis',
      ['--requirepass', 'a', '--appendonly', 'yes', '--dir', '/db'],
      { Env: [], Cmd: ['--dir', '/db'], WorkingDir: '/db' },
    ],
  ])('preserve the file layout: %s %j', (kind, args, expected) => {
    expect(serverSettings({ kind, image: 'any', volume, env: ['SECRET=1'], args, user: null })).toEqual(
      expected,
    )
  })

  it.each([
    [['--skip-log-bin'], ['--skip-log-bin', '--innodb-page-size=8192']],
    [
      ['--innodb_page_size', '4096'],
      ['--innodb_page_size', '4096'],
    ],
    [
      ['sh', '-c', 'exec docker-entrypoint.sh mysqld --port=1'],
      ['--port=1', '--innodb-page-size=8192'],
    ],
  ])('add the options of the dump, unless the command sets them: %j', (args, expected) => {
    const server = { kind: 'mysql', image: 'any', volume, env: [], args, user: null } as const
    expect(serverSettings(server, ['--innodb-page-size=8192']).Cmd).toEqual(expected)
  })
})
