// Reads the settings that a dump records in its first line. The temporary server needs them before it initializes
// its data folder.
import { variableValue } from '#shared/databases/databaseCommand.ts'
import { MYSQL_FIXED_SETTINGS } from './databaseDumpScripts.ts'
import type { DatabaseKind } from './databaseImages.ts'
import type { Dump } from './loadDatabase.ts'

interface PreparedDump {
  /** PostgreSQL's superuser. */
  readonly superuser: string | null
  /** Command-line options for MariaDB or MySQL. */
  readonly options: readonly string[]
  /** The dump to load. */
  readonly data: AsyncIterable<Uint8Array>
  /** In `data`, these bytes replace the first `skippedBytes` bytes of the stored dump. */
  readonly head: Uint8Array
  readonly skippedBytes: number
}

export async function prepareDump(kind: DatabaseKind, dump: Dump): Promise<PreparedDump> {
  const unchanged = { superuser: null, options: [], data: dump.data, head: Buffer.alloc(0), skippedBytes: 0 }
  const needsData = dump.writeOnNode === undefined
  if (kind === 'mysql') {
    const { probe } = dump
    const { start, rest } = await readUntil('\n', probe ?? dump.data, needsData && probe === undefined)
    const data = probe === undefined ? prepend(Buffer.from(start, 'latin1'), rest) : dump.data
    return { ...unchanged, options: parseMysqlOptions(start), data }
  }
  if (kind !== 'postgres') return unchanged
  // All role statements come before the first database.
  const { start, rest } = await readUntil('\n\\connect ', dump.data, needsData)
  const name = /^-- Superuser: (.+)\n/.exec(start)?.[1] ?? 'postgres'
  const head = Buffer.from(removeCreateRole(start, name), 'latin1')
  const superuser = Buffer.from(name, 'latin1').toString()
  return { superuser, options: [], data: prepend(head, rest), head, skippedBytes: start.length }
}

/** `start` is decoded as latin1, which maps each byte to one character, so that it converts back to the same bytes. */
async function readUntil(end: string, data: AsyncIterable<Uint8Array>, needsRest: boolean) {
  const chunks = data[Symbol.asyncIterator]()
  let start = ''
  while (!start.includes(end)) {
    const next = await chunks.next()
    if (next.done === true) break
    start += Buffer.from(next.value).toString('latin1')
  }
  if (!needsRest) await chunks.return?.()
  return { start, rest: { [Symbol.asyncIterator]: () => chunks } }
}

async function* prepend(head: Uint8Array, rest: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield head
  yield* rest
}

/** The new server already has the superuser. */
const removeCreateRole = (sql: string, name: string): string =>
  sql
    .replace(`\nCREATE ROLE ${name};\n`, '\n')
    .replace(`\nCREATE ROLE "${name.replaceAll('"', '""')}";\n`, '\n')

/**
 * Omits default values, so that the image's own command usually stays in effect. Also omits values with a path,
 * which the temporary container does not have.
 */
function parseMysqlOptions(start: string): string[] {
  const settings = /^-- Settings: (.*)\n/.exec(start)?.[1]?.split(' ') ?? []
  return Object.entries(MYSQL_FIXED_SETTINGS).flatMap(([name, defaultValue]) => {
    const value = variableValue(settings, name) ?? defaultValue
    return value !== defaultValue && /^[\w.:;-]+$/.test(value)
      ? `--${name.replaceAll('_', '-')}=${value}`
      : []
  })
}
