// Adds a database to an app: creates a secret, a network and a service with a volume, then attaches the app.
import { randomBytes } from 'node:crypto'
import { commandLine, type ActionOf } from '#shared/actions/index.ts'
import { createNetwork as networkAction } from '#shared/actions/networks.ts'
import { engines, formatMajorVersion, majorOf, defaultImage } from '#shared/databases/databaseEngines.ts'
import {
  listRetainedSecrets,
  sortNodesByFreeSpace,
  passwordSecretName,
  defaultDatabaseName,
} from '#shared/databases/databaseStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { withoutDigest } from '#shared/text/strings.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { consequence } from '#core/actions/previewText.ts'
import { defineAction, type ActionContext } from '#core/actions/defineAction.ts'
import type { Step } from '#core/actions/steps.ts'
import { readFailedTaskLog } from './failedTaskLog.ts'
import { resolveImage } from '#core/images/resolveImage.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { readService } from '#core/state/read/rawService.ts'
import { listObjects } from '#core/state/read/secretsAndConfigs.ts'
import { finishRequest } from '#core/docker/finishRequestAfterAbort.ts'
import { orNull } from '#core/docker/notFound.ts'
import { createNetwork } from '../networks/index.ts'
import { postObject } from '../secrets/index.ts'
import { draftToSpec, toNewService, createService } from '../services/index.ts'
import {
  attachStep,
  findApp,
  describeAccess,
  networkIdOf,
  assertVariablesUnused,
} from './connectAppToDatabase.ts'
import { loginStep, readPassword } from './attachDatabase.ts'
import { databaseDraft } from './databaseSpec.ts'
import { acceptWithSteps, waitUntilRunning } from './databaseSteps.ts'
import { engineOn, findFreeVolumeName, findDataNode, assertVolumeExists } from './findDatabase.ts'
import { getFreeDiskBytes } from '../backups/index.ts'
import { nodeWarnings } from './nodeRequirements.ts'
import { removeNetworkStep, removeSecretStep, removeServiceStep, removeVolumeStep } from './removalSteps.ts'
import { setRetainedLabel } from './passwordSecrets.ts'
import { proposeAppRestart } from './proposals.ts'

type AddDatabase = ActionOf<'database.add'>

/** Marks a network that is removed together with its database. */
const networkLabel = 'swarmdeck.database.network'

const PASSWORD_BYTES = 24
const GENERATED_PASSWORD_PATTERN = /\b[\da-f]{48}\b/g
const LOW_DISK_BYTES = 2 * 2 ** 30

const invalidInputError = (field: string, message: string, hint: string): AppError =>
  new AppError('input.invalid', message, { field, hint })

/** Throws AppError `input.invalid` if no matching node is ready and active. */
function chooseNode(requested: string | undefined, { nodes }: ClusterState, tools: ActionTools): SwarmNode {
  const found = sortNodesByFreeSpace(nodes.values(), getFreeDiskBytes(tools)).find(
    ({ id, hostname }) => requested === undefined || id === requested || hostname === requested,
  )
  if (found !== undefined) return found
  throw invalidInputError(
    'node',
    requested === undefined
      ? 'No node is ready and active.'
      : `${requested} is not a ready and active node of this swarm.`,
    'Choose another node, or set a node’s availability to Active.',
  )
}

/**
 * Finds data that was kept when an earlier database with the same name was removed.
 * Throws AppError `input.invalid` if a service or an unrelated secret already uses the name.
 */
async function findRetainedDatabase(name: string, action: AddDatabase, { engine, signal }: ActionContext) {
  const hint = 'Choose another name.'
  if ((await orNull(readService(engine, name, signal))) !== null)
    throw invalidInputError('name', `There is already a service named ${name}.`, hint)
  const secrets = await listObjects(engine, 'secret', signal)
  const [retained] = listRetainedSecrets(name, secrets)
  const secret = retained?.secret ?? passwordSecretName(name)
  if (!secrets.some((each) => each.name === secret)) return null
  if (retained?.engine !== action.engine)
    throw invalidInputError('name', `There is already a secret named ${secret}.`, hint)
  const { image, node, volume } = retained.data
  const message = `The volume ${volume} on ${node} contains data from a removed database named ${name}, which ran ${formatMajorVersion(retained.engine, image)}.`
  if (
    action.image !== undefined &&
    majorOf(retained.engine, action.image) !== majorOf(retained.engine, image)
  )
    throw invalidInputError(
      'image',
      message,
      'To reuse the data, choose the version that the removed database ran. You can upgrade later. To start with an empty database, choose another name.',
    )
  return retained
}

/** Throws AppError `engine.notFound` if the app does not exist, and `input.invalid` if an option cannot be used. */
async function planAdd(action: AddDatabase, context: ActionContext) {
  const { engine: manager, tools, signal } = context
  const { engine, name = defaultDatabaseName(action.app, engine), passwordAs = 'variable' } = action
  const state = await tools.clusterState(signal)
  const app = await findApp(action.app, context)
  const retained = await findRetainedDatabase(name, action, context)
  const record = {
    engine,
    app: action.app,
    prefix: action.prefix ?? engines[engine].prefix,
    passwordAs,
    others: retained?.others ?? [],
  }
  assertVariablesUnused(app.Spec, record)
  const network = await orNull(networkIdOf(manager, name, signal))
  if (network !== null && state.networks.get(network)?.labels[networkLabel] === undefined)
    throw invalidInputError('name', `There is already a network named ${name}.`, 'Choose another name.')
  const node = chooseNode(
    action.node ?? (retained === null ? undefined : findDataNode(retained.data, state).id),
    state,
    tools,
  )
  const image = action.image ?? retained?.data.image ?? defaultImage(engine)
  let volume = retained?.data.volume ?? `${name}-${majorOf(engine, image) ?? 'data'}`
  let connectionError: string | null = null
  if (retained === null)
    try {
      volume = await findFreeVolumeName(await engineOn(node.id, tools, signal), volume, signal)
    } catch (error) {
      if (signal.aborted || !(error instanceof AppError)) throw error
      connectionError = error.message
      // The node's volumes could not be listed, so the name may be taken. Add a suffix to avoid reusing an
      // existing volume.
      volume = `${volume}-${app.Version.Index}`
    }
  else if (node.hostname !== retained.data.node)
    throw invalidInputError(
      'node',
      `Data from a removed database named ${name} is still on ${retained.data.node}.`,
      'Choose that node to reuse the data, or choose another database name.',
    )
  else
    await assertVolumeExists(
      retained.data,
      node,
      tools,
      signal,
      `Remove the secret ${retained.secret} to start with an empty database, or choose another name.`,
    )
  const secret = retained?.secret ?? passwordSecretName(name)
  const draft = databaseDraft({ name, record, image, volume, node, secret }, [...state.nodes.values()])
  const service = toNewService(name, draftToSpec(draft, { image, platforms: null }, draft.networks))
  await tools.preflight({ services: [{ ...service, lookup: null }], managesData: true }, context)
  const newNetwork =
    network === null
      ? networkAction.schema.parse({ kind: 'network.create', name, labels: { [networkLabel]: name } })
      : null
  const commands = [
    ...(retained === null
      ? [
          `openssl rand -hex 24 | tr -d '\\n' | ${shellLine(['docker', 'secret', 'create', passwordSecretName(name), '-'])}`,
        ]
      : []),
    ...(newNetwork === null ? [] : commandLine(newNetwork)),
    ...commandLine({ kind: 'service.create', draft }),
    `${shellLine(['docker', 'service', 'update', '--network-add', name, '--env-add'])} ${record.prefix}_URL=… ${action.app}`,
  ]
  return {
    name,
    app,
    record,
    node,
    image,
    volume,
    retained,
    connectionError,
    draft,
    newNetwork,
    commands,
  }
}

export const add = defineAction<'database.add'>({
  propose: (action, context) => proposeAppRestart(action.app, context),
  preview: async (action, context) => {
    const { name, app, record, node, image, volume, retained, connectionError, commands } = await planAdd(
      action,
      context,
    )
    const { title } = engines[action.engine]
    const freeBytes = getFreeDiskBytes(context.tools).get(node.id) ?? Infinity
    return {
      title: `Add ${title} to ${action.app}?`,
      intro: `${formatMajorVersion(action.engine, image)} will start on ${node.hostname} with ${retained === null ? `the new volume ${volume}` : `the data from the removed database ${name}`}, and ${action.app} will restart.`,
      consequences: [
        retained === null
          ? consequence('idle', `The database will be unavailable whenever ${node.hostname} is down.`)
          : consequence(
              'hold',
              `The volume ${volume} and the previous password will be reused.`,
              'To start with an empty database, choose another name.',
            ),
        ...(await nodeWarnings(action.engine, image, node, context)),
        ...(freeBytes < LOW_DISK_BYTES
          ? [consequence('warn', `${node.hostname} has only ${formatPreciseBytes(freeBytes)} free.`)]
          : []),
        ...(connectionError === null
          ? []
          : [
              consequence(
                'warn',
                `Backups and upgrades need a connection to ${node.hostname}.`,
                connectionError,
              ),
            ]),
        consequence(
          'ok',
          `Only ${action.app} will be able to reach the database (over the network ${name}).`,
          `No port will be published. The ${retained === null ? 'generated ' : ''}password will be stored in the secret ${retained?.secret ?? passwordSecretName(name)}.`,
        ),
        ...describeAccess(app.Spec, name, record),
      ],
      commands,
      confirm: `Add ${title}`,
      note: 'To undo, remove the database.',
    }
  },
  run: async (action, context) => {
    const { tools, signal: requestSignal } = context
    const { name, app, record, node, image, volume, retained, draft, newNetwork, commands } = await planAdd(
      action,
      context,
    )
    const credentials = await tools.logins(image)
    const resolved = await resolveImage(context.engine, image, credentials ?? undefined, requestSignal)
    if (resolved.missing !== undefined)
      throw invalidInputError(
        'image',
        `${resolved.missing}.`,
        'Correct the image name, or add registry credentials in Settings ▸ Registries.',
      )
    const password = randomBytes(PASSWORD_BYTES).toString('hex')
    const database = { id: '', name }
    /** Steps that remove the created resources, most recent first. */
    const rollbackSteps: Step[] = []
    let isRunning = false
    const startStep: Step = {
      title: `Start ${name} on ${node.hostname}`,
      async *run(stepTools, signal) {
        const engine = await stepTools.engine(signal)
        if (retained === null) {
          const secret = {
            name: passwordSecretName(name),
            labels: {},
            template: false,
            bytes: Buffer.from(password),
          }
          await finishRequest(signal, (requestDeadline) =>
            postObject(engine, 'secret', secret, requestDeadline),
          )
          rollbackSteps.unshift(removeSecretStep(secret.name))
        }
        if (newNetwork !== null) {
          await finishRequest(signal, (requestDeadline) => createNetwork(engine, newNetwork, requestDeadline))
          rollbackSteps.unshift(removeNetworkStep(name))
        }
        const create = {
          kind: 'service.create',
          draft: { ...draft, withRegistryAuth: credentials !== null },
        } as const
        const { target, warnings } = await finishRequest(signal, (requestDeadline) =>
          createService(engine, create, tools.logins, requestDeadline),
        )
        database.id = target.id ?? name
        rollbackSteps.unshift(removeServiceStep(database))
        if (retained === null) rollbackSteps.push(removeVolumeStep({ volume, node }, tools))
        yield { detail: `Pulling ${withoutDigest(image)}`, log: warnings }
        const outcome = yield* waitUntilRunning(database, stepTools, signal)
        isRunning = outcome.state === 'done'
        // The password secret's labels point to the data of a removed database. The new service now uses that
        // data, so clear the labels.
        if (isRunning && retained !== null)
          for (const { secret } of listRetainedSecrets(name, await listObjects(engine, 'secret', signal)))
            await setRetainedLabel(engine, secret, null, signal)
        return outcome
      },
    }
    const cleanUpStep: Step = {
      title: 'Clean up if the database did not start',
      always: true,
      async *run(stepTools, signal) {
        if (isRunning) return { state: 'skipped', detail: 'The database is running' }
        if (database.id !== '') {
          // Save the log first, because it is deleted with the service.
          const logLines = await readFailedTaskLog(await stepTools.engine(signal), database.id, signal)
          yield { detail: '', log: logLines.map((line) => line.replaceAll(GENERATED_PASSWORD_PATTERN, '…')) }
        }
        for (let step = rollbackSteps[0]; step !== undefined; step = rollbackSteps[0]) {
          if ((yield* step.run(stepTools, signal)).state === 'stopped') return { state: 'stopped' }
          rollbackSteps.shift()
        }
        return { state: 'done', detail: 'All created resources were removed' }
      },
    }
    const getPassword = retained === null ? () => Promise.resolve(password) : readPassword(database, tools)
    return {
      ...acceptWithSteps(
        { id: null, name },
        {
          action: { ...action, name, image, node: node.hostname },
          undo: { kind: 'database.remove', service: name, withData: false },
          steps: [
            startStep,
            ...(retained === null ? [] : [loginStep(database, record, tools)]),
            attachStep({ app, name, record, password: getPassword }),
            cleanUpStep,
          ],
          closing: {
            done: () =>
              `${name} is running on ${node.hostname}, and ${action.app} has the variable ${record.prefix}_URL`,
            describeState: () =>
              isRunning
                ? `${name} is running; attach or remove it on the ${action.app} page`
                : rollbackSteps.length === 0
                  ? 'Nothing was added'
                  : `Some resources created for ${name} were not removed`,
          },
        },
      ),
      commands,
    }
  },
})
