// Apps are services built from a Git repository. They are changed through actions.
import { z } from 'zod'
import { toSources } from '../access/access.ts'
import {
  app,
  appBuild,
  appCommits,
  appPlan,
  appSource,
  appOverrides,
  buildLine,
  repositoryCommit,
  repositoryRefs,
  siteCheck,
} from '../model/apps/app.ts'
import { domainName } from '../model/apps/proxy.ts'
import { onConnection } from './cluster.ts'
import { command, query } from './defineMethod.ts'

const onApp = onConnection.extend({ app: z.string() })

export const appsContract = {
  list: query(onConnection, z.array(app)),
  /** The results of the most recent repository checks. */
  commits: query(onConnection, z.array(appCommits)),
  /**
   * Checks an app's repository for its latest commit now. Throws AppError `engine.notFound` if the app
   * does not exist.
   */
  lookUp: command(onApp, appCommits),
  /**
   * Lists the commits and refs that can be deployed. Throws AppError `engine.notFound` if the app does
   * not exist. `git.*` errors are rethrown.
   */
  offers: query(
    onApp,
    z.object({
      /** Commits on the app's branch, newest first. */
      commits: z.array(repositoryCommit),
      refs: repositoryRefs,
    }),
  ),
  /** Newest first, optionally filtered by app. */
  builds: query(onConnection.extend({ app: z.string().optional() }), z.array(appBuild)),
  /** Throws AppError `engine.notFound` if the build is no longer stored. */
  buildLog: query(onConnection.extend({ build: z.number().int() }), z.array(buildLine), { isVerbatim: true }),
  /**
   * Counts the errors that the current version (`present`) and the canary (`next`) logged in the last minute.
   * A count is null if the log cannot be read.
   */
  errors: query(onApp, z.object({ present: z.number().nullable(), next: z.number().nullable() })),
  /**
   * Sends one request to the app from this computer. `domain` defaults to the app's first domain.
   * Throws AppError `engine.notFound` if the app or the address does not exist.
   */
  ask: query(onApp.extend({ domain: z.string().optional() }), siteCheck),
  /** Resolves a domain from this computer. The list is empty if there is no DNS record. */
  dns: query(
    onConnection.extend({ domain: domainName.min(1) }),
    z.object({ addresses: z.array(z.string()) }),
  ),
  /**
   * Saves credentials for the URL's Git server. Throws AppError `input.invalid` if this kind of URL
   * does not support credentials.
   */
  saveLogin: command(
    z.object({
      url: z.string(),
      username: z.string().trim().min(1).max(200),
      token: z.string().min(1).max(4000),
    }),
    z.object({ server: z.string(), persistent: z.boolean() }),
  ),
  /** The Git servers with saved credentials, such as `https://github.com`. */
  logins: query(z.void(), z.array(z.object({ server: z.string(), username: z.string() })), {
    clusters: 'none',
  }),
  forgetLogin: command(z.object({ server: z.string() }), z.void()),
  /**
   * Lists the branches and tags that can be built. Throws a `git.*` error if the repository cannot be read.
   */
  refs: query(z.object({ url: appSource.shape.url }), repositoryRefs, {
    role: 'operator',
    clusters: 'none',
    needs: ({ url }) => ({ sources: toSources('repository', url) }),
  }),
  /**
   * Clones the repository and detects the app type. The files are kept for an hour, for use by `app.deploy`.
   * Throws AppError `input.invalid` on the `type` field if no app is detected. `git.*` errors are
   * rethrown.
   */
  look: command(
    appSource.extend(appOverrides.shape),
    z.object({
      plan: appPlan,
      context: z.string(),
      ...repositoryCommit.shape,
      files: z.number().int(),
      bytes: z.number(),
      /** The name of a Compose file next to the app. */
      compose: z.string().optional(),
    }),
    { clusters: 'none', needs: ({ url }) => ({ sources: toSources('repository', url) }) },
  ),
  /**
   * Generates the build settings and Dockerfile for the files that `apps.look` cloned, using the user's
   * overrides.
   *
   * The app saves only the type and port overrides. To keep the other overrides for later builds, save the
   * Dockerfile too (`keepsDockerfile`).
   *
   * Throws AppError `input.invalid` if the files have expired or do not match `type`.
   */
  plan: query(appOverrides.extend({ context: z.string() }), appPlan, { role: 'operator', clusters: 'none' }),
}
