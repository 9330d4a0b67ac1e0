// Stores each app's latest commits, and its builds with their logs.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import {
  appBuild,
  appCommits,
  buildLine,
  type AppBuild,
  type AppCommits,
  type BuildLine,
} from '#shared/model/apps/app.ts'
import { withStoreErrors } from './database.ts'

/** All methods throw AppError `store.failed` on SQLite errors. */
export interface AppStore {
  commits(connectionId: string): AppCommits[]
  setCommits(connectionId: string, commits: AppCommits): void
  /** Newest first, optionally filtered by app. */
  builds(connectionId: string, app?: string): AppBuild[]
  addBuild(connectionId: string, build: Omit<AppBuild, 'id'>, log: readonly BuildLine[]): void
  /** Null if the build has been pruned. */
  log(connectionId: string, buildId: number): BuildLine[] | null
  /** Deletes the app's commits and builds. */
  forget(connectionId: string, app: string): void
}

const MAX_BUILDS = 30
/** Longer logs keep only their last lines. */
const MAX_LOG_LINES = 5000
const row = z
  .object({ id: z.number(), document: z.string() })
  .transform(({ id, document }) => ({ ...withoutId.parse(JSON.parse(document)), id }))
const withoutId = appBuild.omit({ id: true })

export function createAppStore(database: DatabaseSync): AppStore {
  return {
    commits: (connectionId) =>
      withStoreErrors('read the commits of apps', () =>
        database
          .prepare('SELECT document FROM app_commits WHERE connection_id = ?')
          .all(connectionId)
          .map(({ document }) => appCommits.parse(JSON.parse(String(document)))),
      ),
    setCommits: (connectionId, commits) =>
      withStoreErrors('save the commits of an app', () => {
        database
          .prepare('INSERT OR REPLACE INTO app_commits VALUES (?, ?, ?)')
          .run(connectionId, commits.app, JSON.stringify(commits))
      }),
    builds: (connectionId, app) =>
      withStoreErrors('read the builds of apps', () =>
        database
          .prepare(
            `SELECT id, document FROM app_builds WHERE connection_id = ? AND app = coalesce(?, app)
             ORDER BY id DESC`,
          )
          .all(connectionId, app ?? null)
          .map((each) => row.parse(each)),
      ),
    addBuild: (connectionId, build, log) =>
      withStoreErrors('save a build', () => {
        database
          .prepare('INSERT INTO app_builds (connection_id, app, document, log) VALUES (?, ?, ?, ?)')
          .run(connectionId, build.app, JSON.stringify(build), JSON.stringify(log.slice(-MAX_LOG_LINES)))
        database
          .prepare(
            `DELETE FROM app_builds WHERE connection_id = ? AND app = ? AND id NOT IN
             (SELECT id FROM app_builds WHERE connection_id = ? AND app = ? ORDER BY id DESC LIMIT ?)`,
          )
          .run(connectionId, build.app, connectionId, build.app, MAX_BUILDS)
      }),
    log: (connectionId, buildId) =>
      withStoreErrors('read the log of a build', () => {
        const found = database
          .prepare('SELECT log FROM app_builds WHERE connection_id = ? AND id = ?')
          .get(connectionId, buildId)
        return found === undefined ? null : z.array(buildLine).parse(JSON.parse(String(found['log'])))
      }),
    forget: (connectionId, app) =>
      withStoreErrors('delete the records of an app', () => {
        for (const table of ['app_commits', 'app_builds'])
          database.prepare(`DELETE FROM ${table} WHERE connection_id = ? AND app = ?`).run(connectionId, app)
      }),
  }
}
