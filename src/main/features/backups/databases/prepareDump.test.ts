import { text } from 'node:stream/consumers'
import { describe, expect, it } from 'vitest'
import { prepareDump } from './prepareDump.ts'

/** Chunk boundaries must not matter. */
async function* inChunks(dump: string): AsyncGenerator<Uint8Array> {
  const bytes = Buffer.from(dump)
  for (let offset = 0; offset < bytes.length; offset += 7) yield bytes.subarray(offset, offset + 7)
}

describe('a PostgreSQL dump', () => {
  const dump = (name: string, role: string): string =>
    `-- Superuser: ${name}\n--\nCREATE ROLE ${role};\nALTER ROLE ${role} WITH SUPERUSER;\nCREATE ROLE reader;\n\\connect shop\nCREATE ROLE ${role};\n`
  it.each([
    ['app', 'app'],
    ['Müller "x"', '"Müller ""x"""'],
  ])('omits the role that the server is initialized with: %s', async (name, role) => {
    const { superuser, data } = await prepareDump('postgres', { data: inChunks(dump(name, role)), bytes: 0 })
    expect(superuser).toBe(name)
    // Only the first CREATE ROLE is removed. The same text inside table data must be preserved.
    expect(await text(data)).toBe(dump(name, role).replace(`CREATE ROLE ${role};\n`, ''))
  })
})

describe('a MySQL dump', () => {
  it.each([
    [
      'records settings that are not the default',
      '-- Settings: lower_case_table_names=1 innodb_page_size=16384 innodb_data_file_path=a:1G;b:1G:autoextend',
      ['--lower-case-table-names=1', '--innodb-data-file-path=a:1G;b:1G:autoextend'],
    ],
    ['cannot set a path or another option', '-- Settings: innodb_data_file_path=/disk/a:1G init_file=a', []],
    ['of an earlier release has no settings', '-- MySQL dump 10.13', []],
  ])('%s', async (_, firstLine, expected) => {
    const dump = `${firstLine}\n-- Settings: innodb_page_size=4096\nINSERT INTO t VALUES ('ü');\n`
    const { options, data } = await prepareDump('mysql', { data: inChunks(dump), bytes: 0 })
    expect([options, await text(data)]).toEqual([expected, dump])
  })

  it('of a running server does not start before it is loaded', async () => {
    const events: string[] = []
    async function* dump(name: string): AsyncGenerator<Uint8Array> {
      events.push(`start ${name}`)
      try {
        yield* inChunks('-- Settings: innodb_page_size=8192\nDO 1;\n')
      } finally {
        events.push(`stop ${name}`)
      }
    }
    const { options, data } = await prepareDump('mysql', {
      data: dump('data'),
      probe: dump('probe'),
      bytes: 0,
    })
    expect([options, events]).toEqual([['--innodb-page-size=8192'], ['start probe', 'stop probe']])
    expect(await text(data)).toBe('-- Settings: innodb_page_size=8192\nDO 1;\n')
  })
})
