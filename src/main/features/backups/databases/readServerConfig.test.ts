import { expect, test } from 'vitest'
import type { DatabaseKind } from './databaseImages.ts'
import { parseServerConfig } from './readServerConfig.ts'

const server = { folder: '/db', args: [], mounts: [{ target: '/db' }, { target: '/other' }] }

test.each<[DatabaseKind, string, string[], string | null]>([
  ['mysql', '--datadir=/db/ --innodb_buffer_pool_size=1G --innodb_undo_directory=./ ', [], null],
  ['mysql', '--datadir=/db --datadir=/db/a b/ --loose-port=1 ', ['--datadir=/db/a b', '--port=1'], null],
  ['mysql', '--datadir=/other', [], 'datadir'],
  ['mysql', '--innodb_log_group_home_dir=/db/logs', [], 'innodb-log-group-home-dir'],
  [
    'postgres',
    '--data_directory=/db\n--work_mem=1\n--shared_preload_libraries=a, $libdir/b',
    ['--shared-preload-libraries=a, b'],
    null,
  ],
  ['postgres', '--data_directory=/db/a', [], 'data_directory'],
  [
    'mongodb',
    'storage:\n  dbPath: /db/a\n  directoryPerDB: true',
    ['--dbpath=/db/a', '--directoryperdb'],
    null,
  ],
  ['mongodb', 'storage:\n  dbPath: /other\n  directoryPerDB: false', [], 'dbpath'],
])('reads the %s settings %j', (kind, output, options, unsafeSetting) => {
  expect(parseServerConfig(kind, output, server)).toMatchObject({ options, unsafeSetting })
})

test('the command overrides the configuration file', () => {
  const config = parseServerConfig('mysql', '--datadir=/other', { ...server, args: ['--datadir=/db'] })
  expect(config).toMatchObject({ options: [], unsafeSetting: null })
})
