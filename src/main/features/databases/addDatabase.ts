// Adds a database to an app: creates a secret, a network and a service with a volume, then attaches the app.
import { randomBytes } from 'node:crypto'
import { commandLine, type ActionOf } from '../../../shared/actions/index.ts'
import { createNetwork as networkAction } from '../../../shared/actions/networks.ts'
import { engines, majorInWords, majorOf, usualImage } from '../../../shared/databases/databaseEngines.ts'
import {
  keptIn,
  nodesByRoom,
  secretOf,
  usualName,
  type KeptDatabase,
} from '../../../shared/databases/databaseRecord.ts'
import { AppError } from '../../../shared/errors.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { shellLine } from '../../../shared/text/shellQuote.ts'
import { preciseBytes } from '../../../shared/text/units.ts'
import { withoutDigest } from '../../../shared/text/words.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { consequence } from '../../core/actions/consequence.ts'
import { defineAction, type Asked } from '../../core/actions/define.ts'
import type { Step } from '../../core/actions/steps.ts'
import { lastWords } from '../apps/index.ts'
import { resolveImage } from '../../core/images/resolveImage.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { readService } from '../../core/state/read/rawService.ts'
import { createNetwork } from '../networks/index.ts'
import { labelObject, makeObject, readObject } from '../secrets/index.ts'
import { createService } from '../services/index.ts'
import { attaching, findApp, gettingAccess, networkIdOf, refuseTaken, unlessGone } from './appAccess.ts'
import { readPassword } from './attachDatabase.ts'
import { databaseDraft } from './databaseSpec.ts'
import { inSteps, untilRunning } from './databaseSteps.ts'
import { engineOn, freeVolumeName, nodeWith, refuseLost } from './findDatabase.ts'
import { freeDisk } from '../backups/index.ts'
import { nodeWarnings } from './nodeRequirements.ts'
import { removingNetwork, removingSecret, removingService, removingVolume } from './removeParts.ts'

type AddDatabase = ActionOf<'database.add'>

/** Marks a network as belonging to a database, so it is removed with it. */
const networkLabel = 'swarmdeck.database.network'

const passwordBytes = 24
const generated = /\b[\da-f]{48}\b/g
const littleRoom = 2 * 2 ** 30

const invalid = (field: string, message: string, hint: string): AppError =>
  new AppError('input.invalid', message, { field, hint })

/** Errors: `input.invalid` at `node`. */
function chooseNode(wanted: string | undefined, { nodes }: ClusterState, tools: ActionTools): SwarmNode {
  const found = nodesByRoom(nodes.values(), freeDisk(tools)).find(
    ({ id, hostname }) => wanted === undefined || id === wanted || hostname === wanted,
  )
  if (found !== undefined) return found
  throw invalid(
    'node',
    wanted === undefined
      ? 'No node is ready and active.'
      : `${wanted} is not a ready and active node of this swarm.`,
    'Choose another node, or activate one.',
  )
}

/**
 * Finds the data that a removed database of this name left behind.
 * Errors: `input.invalid` at `name` if the name is taken by something else.
 */
async function leftBy(
  name: string,
  wish: AddDatabase,
  { engine, signal }: Asked,
): Promise<KeptDatabase | null> {
  const another = 'Choose another name.'
  if ((await unlessGone(readService(engine, name, signal))) !== undefined)
    throw invalid('name', `There is already a service named ${name}.`, another)
  const secret = await unlessGone(readObject(engine, 'secret', secretOf(name), signal))
  if (secret === undefined) return null
  const kept = keptIn(secret.Spec.Labels ?? {})
  if (kept?.engine !== wish.engine)
    throw invalid('name', `There is already a secret named ${secretOf(name)}.`, another)
  const { image, node, volume } = kept.data
  const has = `${volume} on ${node} has the data of an earlier ${name}, for ${majorInWords(kept.engine, image)}.`
  if (wish.image !== undefined && majorOf(kept.engine, wish.image) !== majorOf(kept.engine, image))
    throw invalid('image', has, 'Use that version and upgrade afterward, or choose another name.')
  return kept
}

/** Errors: `engine.notFound` if the app does not exist, `input.invalid` with the invalid field. */
async function planAdd(wish: AddDatabase, asked: Asked) {
  const { engine: manager, tools, signal } = asked
  const { engine, name = usualName(wish.app, engine), passwordAs = 'variable' } = wish
  const state = await tools.picture(signal)
  const app = await findApp(wish.app, asked)
  const kept = await leftBy(name, wish, asked)
  const record = {
    engine,
    app: wish.app,
    prefix: wish.prefix ?? engines[engine].prefix,
    passwordAs,
    others: kept?.others ?? [],
  }
  refuseTaken(app.Spec, record)
  const network = await unlessGone(networkIdOf(manager, name, signal))
  if (network !== undefined && state.networks.get(network)?.labels[networkLabel] === undefined)
    throw invalid('name', `There is already a network named ${name}.`, 'Choose another name.')
  const node = chooseNode(
    wish.node ?? (kept === null ? undefined : nodeWith(kept.data, state).id),
    state,
    tools,
  )
  const image = wish.image ?? kept?.data.image ?? usualImage(engine)
  let volume = kept?.data.volume ?? `${name}-${majorOf(engine, image) ?? 'data'}`
  let unreached: string | null = null
  if (kept === null)
    try {
      volume = await freeVolumeName(await engineOn(node.id, tools, signal), volume, signal)
    } catch (error) {
      if (signal.aborted || !(error instanceof AppError)) throw error
      unreached = error.message
      // The name cannot be checked on an unreachable node, so make it unique.
      volume = `${volume}-${app.Version.Index}`
    }
  else if (node.hostname !== kept.data.node)
    throw invalid(
      'node',
      `The data of an earlier ${name} is on ${kept.data.node}.`,
      'Choose that node, or another name.',
    )
  else
    await refuseLost(
      kept.data,
      node,
      tools,
      signal,
      `Remove the secret ${secretOf(name)} to start empty, or choose another name.`,
    )
  const draft = databaseDraft({ name, record, image, volume, node }, [...state.nodes.values()])
  const newNetwork =
    network === undefined
      ? networkAction.schema.parse({ kind: 'network.create', name, labels: { [networkLabel]: name } })
      : null
  const commands = [
    ...(kept === null
      ? [
          `openssl rand -hex 24 | tr -d '\\n' | ${shellLine(['docker', 'secret', 'create', secretOf(name), '-'])}`,
        ]
      : []),
    ...(newNetwork === null ? [] : commandLine(newNetwork)),
    ...commandLine({ kind: 'service.create', draft }),
    `${shellLine(['docker', 'service', 'update', '--network-add', name, '--env-add'])} ${record.prefix}_URL=… ${wish.app}`,
  ]
  return { name, app, record, node, image, volume, kept, unreached, draft, newNetwork, commands }
}

export const add = defineAction<'database.add'>({
  preview: async (wish, asked) => {
    const { name, app, record, node, image, volume, kept, unreached, commands } = await planAdd(wish, asked)
    const { title } = engines[wish.engine]
    const free = freeDisk(asked.tools).get(node.id) ?? Infinity
    return {
      title: `Add ${title} to ${wish.app}?`,
      intro: '',
      consequences: [
        kept === null
          ? consequence(
              'busy',
              `${majorInWords(wish.engine, image)} starts on ${node.hostname}, with the new volume ${volume}.`,
              `It runs only there, and is down when ${node.hostname} is down.`,
            )
          : consequence(
              'hold',
              `${majorInWords(wish.engine, image)} starts on ${node.hostname} with the data of the earlier ${name}.`,
              `It reuses the volume ${volume} and its password. For an empty database, choose another name.`,
            ),
        ...(await nodeWarnings(wish.engine, image, node, asked)),
        ...(free < littleRoom
          ? [consequence('warn', `${node.hostname} has only ${preciseBytes(free)} free.`)]
          : []),
        ...(unreached === null
          ? []
          : [consequence('warn', `Backups and upgrades need a connection to ${node.hostname}.`, unreached)]),
        consequence(
          'ok',
          `Only ${wish.app} can reach it, over the network ${name}.`,
          `No port is published. Its ${kept === null ? 'generated ' : ''}password is the secret ${secretOf(name)}.`,
        ),
        ...gettingAccess(app.Spec, name, record),
      ],
      commands,
      confirm: `Add ${title}`,
      destructive: false,
      typedName: null,
      note: 'Can be undone with Remove.',
    }
  },
  run: async (wish, asked) => {
    const { tools, signal: accepting } = asked
    const { name, app, record, node, image, volume, kept, draft, newNetwork, commands } = await planAdd(
      wish,
      asked,
    )
    const login = await tools.logins(image)
    const resolved = await resolveImage(asked.engine, image, login ?? undefined, accepting)
    if (resolved.missing !== undefined)
      throw invalid(
        'image',
        `${resolved.missing}.`,
        'Correct the image, or add registry credentials in Settings ▸ Registries.',
      )
    const password = randomBytes(passwordBytes).toString('hex')
    const database = { id: '', name }
    /** Steps that remove the created resources, most recent first. */
    const made: Step[] = []
    let runs = false
    const starting: Step = {
      title: `Start ${name} on ${node.hostname}`,
      async *take(around, signal) {
        const engine = await around.engine(signal)
        if (kept === null) {
          const secret = { name: secretOf(name), labels: {}, template: false, bytes: Buffer.from(password) }
          await makeObject(engine, 'secret', secret, signal)
          made.unshift(removingSecret(name))
        }
        if (newNetwork !== null) {
          await createNetwork(engine, newNetwork, signal)
          made.unshift(removingNetwork(name))
        }
        const create = {
          kind: 'service.create',
          draft: { ...draft, withRegistryAuth: login !== null },
        } as const
        const { target, warnings } = await createService(engine, create, tools.logins, signal)
        database.id = target.id ?? name
        made.unshift(removingService(database))
        if (kept === null) made.push(removingVolume({ volume, node }, tools))
        yield { detail: `Pulling ${withoutDigest(image)}`, log: warnings }
        const outcome = yield* untilRunning(database, around, signal)
        runs = outcome.state === 'done'
        // From now on, the service records the data's location instead of the secret.
        if (runs && kept !== null)
          await labelObject(engine, { kind: 'secret.labels', secret: secretOf(name), labels: {} }, signal)
        return outcome
      },
    }
    const clearing: Step = {
      title: 'Clean up if it did not start',
      always: true,
      async *take(around, signal) {
        if (runs) return { state: 'skipped', detail: 'The database is running' }
        if (database.id !== '') {
          // Save the log first, because it is deleted with the service.
          const said = await lastWords(await around.engine(signal), database.id, signal)
          yield { detail: '', log: said.map((line) => line.replaceAll(generated, '…')) }
        }
        for (let step = made[0]; step !== undefined; step = made[0]) {
          if ((yield* step.take(around, signal)).state === 'stopped') return { state: 'stopped' }
          made.shift()
        }
        return { state: 'done', detail: 'All created resources were removed' }
      },
    }
    const known = kept === null ? () => Promise.resolve(password) : readPassword(database, tools)
    return {
      ...inSteps(
        { id: null, name },
        {
          action: { ...wish, name, image, node: node.hostname },
          undo: { kind: 'database.remove', service: name, withData: false },
          steps: [starting, attaching({ app, name, record, password: known }), clearing],
          closing: {
            done: () => `${name} is running on ${node.hostname}, and ${wish.app} has ${record.prefix}_URL`,
            standing: () =>
              runs
                ? `${name} is running; attach or remove it on the ${wish.app} page`
                : made.length === 0
                  ? 'Nothing was added'
                  : `Some resources of ${name} were not removed`,
          },
        },
      ),
      commands,
    }
  },
})
