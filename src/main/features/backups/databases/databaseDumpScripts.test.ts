// Runs the dump and load scripts in `sh`, with fake database tools.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { CONFIG_SCRIPTS, databaseTools } from './databaseDumpScripts.ts'
import type { DatabaseKind } from './databaseImages.ts'

const redisEnd = `\xFF${'c'.repeat(8)}`

test.each<[DatabaseKind, string]>([
  ['postgres', '-- PostgreSQL database cluster dump complete'],
  ['mysql', '-- Dump completed'],
  ['mongodb', '\xFF\xFF\xFF\xFF'],
  ['redis', redisEnd],
  ['redis', redisEnd + '0'.repeat(40)],
])('a %s dump is complete only with its whole end marker', (kind, end) => {
  const tail = Buffer.from(`-- PostgreSQL database dump complete\n${end}`, 'latin1')
  expect([tail, tail.subarray(0, -1)].map(databaseTools[kind].isComplete)).toEqual([true, false])
})

describe('the scripts', { tags: 'linux' }, () => {
  /** @param programs scripts by program name */
  function run(script: string, programs: Record<string, string>) {
    const cwd = mkdtempSync(join(tmpdir(), 'swarmdeck-dump-'))
    onTestFinished(() => rmSync(cwd, { recursive: true }))
    for (const [name, text] of Object.entries(programs))
      writeFileSync(join(cwd, name), `#!/bin/sh\n${text}`, { mode: 0o755 })
    const env = { PATH: `${cwd}:/usr/bin:/bin`, SWARMDECK_DUMP: 'pid', SWARMDECK_FOLDER: cwd }
    const local = script.replaceAll(/\/(?:dev\/shm|tmp)\//g, './')
    return spawnSync('sh', ['-c', local], { cwd, env, input: '', encoding: 'utf8' })
  }

  test.each<[DatabaseKind, string, RegExp]>([
    ['postgres', 'pg_dumpall', /--lock-wait-timeout/],
    ['mysql', 'mariadb-dump', /--single-transaction .*--routines --events --triggers .*--all-databases/],
    ['mongodb', 'mongodump', /--archive/],
    ['redis', 'redis-cli', /--rdb/],
  ])('dump all of %s, and pass on the exit code of %s', (kind, program, options) => {
    const { status, stdout } = run(databaseTools[kind].dump, {
      mariadb: 'echo "GRANT ALL PRIVILEGES ON *.* TO root"',
      [program]: 'echo "$@"; exit 7',
    })
    expect([status, stdout]).toEqual([7, expect.stringMatching(options)])
  })

  test.each([0, 1])(
    'allow PostgreSQL logins without a password only during a load that exits with %i',
    (code) => {
      const psql = `case $* in *'SHOW hba_file') echo hba; exit ;; esac
grep -q trust hba || exit 2
case $* in *'-o /dev/null') exit ${code} ;; esac; echo 1`
      const script = `echo 'local all all md5' >hba\n(${databaseTools.postgres.load}) >log; echo $?; cat hba`
      expect(run(script, { psql }).stdout).toBe(`${code}\nlocal all all md5\n`)
    },
  )

  test.each(['mysql', 'mongodb'] as const)(
    'do not dump %s as a user who sees only some databases',
    (kind) => {
      const { status, stderr } = run(`MONGO_INITDB_ROOT_USERNAME=app\n${databaseTools[kind].dump}`, {
        mariadb: 'echo "GRANT USAGE ON *.* TO root"; echo "GRANT ALL PRIVILEGES ON shop.* TO root"',
        'mariadb-dump': '',
        mongodump: 'case $* in *--db*) echo "Failed: (Unauthorized)" >&2; exit 1 ;; esac',
      })
      expect([status, stderr]).toEqual([1, 'swarmdeck: limited user'])
    },
  )

  test.each([
    ['MYSQL_ROOT_PASSWORD=old', 1045, ''],
    ['MYSQL_ALLOW_EMPTY_PASSWORD=1', 1045, ''],
    ['MYSQL_RANDOM_ROOT_PASSWORD=1', 2002, ''],
    ['MYSQL_RANDOM_ROOT_PASSWORD=1 MYSQL_ROOT_PASSWORD=ignored', 1045, 'only=shop\n'],
    ['MARIADB_ROOT_PASSWORD_HASH=a', 1045, 'only=shop\n'],
  ])('limit a dump only if the root password is unknown: %s, error %i', (variables, error, output) => {
    const programs = { mariadb: `echo ERROR ${error} >&2; exit 1`, 'mariadb-dump': '', mariadbd: '' }
    expect(
      run(`${variables} MYSQL_USER=app MYSQL_DATABASE=shop\n${CONFIG_SCRIPTS.mysql}`, programs).stdout,
    ).toBe(output)
  })

  describe('if the MySQL root user cannot log in,', () => {
    const account = `MYSQL_USER=app MYSQL_PASSWORD="it's"`
    const dump = (variables: string, grants = 'echo GRANT ALL') =>
      run(`${variables}\n${databaseTools.mysql.dump}`, {
        mariadb: `[ "$1 $MYSQL_PWD" = "-uapp it's" ] || exit 1
case $3 in *'CREATE USER'*) echo "CREATE USER app IDENTIFIED AS '<secret>'" ;; *GRANTS) ${grants} ;; esac`,
        'mariadb-dump': 'echo "$@"',
      })

    test('dump the application’s database with its account', () => {
      expect(dump(`${account} SWARMDECK_ONLY_DATABASE=shop`).stdout).toMatch(
        /^CREATE USER app IDENTIFIED BY 'it''s';\nGRANT ALL;\n-uapp .* --databases shop\n$/,
      )
    })

    test.each([
      ['all databases were requested', `${account} MYSQL_DATABASE=shop`, undefined],
      ['the grants cannot be read', `${account} SWARMDECK_ONLY_DATABASE=shop`, 'exit 1'],
    ])('fail if %s', (_, variables, grants) => {
      expect(dump(variables, grants).status).toBe(1)
    })
  })

  // Like the real tools, `psql` and `mongorestore` ignore errors unless an option tells them to stop.
  test.each<[DatabaseKind, string, string]>([
    ['postgres', 'psql', 'case $* in *ON_ERROR_STOP=1*"-o /dev/null") exit $failure ;; esac; echo 1'],
    ['mysql', 'mariadb', 'case $* in *" -e "* | *--force*) ;; *) exit $failure ;; esac'],
    ['mongodb', 'mongorestore', 'case $* in *--stopOnError*) exit $failure ;; esac'],
    ['redis', 'redis-cli', '[ $failure = 1 ] || echo aof_last_bgrewrite_status:ok'],
  ])('fail to load a %s dump if %s reports an error', (kind, program, text) => {
    const load = (failure: number) =>
      run(databaseTools[kind].load, { 'mariadb-dump': '', [program]: `failure=${failure}\n${text}` })
    expect([load(0).status, load(1).status]).toEqual([0, 1])
  })
})
