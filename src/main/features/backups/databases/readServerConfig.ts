// Asks a running database for the settings that a restore depends on. The temporary server gets no configuration
// files, because they can name certificates, replication sources and other mounts. It gets these settings as options.
import { posix } from 'node:path'
import { optionValue, variableValue } from '#shared/databases/databaseCommand.ts'
import { findContainingMount } from '#shared/databases/databaseStorage.ts'
import { AppError } from '#shared/errors.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { runWithTimeout, withTimeout } from '#shared/util/withTimeout.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { execInContainer } from '#core/docker/containerExec.ts'
import type { Engine } from '#core/docker/engine.ts'
import { inspectServer, type DatabaseContainer, type InspectedServer } from './databaseContainer.ts'
import { CONFIG_SCRIPTS, POSTGRES_LOAD_OPTIONS } from './databaseDumpScripts.ts'
import type { DatabaseKind } from './databaseImages.ts'

export interface ServerConfig {
  /** Options for the temporary server, such as `--datadir=/var/lib/mysql/data`. */
  readonly options: string[]
  /** A setting that puts files where the restore of a dump does not write them. */
  readonly unsafeSetting: string | null
  /** Set if the root password of MariaDB or MySQL is unknown, so that a dump can read only this database. */
  readonly onlyDatabase: string | null
}

const TIMEOUT_MS = 30_000
const LAYOUT_OPTIONS = ['--datadir', '--dbpath', '--directoryperdb', '--wiredTigerDirectoryForIndexes']
const INNODB_FOLDERS = ['innodb-data-home-dir', 'innodb-log-group-home-dir', 'innodb-undo-directory']

export const optionName = (option: string): string => option.replace(/=.*/s, '')

/** Whether the option decides where the server looks for its files. */
export const isLayoutOption = (option: string): boolean => LAYOUT_OPTIONS.includes(optionName(option))

/** Options can come from a manifest, which anyone with access to the destination can edit. */
export const isKnownOption = (option: string): boolean =>
  isLayoutOption(option) ||
  (['--port', ...POSTGRES_LOAD_OPTIONS].includes(optionName(option)) && !option.includes('/'))

/** Returns null for Redis, and if the server does not report its settings. */
export async function readServerConfig(
  engine: Engine,
  { container, kind }: Omit<DatabaseContainer, 'name'>,
  signal: AbortSignal,
): Promise<ServerConfig | null> {
  if (kind === 'redis') return null
  const server = await inspectServer(engine, { container, kind }, signal)
  const file =
    kind === 'mongodb'
      ? optionValue(server.args, '--config', '-f')
      : server.args.find((each) => /^--defaults(?:-extra)?-file=/.test(each))
  const env = [...server.clientEnv, `SWARMDECK_CONFIG=${file ?? ''}`]
  const { code, stdout } = await runWithTimeout(signal, TIMEOUT_MS, (limit) =>
    execInContainer(engine, container, ['sh', '-c', CONFIG_SCRIPTS[kind]], { env, signal: limit }),
  )
  return code === 0 ? parseServerConfig(kind, stdout.toString(), server) : null
}

export function parseServerConfig(
  kind: DatabaseKind,
  output: string,
  { folder, args, mounts }: Pick<InspectedServer, 'folder' | 'args' | 'mounts'>,
): ServerConfig {
  const lines = output.split('\n')
  const resolve = (path: string | null, from = folder): string => posix.resolve(from, path ?? '')
  if (kind === 'postgres')
    return {
      options: POSTGRES_LOAD_OPTIONS.flatMap((name) => {
        const value = optionValue(lines, name)?.replaceAll('$libdir/', '')
        return value ? `${name}=${value}` : []
      }),
      unsafeSetting: resolve(optionValue(lines, '--data-directory')) === folder ? null : 'data_directory',
      onlyDatabase: null,
    }
  const fromFile =
    kind === 'mysql'
      ? lines.flatMap((line) =>
          line
            .trim()
            .replaceAll(/--loose[-_]/g, '--')
            .split(/ (?=--)/),
        )
      : toMongoOptions(output)
  const all = [...fromFile, ...args]
  const folderSetting = kind === 'mysql' ? 'datadir' : 'dbpath'
  const actual = resolve(optionValue(all, `--${folderSetting}`))
  const isInMount = findContainingMount(actual, mounts) === findContainingMount(folder, mounts)
  const port = optionValue(fromFile, '--port') ?? '3306'
  return {
    options: [
      ...(actual !== folder && isInMount ? [`--${folderSetting}=${actual}`] : []),
      ...(port === '3306' ? [] : [`--port=${port}`]),
      ...fromFile.filter((each) => LAYOUT_OPTIONS.includes(each)),
    ],
    unsafeSetting: isInMount
      ? (INNODB_FOLDERS.find((name) => resolve(optionValue(all, `--${name}`), actual) !== actual) ?? null)
      : folderSetting,
    onlyDatabase: variableValue(lines, 'only'),
  }
}

const toMongoOptions = (yaml: string): string[] => [
  ...[...yaml.matchAll(/^ +dbPath: "?(.+?)"?$/gm)].map(([, path]) => `--dbpath=${path}`),
  ...(/^ +directoryPerDB: true$/m.test(yaml) ? ['--directoryperdb'] : []),
  ...(/^ +directoryForIndexes: true$/m.test(yaml) ? ['--wiredTigerDirectoryForIndexes'] : []),
]

/** Calls `read` with the container of the service's database. Returns null if it is not running or does not respond. */
export async function readRunningDatabase<T>(
  { id, name, database }: Service,
  { tools, signal }: { readonly tools: ActionTools; readonly signal: AbortSignal },
  read: (engine: Engine, database: DatabaseContainer, signal: AbortSignal) => Promise<T>,
): Promise<T | null> {
  const { tasks } = await tools.clusterState(signal)
  const task = [...tasks.values()].find(({ serviceId, phase }) => serviceId === id && phase === 'running')
  if (database === undefined || !task?.nodeId || !task.containerId) return null
  const limit = withTimeout(signal, TIMEOUT_MS)
  try {
    const engine = await (await tools.nodeHost(task.nodeId, limit)).engine(limit)
    return await read(engine, { container: task.containerId, kind: database.kind, name }, limit)
  } catch (error) {
    if (error instanceof AppError || limit.aborted) return null
    throw error
  }
}
