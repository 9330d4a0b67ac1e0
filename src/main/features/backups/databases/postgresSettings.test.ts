import { expect, test } from 'vitest'
import { selectSettings } from './postgresSettings.ts'

const AUTO = 'postgresql.auto.conf'

/** A line that ends in `!` has an error. */
function select(purpose: 'restore' | 'upgrade', texts: Record<string, string>) {
  const files = Object.entries(texts).map(([name, text]) => ({
    path: name.startsWith('/') ? name : `/db/${name}`,
    text,
  }))
  const lines = files.flatMap(({ path, text }) =>
    text.split('\n').flatMap((each, index) => {
      const [, name, setting = ''] = /^(\w+)=([^!]*)/.exec(each) ?? []
      return name === undefined ? [] : { path, line: index + 1, name, setting, hasError: each.endsWith('!') }
    }),
  )
  const hex = Object.fromEntries(files.map(({ path, text }) => [path, Buffer.from(text).toString('hex')]))
  const settings = selectSettings({ folder: '/db', files: hex, lines }, purpose)
  return { files: Object.fromEntries(settings.files), lost: settings.lost }
}

test('a restore keeps the files in the data folder', () => {
  const files = { [AUTO]: 'work_mem=8MB\narchive_mode=off', 'pg_hba.conf': 'host all all all reject' }
  expect(select('restore', { ...files, '/etc/db.conf': 'archive_mode=on' })).toEqual({ files, lost: [] })
})

test.each(['shared_buffers=1TB!', 'archive_mode=on', 'synchronous_standby_names=a'])(
  'disables and names %s',
  (line) =>
    expect(select('restore', { [AUTO]: `work_mem=8MB\n${line}` })).toEqual({
      files: { [AUTO]: `work_mem=8MB\n#${line}` },
      lost: [line.split('=')[0]],
    }),
)

test('creates the included files that have no settings', () => {
  const text = "include 'a.conf'\ninclude_dir = 'conf.d'\n#include 'b.conf'\ninclude '/etc/c.conf'"
  const { files } = select('restore', { 'postgresql.conf': text })
  expect(Object.keys(files)).toEqual(['postgresql.conf', 'a.conf', 'conf.d/.keep'])
})

test.each([
  ['host all @admins all md5', ['pg_hba.conf']],
  ['include more.conf', ['pg_hba.conf']],
  ['host all @/etc/admins all ldap ldapsuffix="@example.com" # see @admins', []],
])('leaves out access rules only if they need another file of the folder: %s', (rule, lost) =>
  expect(select('restore', { 'pg_hba.conf': rule }).lost).toEqual(lost),
)

test('an upgrade keeps the access rules and SSL, and names the other edits', () => {
  const kept = { 'pg_hba.conf': 'hostssl all all all md5', 'server.key': 'key' }
  const conf = 'max_connections=100\nshared_buffers=4GB\ntimezone=UTC\nssl=on'
  expect(select('upgrade', { ...kept, 'postgresql.conf': conf, [AUTO]: 'work_mem=8MB' })).toEqual({
    files: { ...kept, [AUTO]: 'ssl=on\n' },
    lost: ['shared_buffers', 'work_mem'],
  })
})
