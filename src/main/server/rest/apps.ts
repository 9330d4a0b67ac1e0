// REST: apps from Git repositories. `POST /create` and `POST /remove` are the short way for scripts.
import { z } from 'zod'
import { appName, changeApp, deployApp } from '../../../shared/actions/apps.ts'
import { acceptDataLoss } from '../../../shared/actions/describe.ts'
import { action } from '../../../shared/actions/index.ts'
import { AppError } from '../../../shared/errors.ts'
import { appSource, appWishes, type App } from '../../../shared/model/app.ts'
import { atField, ended, outcomeOf, patienceIn } from './ended.ts'
import { checked, chosenConnection, created, data, type RestRequest, type Route } from './route.ts'

const fields = deployApp.schema.shape
/** As scripts name them; the action checks what those hold that it names alike. */
const means = {
  /** Host name of the node that builds. */
  build_on: fields.buildOn,
  registry: z.string().optional(),
  build_secrets: fields.buildSecrets,
  volumes: z.array(z.object({ name: z.string(), path: z.string() })).optional(),
  /** Names of overlay networks. */
  networks: z.array(z.string()).optional(),
  /** Bytes. */
  memory_limit: fields.memoryLimit,
  health_check: fields.healthCheck,
  address: z.looseObject({}).optional(),
}

const wanted = z.object({
  app_name: appName,
  /** Found out where it is left out; `nodejs`, `python`, … */
  app_type: appWishes.shape.type,
  github_url: appSource.shape.url,
  branch: appSource.shape.ref,
  folder: appSource.shape.path,
  port: appWishes.shape.port,
  version: appWishes.shape.version,
  build: appWishes.shape.build,
  start: appWishes.shape.start,
  /** The stage of the Dockerfile that becomes the image. */
  target: fields.target,
  domain: z.string().optional(),
  /** Of a new app. */
  published_port: fields.publishedPort,
  replicas: z.number().int().optional(),
  env: z.record(z.string(), z.string()).optional(),
  /** Names of secrets of the swarm. */
  secrets: z.array(z.string()).optional(),
  /** Runs once with each new version's image before it takes over. */
  before: z.string().optional(),
  /** Whether new commits are deployed by themselves. */
  auto_deploy: z.boolean().optional(),
  /** Whether new versions start beside the present one. */
  blue_green: z.boolean().optional(),
  ...means,
  /** Commits the Dockerfile on the branch first. */
  save_dockerfile: z.boolean().optional(),
  /** Builds this commit instead of the newest; a `POST /api/apps/:app/deploy` keeps the branch. */
  commit: z
    .string()
    .regex(/^[0-9a-f]{7,40}$/, 'A commit is 7 to 40 hexadecimal digits.')
    .optional(),
  /** Seconds within which it has to run; left out: the answer comes after 300 s in any case. */
  wait: z.number().min(0).max(3600).optional(),
  acceptDataLoss,
})

/** As actions name the fields of a script: `auto_deploy` is `autoDeploy`. */
const inCamelCase = (fields: Readonly<Record<string, unknown>>): Record<string, unknown> =>
  Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [
      name.replaceAll(/_([a-z])/g, (_, letter: string) => letter.toUpperCase()),
      value,
    ]),
  )

/** As scripts name the fields of an action: `autoDeploy` is `auto_deploy`. */
const scriptName = (field: string): string =>
  field.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
const inScriptNames = <T>(values: Readonly<Record<string, T>>): Record<string, T> =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [scriptName(name), value]))

const settings = z.object(inScriptNames(changeApp.schema.shape))

/** Whatever it refuses is told at the field that the script wrote. @param names where that is no other spelling */
async function atScriptField<T>(
  work: () => Promise<T>,
  names: Readonly<Record<string, string>> = {},
): Promise<T> {
  try {
    return await work()
  } catch (error) {
    if (!(error instanceof AppError) || error.field === undefined) throw error
    const [first = '', ...rest] = error.field.split('.')
    throw atField(error, [names[first] ?? scriptName(first), ...rest].join('.'))
  }
}

async function appNamed(request: RestRequest, name: string): Promise<App> {
  const connectionId = await chosenConnection(request)
  const apps = await request.client.apps.list({ connectionId }, { signal: request.signal })
  const found = apps.find((each) => each.name === name)
  if (found === undefined) throw new AppError('engine.notFound', `There is no app ${name}.`)
  return found
}

/** By the beginning of its commit. */
async function versionNamed(request: RestRequest) {
  const { commit, ...consent } = checked(
    z.object({ commit: z.string().min(4), acceptDataLoss }),
    request.body,
  )
  const { name, versions } = await appNamed(request, request.param('app'))
  const version = versions.find((each) => each.commit.startsWith(commit.slice(0, 12)))
  if (version === undefined)
    throw new AppError('input.invalid', `${name} has no version of commit ${commit}.`, { field: 'commit' })
  return { app: name, image: version.image, ...consent }
}

const deploy = (request: RestRequest, body: Readonly<Record<string, unknown>>, edited?: string) =>
  atScriptField(() => deployed(request, body, edited), {
    app: 'app_name',
    type: 'app_type',
    url: 'github_url',
    ref: body['commit'] === undefined ? 'branch' : 'commit',
    path: 'folder',
  })

async function deployed(request: RestRequest, body: Readonly<Record<string, unknown>>, edited?: string) {
  const { client, signal } = request
  const { app_name, app_type, github_url, branch, folder, wait, commit, ...more } = checked(wanted, body)
  const { port, version, build, start, ...rest } = more
  const connectionId = await chosenConnection(request)
  const source = { url: github_url, ref: branch, path: folder }
  const place = { ...source, ref: commit ?? branch }
  const found = await client.apps.look({ ...place, type: app_type, port, version, build, start }, { signal })
  const wish = checked(action, {
    kind: 'app.deploy',
    app: app_name,
    source,
    context: found.context,
    commit: found.commit,
    subject: found.subject.slice(0, 500),
    type: found.plan.type,
    dockerfile: edited ?? found.plan.dockerfile,
    // What was found by itself is found anew for each version.
    keepsDockerfile: [edited, version, build, start].some((each) => each !== undefined),
    port: found.plan.port,
    ...inCamelCase(rest),
  })
  const begun = await client.actions.run({ connectionId, action: wish }, { signal })
  const operation = await outcomeOf(request, begun, patienceIn(wait, 300), (ended) => ({ operation: ended }))
  const apps = await client.apps.list({ connectionId }, { signal })
  return created({ operation, url: apps.find(({ name }) => name === app_name)?.url ?? null })
}

export const appRoutes: readonly Route[] = [
  { method: 'POST', path: '/create', run: (request) => deploy(request, request.body) },
  {
    method: 'POST',
    path: '/remove',
    run: async (request) => {
      const { app_name: name } = checked(z.object({ app_name: z.string() }), request.body)
      await appNamed(request, name)
      return data({ operation: await ended(request, { kind: 'app.remove', app: name }) })
    },
  },
  {
    method: 'GET',
    path: '/api/apps',
    run: async (request) =>
      data(
        await request.client.apps.list(
          { connectionId: await chosenConnection(request) },
          { signal: request.signal },
        ),
      ),
  },
  { method: 'POST', path: '/api/apps', run: (request) => deploy(request, request.body) },
  {
    method: 'GET',
    path: '/api/apps/:app',
    run: async (request) => {
      const { client, signal } = request
      const found = await appNamed(request, request.param('app'))
      const connectionId = await chosenConnection(request)
      const [commits, builds] = await Promise.all([
        client.apps.commits({ connectionId }, { signal }),
        client.apps.builds({ connectionId, app: found.name }, { signal }),
      ])
      return data({ ...found, commits: commits.find(({ app }) => app === found.name) ?? null, builds })
    },
  },
  {
    method: 'PATCH',
    path: '/api/apps/:app',
    run: async (request) => {
      const { name } = await appNamed(request, request.param('app'))
      const body = { ...request.body, kind: 'app.settings', app: name }
      checked(settings, inScriptNames(body))
      const wish = checked(action, inCamelCase(body))
      return data(await atScriptField(() => ended(request, wish)))
    },
  },
  {
    method: 'GET',
    path: '/api/apps/:app/builds/:build',
    run: async (request) => {
      const connectionId = await chosenConnection(request)
      const { build } = checked(z.object({ build: z.coerce.number().int() }), {
        build: request.param('build'),
      })
      return data(await request.client.apps.buildLog({ connectionId, build }, { signal: request.signal }))
    },
  },
  {
    method: 'POST',
    path: '/api/apps/:app/deploy',
    run: async (request) => {
      const { name, source, type, port, dockerfile } = await appNamed(request, request.param('app'))
      // Auto-deploy must know which newest commit is not wanted.
      if (request.body['commit'] !== undefined) {
        const connectionId = await chosenConnection(request)
        await request.client.apps.lookUp({ connectionId, app: name }, { signal: request.signal })
      }
      return deploy(
        request,
        {
          app_name: name,
          app_type: type,
          port,
          github_url: source.url,
          branch: source.ref,
          folder: source.path,
          ...request.body,
        },
        dockerfile,
      )
    },
  },
  {
    method: 'POST',
    path: '/api/apps/:app/switch',
    run: async (request) => {
      return data(await ended(request, { kind: 'app.switch', ...(await versionNamed(request)) }))
    },
  },
  {
    method: 'POST',
    path: '/api/apps/:app/beside',
    run: async (request) => {
      return data(await ended(request, { kind: 'app.beside', ...(await versionNamed(request)) }))
    },
  },
  ...(['share', 'settle'] as const).map((verb): Route => ({
    method: 'POST',
    path: `/api/apps/:app/${verb}`,
    run: async (request) => {
      const { name } = await appNamed(request, request.param('app'))
      return data(await ended(request, checked(action, { ...request.body, kind: `app.${verb}`, app: name })))
    },
  })),
  {
    method: 'DELETE',
    path: '/api/apps/:app',
    run: async (request) => {
      const { name } = await appNamed(request, request.param('app'))
      return data(await ended(request, { kind: 'app.remove', app: name }))
    },
  },
  {
    method: 'PUT',
    path: '/api/git-login',
    run: async ({ client, body, signal }) => {
      const login = checked(z.object({ url: z.string(), username: z.string(), token: z.string() }), body)
      return data(await client.apps.saveLogin(login, { signal }))
    },
  },
  {
    method: 'DELETE',
    path: '/api/git-login',
    run: async ({ client, body, signal }) => {
      await client.apps.forgetLogin(checked(z.object({ server: z.string() }), body), { signal })
      return data({ servers: await client.apps.logins(undefined, { signal }) })
    },
  },
  {
    method: 'PUT',
    path: '/api/proxy',
    run: async (request) =>
      data(await ended(request, checked(action, { ...request.body, kind: 'app.proxy' }))),
  },
  {
    method: 'POST',
    path: '/api/swarm-registry',
    run: async (request) =>
      data(await ended(request, checked(action, { ...request.body, kind: 'app.registry' }))),
  },
]
