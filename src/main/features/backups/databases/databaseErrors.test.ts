import { describe, expect, it } from 'vitest'
import { databaseError, loadError } from './databaseErrors.ts'
import { toFailedTest } from '../manifests.ts'

const FALLBACK = 'fallback'
const errorOf = (output: string, code = 1) => databaseError('Failed', { code, output }, FALLBACK)

describe('database tool errors', () => {
  it.each([
    [
      "--------------\nINSERT INTO a VALUES ('Jane')\n--------------\n\nERROR 1153 (08S01) at line 9: Got a packet bigger than 'max_allowed_packet' bytes",
      '1153',
    ],
    ["ERROR 1062 (23000) at line 3: Duplicate entry 'Jane' for key 'PRIMARY'", '1062'],
    [
      "ERROR 1064 (42000) at line 1: You have an error in your SQL syntax near 'IDENTIFIED BY 'Jane''",
      '1064',
    ],
    [
      'ERROR:  22P02: invalid input syntax for type integer: "Jane"\nCONTEXT:  COPY a, line 1: "Jane"',
      '22P02',
    ],
    ['ERROR:  P0001: Jane\nDETAIL:  unknown variable "Jane"', 'P0001'],
    ['Failed: a.b: E11000 duplicate key error collection: a.b dup key: { name: "Jane" }', 'E11000'],
    ['>>> \'requirepass "Jane" x\'\nwrong number of arguments', 'exit code 1'],
  ])('includes the error number but no user data: %s', (output, number) => {
    const error = errorOf(output)
    expect(error.message).toContain(number)
    expect(JSON.stringify(error.toData())).not.toContain('Jane')
  })

  it('names a missing column', () => {
    expect(errorOf('ERROR:  42703: column pg_stat_bgwriter.old does not exist').message).toContain(
      'pg_stat_bgwriter.old',
    )
  })

  it.each([
    ['pg_dump: error: query failed: ERROR:  canceling statement due to statement timeout', 1, /lock/],
    [
      'mariadb-dump: Got error: 1045: "Access denied for user \'root\'" when trying to connect',
      2,
      /credentials/,
    ],
    ['Could not connect to Redis at 127.0.0.1:6379: Connection refused', 1, /port/],
    ['', 132, /AVX/],
    ['something else', 1, /^fallback$/],
  ])('has a hint for the cause: %s', (output, code, hint) => expect(errorOf(output, code).hint).toMatch(hint))
})

it.each([
  ['ERROR:  53100: could not extend file "base/5/1": No space left on device', 1, false],
  ["ERROR 1114 (HY000) at line 3: The table 'a' is full", 1, false],
  ['ERROR:  53200: out of memory', 1, false],
  ['swarmdeck: no data files', 1, false],
  ['', 137, false],
  ['', 132, false],
  ['ERROR:  42601: syntax error', 1, true],
  ['something else', 1, true],
])(
  'a failed load counts against the backup only if the node is not the cause: %s (%i)',
  (output, code, counts) => {
    expect(toFailedTest(loadError('Failed', { code, output }, FALLBACK), '') !== null).toBe(counts)
  },
)
