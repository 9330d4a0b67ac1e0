// Detects whether an app stores data on disk, in an embedded database or a Dockerfile VOLUME.
import { posix } from 'node:path'
import type { AppData, AppPlan } from '#shared/model/apps/app.ts'
import { readDenoSources } from './deno.ts'
import { envExampleFiles, type AppFolder } from './detectorHelpers.ts'

/** Files that list an app's dependencies. */
const manifests =
  /^(?:package\.json|requirements\.txt|pyproject\.toml|Pipfile|go\.mod|composer\.json|Gemfile|deno\.jsonc?)$|^(?:[\w .-]+\/){0,3}(?:Cargo\.toml|[^/]+\.[cf]sproj)$/
const sqliteDrivers =
  /["'/\s](?:better-)?sqlite3?["'\s@=~<>]|go-sqlite3|modernc\.org\/sqlite|glebarez\/sqlite|aiosqlite|rusqlite|sqlx-sqlite|\.Sqlite(?:\.Core)?"/i
/** If an app uses one of these drivers, its SQLite dependency is assumed to be for development only. */
const databaseServerDrivers =
  /["'/\s](?:pg|postgres|mysql2?|mariadb|mongoose|mongodb|tedious|trilogy)["'\s]|psycopg|asyncpg|mysqlclient|pymysql|lib\/pq|jackc\/pgx|go-sql-driver|(?:tokio|sqlx)-postgres|Npgsql|\.SqlServer"|\.MySql"/i

/** Returns null if the app does not appear to store data on disk. */
export async function detectAppData(
  folder: AppFolder,
  plan: Pick<AppPlan, 'type' | 'dockerfile'>,
): Promise<AppData | null> {
  const { paths, read } = folder
  const dockerfile = (await read('Dockerfile')) ?? ''
  const volumes = [...dockerfile.matchAll(/^\s*VOLUME\s+(.+)$/gim)].flatMap(([, rest = '']) =>
    rest.split(/[\s,"[\]]+/).filter((path) => /^\/[\w./-]+$/.test(path)),
  )
  if (volumes.length > 0) return { because: volumes.join(' and '), paths: [...new Set(volumes)] }
  const readMatching = async (isWanted: (path: string) => boolean): Promise<string> =>
    (await Promise.all([...paths].filter(isWanted).slice(0, 100).map(read)))
      .join('\n')
      .replaceAll(/^[ \t]*#.*$/gm, '')
  const packages = await readMatching(
    (path) => manifests.test(path) && !/(?:^|[/.])(?:tests?|examples?)[/.]/i.test(path),
  )
  const sources = plan.type === 'deno' ? await readDenoSources(folder) : ''
  // Without a path argument, Deno stores the database in its own cache folder.
  if (/\bDeno\.openKv\b/.test(sources))
    return {
      because: 'Deno KV',
      paths: /\bDeno\.openKv\(\)/.test(sources) ? ['/deno-dir/location_data'] : [],
    }
  if (databaseServerDrivers.test(packages)) return null
  const settings = await readMatching((path) =>
    /^(?:[\w.-]+\/){0,2}(?:(?:settings|schema)\w*\.(?:py|prisma)|appsettings(?:\.Production)?\.json|database\.yml)$/.test(
      path,
    ),
  )
  const example = await readMatching((path) => envExampleFiles.includes(path))
  const file =
    /=\s*["']?(?:file:|sqlite\w*:)?(?:\/\/\/?)?(\/[\w./-]+\.(?:db|sqlite3?))\b/m.exec(example)?.[1] ??
    /Data ?Source=(\/[\w./-]+\.(?:db|sqlite3?))\b/i.exec(settings)?.[1]
  const usesSqlite =
    file !== undefined ||
    sqliteDrivers.test(packages) ||
    /backends\.sqlite3|provider\s*=\s*"sqlite"/.test(settings) ||
    /sqlite:|=\s*["']?sqlite\b/.test(example) ||
    /["'](?:node:sqlite|jsr:@db\/sqlite)|\/x\/sqlite/.test(sources)
  if (!usesSqlite) return null
  // For Rails, suggest a volume only if the database is in storage/. Older apps keep the database in db/, and
  // a volume on that folder would hide new migrations.
  const workdir = [...plan.dockerfile.matchAll(/^\s*WORKDIR\s+(\/[\w./-]+)\s*$/gim)].at(-1)?.[1]
  const railsFolder =
    workdir !== undefined && /database:\s*storage\//.test(settings) ? posix.join(workdir, 'storage') : '/'
  const dataFolder = file === undefined ? railsFolder : posix.dirname(file)
  return { because: 'SQLite', paths: dataFolder === '/' ? [] : [dataFolder] }
}
