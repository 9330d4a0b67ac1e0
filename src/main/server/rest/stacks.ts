// REST: stacks as they run, deployed from a file's text, and removed. Deploying does what `docker stack deploy` does with the
// same file; the answer says how it ended.
import { homedir } from 'node:os'
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import { acceptDataLoss } from '../../../shared/actions/describe.ts'
import { action } from '../../../shared/actions/index.ts'
import { isAbsoluteLocalPath } from '../../../shared/text/localPath.ts'
import type { Operation } from '../../../shared/model/operation.ts'
import { resolveImage, stackFile, stackName, type StackSource } from '../../../shared/model/stack.ts'
import { ended, outcomeOf, patienceIn } from './ended.ts'
import { checked, chosenConnection, data, type Route } from './route.ts'

/** What the file is called in errors and in the revision. */
const composePath = 'docker-compose.yml'
/** Files of secrets and configs come along. */
const longestBody = 16 * 1024 * 1024

const variable = z.union([z.string(), z.number(), z.boolean(), z.null()])
/** `{TAG: "2"}`, or `["TAG=2"]` as `env` prints them; what is null is not given. */
const variables = z
  .union(
    [z.record(z.string(), variable), z.array(z.string().regex(/^[^=]+=/s))],
    'Give variables as {"NAME": "value"} or ["NAME=value"].',
  )
  .transform((given) =>
    Object.fromEntries(
      Array.isArray(given)
        ? given.map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)])
        : Object.entries(given).flatMap(([name, value]) => (value === null ? [] : [[name, String(value)]])),
    ),
  )
/** A stack file as text, or as the JSON that a tool made of it, which is YAML as well. */
const composeText = z.union([
  z.string(),
  z.record(z.string(), z.unknown()).transform((file) => JSON.stringify(file)),
])
const deployBody = z.object({
  name: stackName,
  /** The stack file's text; several are merged in their order. */
  compose: z.union([composeText, z.array(composeText).min(1).max(20)], 'Give the stack file’s text.'),
  env: variables.default({}),
  /** What the file refers to: a text a path, or a list of {path, text, encoding}. */
  files: z.union([z.record(z.string(), z.string()), z.array(stackFile)]).default({}),
  /** As `docker compose --profile` takes them; left out: the file is taken as `docker stack deploy` takes it, which knows none. */
  profiles: z.array(z.string()).optional(),
  /** Where relative binds begin, as the docker CLI makes them; left out: where Swarmdeck was started. */
  folder: z
    .string()
    .max(4096)
    .refine((path) => isAbsoluteLocalPath(path), 'Give the whole path of the folder.')
    .optional(),
  prune: z.boolean().default(false),
  resolveImage: resolveImage.default('always'),
  dryRun: z.boolean().default(false),
  acceptDataLoss,
  /** Seconds within which it has to run; left out: the answer comes after 30 s in any case. */
  wait: z.number().min(0).max(3600).optional(),
})

const one = '/api/swarm/stacks/:stack'

export const stackRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/swarm/stacks',
    run: async (request) => {
      const connectionId = await chosenConnection(request)
      return data(await request.client.stacks.list({ connectionId }, { signal: request.signal }))
    },
  },
  {
    method: 'GET',
    path: one,
    run: async (request) => {
      const connectionId = await chosenConnection(request)
      const stack = request.param('stack')
      return data(await request.client.stacks.get({ connectionId, stack }, { signal: request.signal }))
    },
  },
  {
    method: 'DELETE',
    path: one,
    run: async (request) => {
      const { body, param } = request
      const wish = checked(action, { ...body, kind: 'stack.remove', stack: param('stack') })
      return data(await ended(request, wish))
    },
  },
  {
    method: 'POST',
    path: '/api/swarm/deploy-stack',
    longestBody,
    run: async (request) => {
      const { client, signal } = request
      // Tools write null for what is not given.
      const given = Object.entries(request.body).filter(([, value]) => value !== null)
      const wish = checked(deployBody, Object.fromEntries(given))
      const { name: stack, prune, resolveImage: resolve } = wish
      const connectionId = await chosenConnection(request)
      const plan = await client.stacks.plan(
        { connectionId, stack, source: sourceOf(wish), prune, resolveImage: resolve },
        { signal },
      )
      if (wish.dryRun) return data(plan)
      const begun = await client.actions.run(
        {
          connectionId,
          action: { kind: 'stack.deploy', stack, plan: plan.id, acceptDataLoss: wish.acceptDataLoss },
        },
        { signal },
      )
      const shown = (operation: Operation) => ({ ...operation, plan })
      return data(shown(await outcomeOf(request, begun, patienceIn(wish.wait, 30), shown)))
    },
  },
]

function sourceOf({ compose, env, files, profiles, folder }: z.output<typeof deployBody>): StackSource {
  const texts = typeof compose === 'string' ? [compose] : compose
  const paths = texts.map((_, index) => (index === 0 ? composePath : `docker-compose.${index + 1}.yml`))
  const beside = Array.isArray(files)
    ? files
    : Object.entries(files).map(([path, text]) => ({ path, text, encoding: 'utf8' as const }))
  const twice = beside.find(({ path }) => paths.includes(path))
  if (twice !== undefined) {
    throw new AppError('input.invalid', `${twice.path} is the stack file itself; give it as compose.`, {
      field: 'files',
    })
  }
  return {
    files: [
      ...texts.map((text, index) => ({ path: paths[index] ?? '', text, encoding: 'utf8' as const })),
      ...beside,
    ],
    compose: paths,
    env,
    readsDotEnv: false,
    ...(profiles === undefined ? { profiles: [] } : { profiles, choosesProfiles: true }),
    origin: { folder: folder ?? process.cwd(), home: homedir() },
  }
}
