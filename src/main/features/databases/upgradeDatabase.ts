// Upgrades a database to a new major version: stops its clients, dumps it and loads the dump into a new volume.
// The old volume is kept. The upgrade is complete once the new version accepts the app's credentials. A
// failure or cancellation before that point rolls the upgrade back.
import { z } from 'zod'
import type { ActionOf } from '#shared/actions/index.ts'
import { formatMajorVersion, majorOf, findUpgradeProblem } from '#shared/databases/databaseEngines.ts'
import { passwordFile } from '#shared/databases/databaseStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { withoutDigest } from '#shared/text/strings.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import { defineAction, type ActionContext } from '#core/actions/defineAction.ts'
import type { Step } from '#core/actions/steps.ts'
import {
  describeLostSettings,
  getFreeDiskBytes,
  readPostgresSettings,
  type NewServer,
} from '../backups/index.ts'
import { pullImage } from '#core/images/pullImage.ts'
import type { RawService, RawSpec } from '#core/state/read/rawService.ts'
import { prepareImage, staleValueError } from '../services/index.ts'
import {
  createVolume,
  describeLeftoverVolume,
  restartServicesStep,
  stopServiceStep,
} from '../storage/index.ts'
import { clientsOf, clientsToStop, withClientsStopped } from './databaseClients.ts'
import { copyDatabase } from './copyDatabase.ts'
import { layoutOf, volumeOf, withData } from './databaseSpec.ts'
import { acceptWithSteps, updateAndWait } from './databaseSteps.ts'
import {
  engineOn,
  findDatabase,
  findFreeVolumeName,
  findDataNode,
  getCurrentData,
  runInContainer,
  findRunningContainer,
  unknownLocationError,
} from './findDatabase.ts'
import { nodeWarnings } from './nodeRequirements.ts'
import { removeVolumeStep } from './removalSteps.ts'
import { serverConfigs } from './serverConfigs.ts'

/**
 * Throws AppError `input.invalid` if the image is not a valid upgrade, and `engine.conflict` if
 * the database is down or a service that uses it cannot be stopped.
 */
async function planUpgrade(
  { service: reference, image }: ActionOf<'database.raise'>,
  context: ActionContext,
) {
  const { engine, tools, signal } = context
  const found = await findDatabase(reference, context)
  const { name, service, record, state } = found
  const problem =
    withoutDigest(image) === withoutDigest(service.image)
      ? `${name} already runs ${withoutDigest(image)}.`
      : findUpgradeProblem(record.engine, service.image, image)
  if (problem !== null) throw new AppError('input.invalid', problem, { field: 'image' })
  const oldData = getCurrentData(found)
  if (oldData === null) throw unknownLocationError(name)
  const database = { id: service.id, name }
  const servicesToStop = clientsToStop(found, clientsOf(service, state))
  const running = await findRunningContainer(engine, database, tools, signal)
  const volume = await findFreeVolumeName(
    running.engine,
    `${name}-${majorOf(record.engine, image) ?? ''}`,
    signal,
    // Stored versions of the database are identified by volume name. Avoid their names too, even if those
    // volumes are on another node.
    record.others.map((each) => each.volume),
  )
  const [oldVersion, newVersion] = [
    formatMajorVersion(record.engine, service.image),
    formatMajorVersion(record.engine, image),
  ]
  return {
    ...found,
    database,
    settings: await readPostgresSettings(state.services.get(service.id), 'upgrade', context),
    oldData,
    node: findDataNode(oldData, state),
    volume,
    servicesToStop,
    oldVersion,
    newVersion,
  }
}

const containerSpecSchema = z.object({
  Env: z.array(z.string()).nullish(),
  Args: z.array(z.string()).nullish(),
  User: z.string().nullish(),
})
function settingsOf(spec: RawSpec): Pick<NewServer, 'env' | 'args' | 'user'> {
  const { Env, Args, User } = containerSpecSchema.parse(spec.TaskTemplate.ContainerSpec ?? {})
  return { env: Env ?? [], args: Args ?? [], user: User || null }
}

export const upgrade = defineAction<'database.raise'>({
  propose: async () => ({ managesData: true }),
  preview: async (action, context) => {
    const { name, settings, record, oldData, node, servicesToStop, oldVersion, newVersion } =
      await planUpgrade(action, context)
    const freeBytes = getFreeDiskBytes(context.tools).get(node.id)
    const clients = formatList(servicesToStop.map((each) => each.name))
    return {
      title: `Upgrade ${name} to ${newVersion}?`,
      intro: `The data will be copied to a new volume, and ${oldData.volume} will be kept.`,
      consequences: [
        ...(await nodeWarnings(record.engine, action.image, node, context)),
        ...describeLostSettings(name, settings),
        servicesToStop.length === 0
          ? consequence('ok', 'Other services will keep running, because they cannot write to the database.')
          : consequence('bad', `${clients} will be stopped until the new version is running.`),
        consequence(
          'idle',
          `The new volume needs about as much space as ${oldData.volume}.`,
          freeBytes === undefined ? '' : `${node.hostname} has ${formatPreciseBytes(freeBytes)} free.`,
        ),
        consequence(
          'ok',
          `The current volume ${oldData.volume} will not be changed.`,
          `If the data copy or the test login fails, ${name} will stay on ${oldVersion}.`,
        ),
      ],
      confirm: `Upgrade to ${newVersion}`,
      destructive: servicesToStop.length > 0,
      note: 'To undo, switch back to the previous volume.',
    }
  },
  run: async (action, context) => {
    const { tools } = context
    const plan = await planUpgrade(action, context)
    const { name, database, spec, record, oldData, node, volume, servicesToStop, oldVersion, newVersion } =
      plan
    const withRegistryAuth = (await tools.logins(action.image)) !== null
    const preparedImage = await prepareImage(
      context.engine,
      { image: action.image, withRegistryAuth },
      tools.logins,
      context.signal,
    )
    const toUpgradedSpec = (current: RawSpec): RawSpec => {
      const others = [{ ...oldData, until: new Date().toISOString() }, ...record.others]
      const data = { record: { ...record, others }, image: action.image, volume, node }
      return preparedImage.applyTo(withData(current, data, [...plan.state.nodes.values()]))
    }
    const image = imageOf(toUpgradedSpec(spec))
    const isUpgraded = (current: RawSpec): boolean => volumeOf(current, record.engine) === volume
    let stage: 'nothing' | 'volume' | 'switch' | 'end' = 'nothing'
    let summary = ''

    const pullStep: Step = {
      title: `Pull ${withoutDigest(image)} on ${node.hostname}`,
      async *run(_, signal) {
        yield { detail: '' }
        await pullImage(await engineOn(node.id, tools, signal), image, tools.logins, signal)
        return { state: 'done', detail: 'Pulled' }
      },
    }
    const copyStep: Step = {
      title: `Dump ${name} and load it into ${volume}`,
      async *run(stepTools, signal) {
        try {
          const running = await findRunningContainer(await stepTools.engine(signal), database, tools, signal)
          if (
            !(await createVolume(
              running.engine,
              { name: volume, driver: 'local', options: {}, labels: {} },
              signal,
            ))
          )
            throw new AppError('engine.conflict', `Another process created ${volume} in the meantime.`)
          stage = 'volume'
          const { folder } = layoutOf(record.engine, action.image)
          const { kind } = serverConfigs[record.engine]
          const server = {
            kind,
            image,
            volume: { name: volume, folder },
            ...settingsOf(toUpgradedSpec(spec)),
            settings: plan.settings,
          }
          summary = yield* withClientsStopped(plan, stepTools, signal, (copySignal) =>
            copyDatabase({ ...running, name }, server, tools.logins, copySignal),
          )
          return { state: 'done', detail: summary }
        } catch (error) {
          if (signal.aborted) return { state: 'stopped' }
          throw error
        }
      },
    }
    const switchStep: Step = {
      title: `Start ${newVersion} and run a test login`,
      async *run(stepTools, signal) {
        const apply = ({ Spec: current }: RawService): RawSpec => {
          if (isUpgraded(current)) return current
          const mounted = volumeOf(current, record.engine)
          if (mounted !== oldData.volume) throw staleValueError(`${name}’s volume`, oldData.volume, mounted)
          stage = 'switch'
          return toUpgradedSpec(current)
        }
        const outcome = yield* updateAndWait(
          database,
          { apply, registryAuth: preparedImage.registryAuth },
          stepTools,
          signal,
        )
        if (outcome.state !== 'done') return outcome
        yield { detail: 'Running a test login' }
        try {
          const running = await findRunningContainer(await stepTools.engine(signal), database, tools, signal)
          await runInContainer(
            running,
            serverConfigs[record.engine].afterLoad(passwordFile(name)),
            `${newVersion} failed the post-upgrade check`,
            signal,
          )
        } catch (error) {
          if (signal.aborted) return { state: 'stopped' }
          throw error
        }
        stage = 'end'
        return { state: 'done', detail: 'The test login succeeded' }
      },
    }
    const rollbackStep: Step = {
      title: `Roll back to ${oldVersion} if the upgrade failed`,
      always: true,
      async *run(stepTools, signal) {
        if (stage === 'end' || stage === 'nothing') return { state: 'skipped', detail: 'Not needed' }
        if (stage === 'switch') {
          const registryAuth = (await tools.logins(oldData.image)) ?? undefined
          const rollback = yield* updateAndWait(
            database,
            { apply: () => spec, registryAuth },
            stepTools,
            signal,
          )
          if (rollback.state !== 'done') return rollback
          stage = 'volume'
        }
        yield* removeVolumeStep({ volume, node }, tools).run(stepTools, signal)
        stage = 'nothing'
        return { state: 'done', detail: `${volume} was removed` }
      },
    }
    return acceptWithSteps(database, {
      action: { ...action, service: name },
      warnings: describeLostSettings(name, plan.settings).map(({ text }) => text),
      undo: { kind: 'database.switch', service: name, volume: oldData.volume },
      steps: [
        pullStep,
        ...servicesToStop.map((each) => stopServiceStep(each, tools.replicaJournal)),
        copyStep,
        switchStep,
        rollbackStep,
        ...(servicesToStop.length === 0 ? [] : [restartServicesStep(servicesToStop, tools.replicaJournal)]),
      ],
      leftovers: () =>
        stage === 'switch'
          ? [
              `${name} may be running ${newVersion} on the unverified volume ${volume}. The original data is unchanged in ${oldData.volume}. To check the service, run: docker service ps ${name}`,
            ]
          : stage === 'volume'
            ? [`The new volume ${volume} may have been left on ${node.hostname}`]
            : [],
      closing: {
        done: () => `${name} runs ${newVersion} with ${summary}`,
        describeState: () =>
          stage === 'end'
            ? `${name} runs ${newVersion}`
            : stage === 'switch'
              ? `${name}’s original data is unchanged in ${oldData.volume}. Switch to that volume on the ${record.app} page`
              : `${name} still runs ${oldVersion}, with all its data${stage === 'volume' ? `. ${describeLeftoverVolume(volume, [node.hostname])}` : ''}`,
      },
    })
  },
})
