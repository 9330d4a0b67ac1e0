// REST routes for apps that are built from Git repositories. These routes use snake_case fields, unlike
// the underlying actions.
import { z } from 'zod'
import { appName, changeApp, deployApp } from '#shared/actions/apps.ts'
import { acceptDataLoss, acceptOutage } from '#shared/actions/describeAction.ts'
import { action } from '#shared/actions/index.ts'
import { contract } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { appCommits, appSource, appOverrides, type App } from '#shared/model/apps/app.ts'
import { actionFields } from '../routeMappings.ts'
import {
  atField,
  LONG_WAIT_SECONDS,
  operationQuery,
  operationResult,
  runAction,
  waitForOperation,
  waitFromBody,
} from '../runActionAndWait.ts'
import { connectionQuery, parseInput, resolveConnection, type RestRequest } from '../request.ts'
import { data } from '../response.ts'
import type { Handler } from '../route.ts'

const fields = deployApp.schema.shape
/** Settings for building and running the app. The deploy action validates them in more detail. */
const runtimeFields = {
  /** The hostname of the node that builds the image. */
  build_on: fields.buildOn,
  registry: z.string().optional(),
  build_secrets: fields.buildSecrets,
  volumes: z.array(z.object({ name: z.string(), path: z.string() })).optional(),
  /** Names of overlay networks. */
  networks: z.array(z.string()).optional(),
  /** The memory limit in bytes. */
  memory_limit: fields.memoryLimit,
  health_check: fields.healthCheck,
  address: z.looseObject({}).optional(),
}

const deployBody = z.object({
  app_name: appName,
  /** The app type, such as `nodejs` or `python`. If omitted, it is detected from the repository. */
  app_type: appOverrides.shape.type,
  github_url: appSource.shape.url,
  branch: appSource.shape.ref,
  folder: appSource.shape.path,
  port: appOverrides.shape.port,
  version: appOverrides.shape.version,
  build: appOverrides.shape.build,
  start: appOverrides.shape.start,
  /** The stage of the Dockerfile that becomes the image. */
  target: fields.target,
  domain: z.string().optional(),
  /** Applies only when the app is first created. */
  published_port: fields.publishedPort,
  replicas: z.number().int().optional(),
  env: z.record(z.string(), z.string()).optional(),
  /** Names of swarm secrets. */
  secrets: z.array(z.string()).optional(),
  /** A pre-deploy command that runs once in each new image, before that version goes live. */
  before: z.string().optional(),
  /** Whether new commits are deployed automatically. */
  auto_deploy: z.boolean().optional(),
  /** Whether new versions start as a canary. */
  blue_green: z.boolean().optional(),
  ...runtimeFields,
  /** If true, the Dockerfile is committed to the Git branch before the build. */
  save_dockerfile: z.boolean().optional(),
  /** The commit to build instead of the branch's latest commit. The app continues to track its branch. */
  commit: z
    .string()
    .regex(/^[0-9a-f]{7,40}$/, 'A commit hash must have 7 to 40 hexadecimal digits.')
    .optional(),
  /** How many seconds to wait for the deploy. If omitted, the route waits up to 300 s. */
  wait: z.number().min(0).max(3600).optional(),
  acceptDataLoss,
  acceptOutage,
})

/** `auto_deploy` becomes `autoDeploy`. */
const camelCaseKeys = (fields: Readonly<Record<string, unknown>>): Record<string, unknown> =>
  Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [
      name.replaceAll(/_([a-z])/g, (_, letter: string) => letter.toUpperCase()),
      value,
    ]),
  )

/** `autoDeploy` becomes `auto_deploy`. */
const toSnakeCase = (field: string): string =>
  field.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
const snakeCaseKeys = <T>(values: Readonly<Record<string, T>>): Record<string, T> =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [toSnakeCase(name), value]))

const settings = z.object(snakeCaseKeys(changeApp.schema.shape))

/** Converts field names in errors to their REST names. `names` overrides the default snake_case conversion. */
async function withRestFields<T>(
  work: () => Promise<T>,
  names: Readonly<Record<string, string>> = {},
): Promise<T> {
  try {
    return await work()
  } catch (error) {
    if (!(error instanceof AppError) || error.field === undefined) throw error
    const [first = '', ...rest] = error.field.split('.')
    throw atField(error, [names[first] ?? toSnakeCase(first), ...rest].join('.'))
  }
}

export async function findApp(request: RestRequest, name = request.param('app')): Promise<App> {
  const connectionId = await resolveConnection(request)
  const apps = await request.client.apps.list({ connectionId }, { signal: request.signal })
  const found = apps.find((each) => each.name === name)
  if (found === undefined) throw new AppError('engine.notFound', `There is no app named ${name}.`)
  return found
}

const deploy = (request: RestRequest, body: Readonly<Record<string, unknown>>, editedDockerfile?: string) =>
  withRestFields(() => buildAndDeploy(request, body, editedDockerfile), {
    app: 'app_name',
    type: 'app_type',
    url: 'github_url',
    ref: body['commit'] === undefined ? 'branch' : 'commit',
    path: 'folder',
  })

async function buildAndDeploy(
  request: RestRequest,
  body: Readonly<Record<string, unknown>>,
  editedDockerfile?: string,
) {
  const { client, signal } = request
  const { app_name, app_type, github_url, branch, folder, wait, commit, ...options } = parseInput(
    deployBody,
    body,
  )
  const { port, version, build, start, ...rest } = options
  const connectionId = await resolveConnection(request)
  const source = { url: github_url, ref: branch, path: folder }
  const buildSource = { ...source, ref: commit ?? branch }
  const found = await client.apps.look(
    { ...buildSource, type: app_type, port, version, build, start },
    { signal },
  )
  const input = parseInput(action, {
    kind: 'app.deploy',
    app: app_name,
    source,
    context: found.context,
    commit: found.commit,
    subject: found.subject.slice(0, 500),
    type: found.plan.type,
    dockerfile: editedDockerfile ?? found.plan.dockerfile,
    // A customized Dockerfile is stored. A default Dockerfile is generated again for each version.
    keepsDockerfile: [editedDockerfile, version, build, start].some((each) => each !== undefined),
    port: found.plan.port,
    ...camelCaseKeys(rest),
  })
  const started = await client.actions.run({ connectionId, action: input }, { signal })
  const operation = await waitForOperation(request, started, waitFromBody(wait, 300), (finished) => ({
    operation: finished,
  }))
  const apps = await client.apps.list({ connectionId }, { signal })
  return data({ operation, url: apps.find(({ name }) => name === app_name)?.url ?? null })
}

const deployResult = z.object({ operation: operationResult, url: z.string().nullable() })

export const create: Handler = {
  query: connectionQuery,
  body: deployBody,
  status: 201,
  result: deployResult,
  run: (request) => deploy(request, request.body),
}

export const redeploy: Handler = {
  query: connectionQuery,
  body: deployBody.partial(),
  status: 201,
  result: deployResult,
  async run(request) {
    const { name, source, type, port, dockerfile } = await findApp(request)
    // Fetch the branch first, so that its head is marked as seen. Otherwise, auto-deploy would mistake the
    // head for a new commit and replace the version that the caller requested.
    if (request.body['commit'] !== undefined) {
      const connectionId = await resolveConnection(request)
      await request.client.apps.lookUp({ connectionId, app: name }, { signal: request.signal })
    }
    const saved = {
      app_name: name,
      app_type: type,
      port,
      github_url: source.url,
      branch: source.ref,
      folder: source.path,
    }
    return deploy(request, { ...saved, ...request.body }, dockerfile)
  },
}

export const get: Handler = {
  query: connectionQuery,
  result: contract.apps.list.output.element.extend({
    commits: appCommits.nullable(),
    builds: contract.apps.builds.output,
  }),
  async run(request) {
    const { client, signal } = request
    const found = await findApp(request)
    const connectionId = await resolveConnection(request)
    const [commits, builds] = await Promise.all([
      client.apps.commits({ connectionId }, { signal }),
      client.apps.builds({ connectionId, app: found.name }, { signal }),
    ])
    return data({ ...found, commits: commits.find(({ app }) => app === found.name) ?? null, builds })
  },
}

export const update: Handler = {
  query: operationQuery,
  body: z.object(snakeCaseKeys(actionFields('app.settings', 'app'))),
  result: operationResult,
  async run(request) {
    const { name } = await findApp(request)
    const body = { ...request.body, kind: 'app.settings', app: name }
    parseInput(settings, snakeCaseKeys(body))
    const input = parseInput(action, camelCaseKeys(body))
    return data(await withRestFields(() => runAction(request, input, LONG_WAIT_SECONDS)))
  },
}

const removeBody = z.object({ app_name: z.string() })

export const removeByName: Handler = {
  query: operationQuery,
  body: removeBody,
  result: z.object({ operation: operationResult }),
  async run(request) {
    const { name } = await findApp(request, parseInput(removeBody, request.body).app_name)
    return data({ operation: await runAction(request, { kind: 'app.remove', app: name }, LONG_WAIT_SECONDS) })
  },
}

const buildParams = z.object({ build: z.coerce.number().int() })

export const getBuildLog: Handler = {
  params: buildParams,
  query: connectionQuery,
  result: contract.apps.buildLog.output,
  async run(request) {
    const connectionId = await resolveConnection(request)
    const { build } = parseInput(buildParams, { build: request.param('build') })
    return data(await request.client.apps.buildLog({ connectionId, build }, { signal: request.signal }))
  },
}

const versionBody = z.object({ commit: z.string().min(4), acceptDataLoss, acceptOutage })

/** Handles the routes that run an earlier version of an app. The body names the version by its commit hash. */
export const runVersion = (kind: 'app.switch' | 'app.beside'): Handler => ({
  query: operationQuery,
  body: versionBody,
  result: operationResult,
  async run(request) {
    const { commit, ...consent } = parseInput(versionBody, request.body)
    const { name, versions } = await findApp(request)
    const version = versions.find((each) => each.commit.startsWith(commit.slice(0, 12)))
    if (version === undefined)
      throw new AppError('input.invalid', `${name} has no version built from commit ${commit}.`, {
        field: 'commit',
      })
    const input = { kind, app: name, image: version.image, ...consent }
    return data(await runAction(request, input, LONG_WAIT_SECONDS))
  },
})

const gitServerBody = z.object({ server: z.string() })

export const removeGitCredentials: Handler = {
  body: gitServerBody,
  result: z.object({ servers: contract.apps.logins.output }),
  async run({ client, body, signal }) {
    await client.apps.forgetLogin(parseInput(gitServerBody, body), { signal })
    return data({ servers: await client.apps.logins(undefined, { signal }) })
  },
}
