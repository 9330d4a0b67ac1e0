// Upgrades a database to a new major version: stops its clients, dumps it and loads the dump into a new volume.
// The old volume is kept. Until the new version accepts the app's credentials, any failure or cancel rolls back.
import { z } from 'zod'
import type { ActionOf } from '../../../shared/actions/index.ts'
import { majorInWords, majorOf, whyNotRaised } from '../../../shared/databases/databaseEngines.ts'
import { passwordFile } from '../../../shared/databases/databaseRecord.ts'
import { AppError } from '../../../shared/errors.ts'
import { preciseBytes } from '../../../shared/text/units.ts'
import { withoutDigest } from '../../../shared/text/words.ts'
import { consequence, listed } from '../../core/actions/consequence.ts'
import { defineAction, type Asked } from '../../core/actions/define.ts'
import type { Step } from '../../core/actions/steps.ts'
import { freeDisk, type NewServer } from '../backups/index.ts'
import { pullImage } from '../../core/images/pullImage.ts'
import { imageOf, type RawService, type RawSpec } from '../../core/state/read/rawService.ts'
import { chosenImage, movedMeanwhile } from '../services/index.ts'
import { createVolume, startingAgain, stopping } from '../storage/index.ts'
import { clientsOf, clientsToStop, readClients, whileQuiet } from './clients.ts'
import { copyDatabase } from './copyDatabase.ts'
import { layoutOf, volumeOf, withData } from './databaseSpec.ts'
import { inSteps, updating } from './databaseSteps.ts'
import {
  engineOn,
  findDatabase,
  freeVolumeName,
  nodeWith,
  presentData,
  runIn,
  runningOf,
  unplaced,
} from './findDatabase.ts'
import { nodeWarnings } from './nodeRequirements.ts'
import { removingVolume } from './removeParts.ts'
import { servers } from './servers.ts'

/** Errors: `input.invalid` at `image`, `engine.conflict` if it is not running or its clients cannot be stopped. */
async function planRaise(
  { service: reference, image }: ActionOf<'database.raise'>,
  asked: Asked,
  isRun = false,
) {
  const { engine, tools, signal } = asked
  const found = await findDatabase(reference, asked)
  const { name, service, record, state } = found
  const why =
    withoutDigest(image) === withoutDigest(service.image)
      ? `${name} already runs ${withoutDigest(image)}.`
      : whyNotRaised(record.engine, service.image, image)
  if (why !== null) throw new AppError('input.invalid', why, { field: 'image' })
  const old = presentData(found)
  if (old === null) throw unplaced(name)
  const database = { id: service.id, name }
  const clients = isRun ? await readClients(engine, service, state, signal) : clientsOf(service, state)
  const stops = clientsToStop(found, clients)
  const running = await runningOf(engine, database, tools, signal)
  const volume = await freeVolumeName(
    running.engine,
    `${name}-${majorOf(record.engine, image) ?? ''}`,
    signal,
  )
  const [was, will] = [majorInWords(record.engine, service.image), majorInWords(record.engine, image)]
  return { ...found, database, old, node: nodeWith(old, state), volume, stops, was, will }
}

const container = z.object({
  Env: z.array(z.string()).nullish(),
  Args: z.array(z.string()).nullish(),
  User: z.string().nullish(),
})
function settingsOf(spec: RawSpec): Pick<NewServer, 'env' | 'args' | 'user'> {
  const { Env, Args, User } = container.parse(spec.TaskTemplate.ContainerSpec ?? {})
  return { env: Env ?? [], args: Args ?? [], user: User || null }
}

export const raise = defineAction<'database.raise'>({
  preview: async (wish, asked) => {
    const { name, record, old, node, volume, stops, was, will } = await planRaise(wish, asked)
    const free = freeDisk(asked.tools).get(node.id)
    const clients = listed(stops.map((each) => each.name))
    return {
      title: `Upgrade ${name} to ${will}?`,
      intro: '',
      consequences: [
        ...(await nodeWarnings(record.engine, wish.image, node, asked)),
        stops.length === 0
          ? consequence('ok', 'No running service can write to it.')
          : consequence(
              'bad',
              `${clients} ${stops.length === 1 ? 'is' : 'are'} stopped until the new version is running.`,
              'The downtime lasts as long as the dump and the load. No writes are lost.',
            ),
        consequence(
          'busy',
          `All data and users are dumped and loaded into the new volume ${volume} on ${node.hostname}.`,
          record.engine === 'postgres'
            ? 'Settings made with ALTER SYSTEM or in postgresql.conf are not copied.'
            : '',
        ),
        consequence(
          'idle',
          `It needs about as much space as ${old.volume}.`,
          free === undefined ? '' : `${node.hostname} has ${preciseBytes(free)} free.`,
        ),
        consequence(
          'ok',
          `${old.volume} is not changed.`,
          `If the load or the login check fails, ${name} stays on ${was}.`,
        ),
      ],
      confirm: `Upgrade to ${will}`,
      destructive: stops.length > 0,
      typedName: null,
      note: 'Can be undone with Switch.',
    }
  },
  run: async (wish, asked) => {
    const { tools } = asked
    const plan = await planRaise(wish, asked, true)
    const { name, database, spec, record, old, node, volume, stops, was, will } = plan
    const withRegistryAuth = (await tools.logins(wish.image)) !== null
    const chosen = await chosenImage(
      asked.engine,
      { image: wish.image, withRegistryAuth },
      tools.logins,
      asked.signal,
    )
    const raised = (present: RawSpec): RawSpec => {
      const others = [{ ...old, until: new Date().toISOString() }, ...record.others]
      const data = { record: { ...record, others }, image: wish.image, volume, node }
      return chosen.into(withData(present, data, [...plan.state.nodes.values()]))
    }
    const image = imageOf(raised(spec))
    const isRaised = (present: RawSpec): boolean => volumeOf(present, record.engine) === volume
    let reached: 'nothing' | 'volume' | 'switch' | 'end' = 'nothing'
    let holds = ''

    const pulling: Step = {
      title: `Pull ${withoutDigest(image)} on ${node.hostname}`,
      async *take(_, signal) {
        yield { detail: '' }
        await pullImage(await engineOn(node.id, tools, signal), image, tools.logins, signal)
        return { state: 'done', detail: 'Pulled' }
      },
    }
    const copying: Step = {
      title: `Dump ${name} and load it into ${volume}`,
      async *take(around, signal) {
        try {
          const running = await runningOf(await around.engine(signal), database, tools, signal)
          if (
            !(await createVolume(
              running.engine,
              { name: volume, driver: 'local', options: {}, labels: {} },
              signal,
            ))
          )
            throw new AppError('engine.conflict', `Another process created ${volume} in the meantime.`)
          reached = 'volume'
          const { folder } = layoutOf(record.engine, wish.image)
          const { kind } = servers[record.engine]
          const server = { kind, image, volume: { name: volume, folder }, ...settingsOf(raised(spec)) }
          holds = yield* whileQuiet(plan, around, signal, (until) =>
            copyDatabase({ ...running, name }, server, tools.logins, until),
          )
          return { state: 'done', detail: holds }
        } catch (error) {
          if (signal.aborted) return { state: 'stopped' }
          throw error
        }
      },
    }
    const switching: Step = {
      title: `Start ${will} and check the login`,
      async *take(around, signal) {
        const apply = ({ Spec: now }: RawService): RawSpec => {
          if (isRaised(now)) return now
          const mounted = volumeOf(now, record.engine)
          if (mounted !== old.volume) throw movedMeanwhile(`The volume of ${name}`, old.volume, mounted)
          reached = 'switch'
          return raised(now)
        }
        const outcome = yield* updating(database, { apply, registryAuth: chosen.login }, around, signal)
        if (outcome.state !== 'done') return outcome
        yield { detail: 'Checking the login' }
        try {
          const running = await runningOf(await around.engine(signal), database, tools, signal)
          await runIn(
            running,
            servers[record.engine].afterLoad(passwordFile(name)),
            `${will} failed its check`,
            signal,
          )
        } catch (error) {
          if (signal.aborted) return { state: 'stopped' }
          throw error
        }
        reached = 'end'
        return { state: 'done', detail: 'The login works' }
      },
    }
    const goingBack: Step = {
      title: `Roll back to ${was} if the upgrade failed`,
      always: true,
      async *take(around, signal) {
        if (reached === 'end' || reached === 'nothing') return { state: 'skipped', detail: 'Not needed' }
        if (reached === 'switch') {
          const registryAuth = (await tools.logins(old.image)) ?? undefined
          const back = yield* updating(database, { apply: () => spec, registryAuth }, around, signal)
          if (back.state !== 'done') return back
          reached = 'volume'
        }
        yield* removingVolume({ volume, node }, tools).take(around, signal)
        return { state: 'done', detail: `${volume} was removed` }
      },
    }
    return inSteps(database, {
      action: { ...wish, service: name },
      undo: { kind: 'database.switch', service: name, volume: old.volume },
      steps: [
        pulling,
        ...stops.map((each) => stopping(each, tools.secondTasks)),
        copying,
        switching,
        goingBack,
        ...(stops.length === 0 ? [] : [startingAgain(stops, tools.secondTasks)]),
      ],
      leftovers: () =>
        reached === 'switch'
          ? [
              `${name} may run ${will} on the unverified volume ${volume}, while its data is unchanged in ${old.volume}; to check it, run: docker service ps ${name}`,
            ]
          : [],
      closing: {
        done: () => `${name} runs ${will} with ${holds}`,
        standing: () =>
          reached === 'end'
            ? `${name} runs ${will}`
            : reached === 'switch'
              ? `The data of ${name} is unchanged in ${old.volume}; switch to it on the ${record.app} page`
              : `${name} still runs ${was}, with all its data`,
      },
    })
  },
})
