// Whether an app keeps data in its own files: a database in a file, or a folder that its Dockerfile names a volume.
import { posix } from 'node:path'
import type { AppData, AppPlan } from '../../../../shared/model/app.ts'
import { denoSources } from './deno.ts'
import { exampleNames, type AppFolder } from './detect.ts'

/** Those that name an app's packages. */
const manifests =
  /^(?:package\.json|requirements\.txt|pyproject\.toml|Pipfile|go\.mod|composer\.json|Gemfile|deno\.jsonc?)$|^(?:[\w .-]+\/){0,3}(?:Cargo\.toml|[^/]+\.[cf]sproj)$/
const inFile =
  /["'/\s](?:better-)?sqlite3?["'\s@=~<>]|go-sqlite3|modernc\.org\/sqlite|glebarez\/sqlite|aiosqlite|rusqlite|sqlx-sqlite|\.Sqlite(?:\.Core)?"/i
/** One that is used in production, beside the file for developers. */
const byServer =
  /["'/\s](?:pg|postgres|mysql2?|mariadb|mongoose|mongodb|tedious|trilogy)["'\s]|psycopg|asyncpg|mysqlclient|pymysql|lib\/pq|jackc\/pgx|go-sql-driver|(?:tokio|sqlx)-postgres|Npgsql|\.SqlServer"|\.MySql"/i

/** Null where nothing tells of it. */
export async function dataIn(
  folder: AppFolder,
  plan: Pick<AppPlan, 'type' | 'dockerfile'>,
): Promise<AppData | null> {
  const { paths, read } = folder
  const dockerfile = (await read('Dockerfile')) ?? ''
  const volumes = [...dockerfile.matchAll(/^\s*VOLUME\s+(.+)$/gim)].flatMap(([, rest = '']) =>
    rest.split(/[\s,"[\]]+/).filter((path) => /^\/[\w./-]+$/.test(path)),
  )
  if (volumes.length > 0) return { because: volumes.join(' and '), paths: [...new Set(volumes)] }
  const texts = async (isWanted: (path: string) => boolean): Promise<string> =>
    (await Promise.all([...paths].filter(isWanted).slice(0, 100).map(read)))
      .join('\n')
      .replaceAll(/^[ \t]*#.*$/gm, '')
  const packages = await texts(
    (path) => manifests.test(path) && !/(?:^|[/.])(?:tests?|examples?)[/.]/i.test(path),
  )
  const sources = plan.type === 'deno' ? await denoSources(folder) : ''
  // Without a path, it lies among the files of Deno itself.
  if (/\bDeno\.openKv\b/.test(sources))
    return {
      because: 'Deno KV',
      paths: /\bDeno\.openKv\(\)/.test(sources) ? ['/deno-dir/location_data'] : [],
    }
  if (byServer.test(packages)) return null
  const settings = await texts((path) =>
    /^(?:[\w.-]+\/){0,2}(?:(?:settings|schema)\w*\.(?:py|prisma)|appsettings(?:\.Production)?\.json|database\.yml)$/.test(
      path,
    ),
  )
  const example = await texts((path) => exampleNames.includes(path))
  const file =
    /=\s*["']?(?:file:|sqlite\w*:)?(?:\/\/\/?)?(\/[\w./-]+\.(?:db|sqlite3?))\b/m.exec(example)?.[1] ??
    /Data ?Source=(\/[\w./-]+\.(?:db|sqlite3?))\b/i.exec(settings)?.[1]
  const isInFile =
    file !== undefined ||
    inFile.test(packages) ||
    /backends\.sqlite3|provider\s*=\s*"sqlite"/.test(settings) ||
    /sqlite:|=\s*["']?sqlite\b/.test(example) ||
    /["'](?:node:sqlite|jsr:@db\/sqlite)|\/x\/sqlite/.test(sources)
  if (!isInFile) return null
  // Rails keeps nothing but data in storage/. A volume on its older place, db/, would hide new migrations.
  const workdir = [...plan.dockerfile.matchAll(/^\s*WORKDIR\s+(\/[\w./-]+)\s*$/gim)].at(-1)?.[1]
  const ofRails =
    workdir !== undefined && /database:\s*storage\//.test(settings) ? posix.join(workdir, 'storage') : '/'
  const place = file === undefined ? ofRails : posix.dirname(file)
  return { because: 'SQLite', paths: place === '/' ? [] : [place] }
}
