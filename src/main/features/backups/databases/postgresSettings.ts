// Carries the settings in a running PostgreSQL server's data folder, which a dump does not contain, to its new volume.
import { posix } from 'node:path'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import { execInContainer } from '#core/docker/containerExec.ts'
import type { Engine } from '#core/docker/engine.ts'
import { list } from '#core/docker/fieldSchemas.ts'
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import { chunksToStream } from '../chunksToStream.ts'
import { inspectServer } from './databaseContainer.ts'
import { POSTGRES_QUERY_SCRIPT } from './databaseDumpScripts.ts'
import { readRunningDatabase } from './readServerConfig.ts'

export interface PostgresSettings {
  /** Latin-1 text by path in the data folder. It can contain passwords and keys. */
  readonly files: ReadonlyMap<string, string>
  /** The names of the settings that are left out. */
  readonly lost: readonly string[]
}

type Purpose = 'restore' | 'upgrade'

/** A line has an error if it is invalid, or has not taken effect and might therefore stop the server. */
const QUERY = `SELECT json_build_object('folder', current_setting('data_directory'), 'files', (
  SELECT json_object_agg(path, encode(pg_read_binary_file(path, 0, 1000000, true), 'hex')) FROM (
    SELECT sourcefile AS path FROM pg_file_settings
    UNION SELECT setting FROM pg_settings WHERE name ~ '^(ssl_.*|hba|ident)_file$' AND setting <> '') paths
  WHERE path !~ '^/' OR strpos(path, current_setting('data_directory') || '/') = 1
), 'lines', (SELECT json_agg(lines) FROM (
  SELECT sourcefile AS path, sourceline AS line, lower(name) AS name, setting,
    error IS NOT NULL OR name = 'ssl' AND setting <> 'off' AND current_setting('ssl') = 'off' AS "hasError"
  FROM pg_file_settings WHERE sourcefile IS NOT NULL
  UNION ALL SELECT current_setting('hba_file'), line_number, NULL, NULL, true
  FROM pg_hba_file_rules WHERE error !~ 'SSL is disabled') lines))`

const reportRecord = z.object({
  folder: z.string(),
  files: z.record(z.string(), z.string().nullable()).nullable(),
  lines: list(
    z.object({
      path: z.string(),
      line: z.number(),
      name: z.string().nullable(),
      setting: z.string().nullable(),
      hasError: z.boolean().nullable(),
    }),
  ),
})

/** A loaded dump is a new cluster. It would overwrite the old one's archive, and wait forever for its standbys. */
const OLD_CLUSTER_SETTING = /^(?:archive_mode=(?!off)|synchronous_standby_names=.)/
const INITDB_SETTING =
  /^(?:max_connections=100|shared_buffers=128MB|max_wal_size=1GB|min_wal_size=80MB|listen_addresses=\*|(?:lc_\w+|(?:log_)?timezone|datestyle|dynamic_shared_memory_type|default_text_search_config|autovacuum_worker_slots)=.*)$/
const INCLUDE = /^\s*include(_dir)?\s*=?\s*'([^']+)'/gim
const RULES_FROM_OTHER_FILE = /^[^#\n]*[ \t,]@[^/]|^\s*include\w*\s+"?[^/"]/m

/** An upgrade keeps only the access rules and the SSL settings that they may need, because other settings change between versions. */
export function selectSettings(
  { folder, ...report }: z.infer<typeof reportRecord>,
  purpose: Purpose,
): PostgresSettings {
  const toName = (path: string): string => posix.relative(folder, posix.resolve(folder, path))
  const files = new Map<string, string>()
  for (const [path, hex] of Object.entries(report.files ?? {}))
    if (hex !== null && isInFolder(posix.resolve(folder, path), folder))
      files.set(toName(path), Buffer.from(hex, 'hex').toString('latin1'))
  const lost = new Set<string>()
  const lines = report.lines.filter(({ path }) => files.has(toName(path)))
  const ssl: string[] = []
  for (const { path, line, name, setting, hasError } of lines) {
    const [file, entry] = [toName(path), `${name}=${setting}`]
    const text = files.get(file)?.split('\n') ?? []
    if (hasError || OLD_CLUSTER_SETTING.test(entry)) {
      lost.add(name ?? `line ${line} of ${file}`)
      files.set(file, text.map((each, index) => (index === line - 1 ? `#${each}` : each)).join('\n'))
    } else if (purpose === 'upgrade' && name?.startsWith('ssl')) ssl.push(`${text[line - 1]}\n`)
    else if (purpose === 'upgrade' && !INITDB_SETTING.test(entry)) lost.add(name ?? file)
  }
  if (purpose === 'upgrade') {
    for (const { path, name } of lines) if (name !== null) files.delete(toName(path))
    files.set('postgresql.auto.conf', ssl.join(''))
  }
  // The server reports no file without settings, but does not start if an included one is missing.
  for (const [file, text] of files)
    for (const [, isFolder, name = ''] of text.matchAll(INCLUDE)) {
      const path = posix.resolve(folder, posix.dirname(file), name, isFolder ? '.keep' : '')
      if (isInFolder(path, folder) && !files.has(toName(path))) files.set(toName(path), '')
    }
  if (RULES_FROM_OTHER_FILE.test(files.get('pg_hba.conf') ?? '') && files.delete('pg_hba.conf'))
    lost.add('pg_hba.conf')
  return { files, lost: [...lost] }
}

/** Returns undefined for another kind of service, and null if the server does not report its settings. */
export async function readPostgresSettings(
  service: Service | undefined,
  purpose: Purpose,
  context: Parameters<typeof readRunningDatabase>[1],
): Promise<PostgresSettings | null | undefined> {
  if (service?.database?.kind !== 'postgres') return undefined
  return readRunningDatabase(service, context, async (engine, database, signal) => {
    const { clientEnv: env } = await inspectServer(engine, database, signal)
    const command = ['sh', '-c', POSTGRES_QUERY_SCRIPT, 'sh', QUERY]
    const { stdout } = await execInContainer(engine, database.container, command, { env, signal })
    const report = reportRecord.safeParse(tryParseJson(stdout.toString())).data
    return report === undefined ? null : selectSettings(report, purpose)
  })
}

/** Names no values, because they can be secret. */
export function describeLostSettings(
  name: string,
  settings: PostgresSettings | null | undefined,
): Consequence[] {
  if (settings === undefined || settings?.lost.length === 0) return []
  const text =
    settings === null
      ? `${name} will get the default settings and access rules, because its current ones cannot be read.`
      : `${name} will lose these settings: ${formatList(settings.lost, 10)}.`
  return [
    consequence('warn', text, 'If you need them, apply them again. The previous data keeps its .conf files.'),
  ]
}

/** A new file belongs to the server's user, because PostgreSQL refuses a key that others can read. */
const WRITE_SCRIPT = `cd "$1" && umask 077 && mkdir -p "$(dirname "$2")" && cat >"$2" &&
{ [ "$(id -u)" != 0 ] || chown -R "$(stat -c %u:%g PG_VERSION)" "\${2%%/*}"; }`

/** Call after the load. The temporary server never reads these files, so they cannot lock out the load. */
export async function writePostgresSettings(
  engine: Engine,
  { container, folder }: { readonly container: string; readonly folder: string },
  { files }: PostgresSettings,
  signal: AbortSignal,
): Promise<void> {
  for (const [name, text] of files) {
    const input = chunksToStream(Buffer.from(text, 'latin1'))
    const command = ['sh', '-c', WRITE_SCRIPT, 'sh', folder, name]
    if ((await execInContainer(engine, container, command, { input, signal })).code !== 0)
      throw new AppError('operation.failed', `${name} could not be copied to the new volume.`, {
        hint: 'Check the free space on the node, then try again.',
      })
  }
}
