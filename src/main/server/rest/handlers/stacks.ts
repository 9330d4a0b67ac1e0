// Deploys a stack file with the same result as `docker stack deploy`.
import { homedir } from 'node:os'
import { z } from 'zod'
import { KEEP_ENV_CHOICE } from '#shared/compose/projectRecord.ts'
import { acceptDataLoss, acceptOutage, pinStorage } from '#shared/actions/describeAction.ts'
import { contract } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { Operation } from '#shared/state/operation.ts'
import {
  resolveImage,
  stackFile,
  stackName,
  type StackSource,
  adaptChoices,
} from '#shared/model/swarm/stack.ts'
import { isAbsoluteLocalPath } from '#shared/text/localPath.ts'
import { MIB } from '#shared/util/unitSizes.ts'
import { operationResult, waitForOperation, waitFromBody } from '../runActionAndWait.ts'
import { connectionQuery, parseInput, resolveConnection } from '../request.ts'
import { data } from '../response.ts'
import type { Handler } from '../route.ts'

/** A stack file in a request has no name, so this name is used in error messages and the stack's history. */
const COMPOSE_PATH = 'docker-compose.yml'

const variable = z.union([z.string(), z.number(), z.boolean(), z.null()])
/** Accepts an object (`{TAG: "2"}`) or a list (`["TAG=2"]`). Null values are ignored. */
const variables = z
  .union(
    [z.record(z.string(), variable), z.array(z.string().regex(/^[^=]+=/s))],
    'Specify variables as {"NAME": "value"} or ["NAME=value"].',
  )
  .transform((given) =>
    Object.fromEntries(
      Array.isArray(given)
        ? given.map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)])
        : Object.entries(given).flatMap(([name, value]) => (value === null ? [] : [[name, String(value)]])),
    ),
  )
/** A stack file as text or as an object. An object is serialized as JSON, which is also valid YAML. */
const composeText = z.union([
  z.string(),
  z.record(z.string(), z.unknown()).transform((file) => JSON.stringify(file)),
])
const deployBody = z.object({
  name: stackName,
  /** The stack file's text. Multiple files are merged in order. */
  compose: z.union(
    [composeText, z.array(composeText).min(1).max(20, 'Specify at most 20 files.')],
    'Specify the content of the stack file, or a list of files.',
  ),
  env: variables.default({}),
  /** The files that the stack file refers to, as a map from path to text or a list of {path, text, encoding}. */
  files: z.union([z.record(z.string(), z.string()), z.array(stackFile)]).default({}),
  /**
   * The Compose profiles to enable. This field is required if the stack file uses `profiles:`, a key that
   * `docker stack deploy` rejects.
   */
  profiles: z.array(z.string()).optional(),
  /** Relative bind mount paths are resolved against this folder. Defaults to Swarmdeck's working directory. */
  folder: z
    .string()
    .max(4096)
    .refine((path) => isAbsoluteLocalPath(path), 'The folder must be an absolute path.')
    .optional(),
  /** If set, the files are a Compose project, which is translated and built. Its build contexts are in `files`. */
  project: z.union([z.boolean(), z.object({ choices: adaptChoices })]).optional(),
  prune: z.boolean().default(false),
  resolveImage: resolveImage.default('always'),
  pinStorage,
  dryRun: z.boolean().default(false),
  acceptDataLoss,
  acceptOutage,
  /** How many seconds to wait for the deploy. If omitted, the route waits up to 30 s. */
  wait: z.number().min(0).max(3600).optional(),
})

export const deploy: Handler = {
  query: connectionQuery,
  body: deployBody,
  // The limit is high because the body includes the contents of secrets and configs.
  maxBodyBytes: 16 * MIB,
  result: z.union([
    operationResult.extend({ plan: contract.stacks.plan.output }),
    contract.stacks.plan.output,
  ]),
  async run(request) {
    const { client, signal } = request
    // Drop null values, because some tools send null for omitted fields.
    const given = Object.entries(request.body).filter(([, value]) => value !== null)
    const input = parseInput(deployBody, Object.fromEntries(given))
    const { name: stack, prune, resolveImage: resolve } = input
    const connectionId = await resolveConnection(request)
    const { project = false } = input
    // A request's own variables apply, also if the last deploy kept the deployed ones.
    const choices = { [KEEP_ENV_CHOICE]: { on: false }, ...(typeof project === 'object' && project.choices) }
    const { source } = project
      ? await client.stacks.adapt(
          { connectionId, stack, source: toProjectSource(input), choices },
          { signal },
        )
      : { source: toStackSource(input) }
    const plan = await client.stacks.plan(
      {
        connectionId,
        stack,
        source,
        versionObjects: project !== false,
        prune,
        resolveImage: resolve,
        pull: request.body['resolveImage'] === 'always',
        pinStorage: input.pinStorage,
        keepRotatedSecrets: true,
        adopt: true,
        unreviewed: !input.dryRun,
      },
      { signal },
    )
    if (input.dryRun) return data(plan)
    const started = await client.actions.run(
      {
        connectionId,
        action: {
          kind: 'stack.deploy',
          stack,
          plan: plan.id,
          acceptDataLoss: input.acceptDataLoss,
          acceptOutage: input.acceptOutage,
        },
      },
      { signal },
    )
    const withPlan = (operation: Operation) => ({ ...operation, plan })
    return data(withPlan(await waitForOperation(request, started, waitFromBody(input.wait, 30), withPlan)))
  },
}

/** As in Compose, `.env` is read. Paths refer to the request's files instead of a folder. */
function toProjectSource(input: z.output<typeof deployBody>): StackSource {
  const { files, compose, env, profiles } = toStackSource(input)
  return { files, compose, env, profiles }
}

function toStackSource({ compose, env, files, profiles, folder }: z.output<typeof deployBody>): StackSource {
  const texts = typeof compose === 'string' ? [compose] : compose
  const paths = texts.map((_, index) => (index === 0 ? COMPOSE_PATH : `docker-compose.${index + 1}.yml`))
  const extraFiles = Array.isArray(files)
    ? files
    : Object.entries(files).map(([path, text]) => ({ path, text, encoding: 'utf8' as const }))
  const duplicate = extraFiles.find(({ path }) => paths.includes(path))
  if (duplicate !== undefined) {
    throw new AppError(
      'input.invalid',
      `${duplicate.path} is reserved for the stack file. Send its content in the “compose” field.`,
      {
        field: 'files',
      },
    )
  }
  return {
    files: [
      ...texts.map((text, index) => ({ path: paths[index] ?? '', text, encoding: 'utf8' as const })),
      ...extraFiles,
    ],
    compose: paths,
    env,
    readsDotEnv: false,
    ...(profiles === undefined ? { profiles: [] } : { profiles, choosesProfiles: true }),
    origin: { folder: folder ?? process.cwd(), home: homedir() },
  }
}
