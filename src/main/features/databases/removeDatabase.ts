// Removes a database. If the data is kept, the password secret is kept too and labeled with the data's location.
import type { ActionOf } from '#shared/actions/index.ts'
import { engines } from '#shared/databases/databaseEngines.ts'
import type { Volume } from '#shared/model/data/volume.ts'
import { readVolumes } from '../storage/index.ts'
import { passwordSecretName, type StoredData } from '#shared/databases/databaseStateLabels.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import { defineAction, type ActionContext } from '#core/actions/defineAction.ts'
import type { Step } from '#core/actions/steps.ts'
import { listObjects } from '#core/state/read/secretsAndConfigs.ts'
import { getOriginalName } from '../secrets/index.ts'
import { planAppDetach } from './connectAppToDatabase.ts'
import { clientsOf } from './databaseClients.ts'
import { acceptWithSteps } from './databaseSteps.ts'
import {
  engineOn,
  findDatabase,
  findDataNode,
  getCurrentData,
  unknownLocationError,
  type FoundDatabase,
} from './findDatabase.ts'
import { removeNetworkStep, removeSecretStep, removeServiceStep, removeVolumeStep } from './removalSteps.ts'
import { getMountedSecret, setRetainedLabel } from './passwordSecrets.ts'
import { proposeDetach } from './proposals.ts'

/** With `withData`, throws if the data's location is unknown or its node is unreachable. */
async function planRemoval({ service, withData }: ActionOf<'database.remove'>, context: ActionContext) {
  const found = await findDatabase(service, context)
  const data = getCurrentData(found)
  if (withData && data === null) throw unknownLocationError(found.name)
  const all = [...(data === null ? [] : [data]), ...found.record.others]
  const volumesToRemove = withData
    ? all.map((each) => ({ volume: each.volume, node: findDataNode(each, found.state) }))
    : []
  for (const { node } of volumesToRemove) await engineOn(node.id, context.tools, context.signal)
  const leftovers = withData ? await findLeftovers(found, all, context) : []
  const secret = getMountedSecret(found.name, found.spec)
  const detach = await planAppDetach(found, context)
  return { ...found, data, all, volumesToRemove, leftovers, secret, detach }
}

/**
 * Lists the volumes that a restore or a move may have left behind. Only their names link them to the database, so
 * they are reported, and not deleted.
 */
async function findLeftovers(
  { name, state }: FoundDatabase,
  removed: readonly StoredData[],
  context: ActionContext,
): Promise<string[]> {
  let volumes: readonly Volume[] = []
  for await ({ volumes } of readVolumes({ ...context, state }, false, context.signal)) continue
  const stems = [name, ...removed.map(({ volume }) => volume)]
  return volumes
    .filter((volume) => stems.some((stem) => `${volume.name}-`.startsWith(`${stem}-`)))
    .filter(({ services }) => services.every((each) => each.name === name))
    .flatMap(({ name: volume, on }) =>
      on.flatMap(({ hostname }) =>
        removed.some((each) => each.volume === volume && each.node === hostname)
          ? []
          : `${volume} on ${hostname}`,
      ),
    )
}

export const remove = defineAction<'database.remove'>({
  propose: proposeDetach,
  preview: async (action, context) => {
    const { name, service, state, record, data, all, leftovers, secret, detach } = await planRemoval(
      action,
      context,
    )
    const others = clientsOf(service, state).flatMap((each) => (each.name === record.app ? [] : each.name))
    const volumes = formatList(all.map(({ volume, node }) => `${volume} on ${node}`))
    return {
      title: `Remove ${name}?`,
      intro: action.withData ? 'The database’s backups will be kept.' : 'The data and backups will be kept.',
      consequences: [
        ...(detach === null ? [] : [detach.consequence]),
        consequence(
          'bad',
          `${engines[record.engine].title} will stop.`,
          others.length === 0 ? '' : `${formatList(others)} will lose access to the database.`,
        ),
        action.withData
          ? consequence('bad', `The data will be deleted: ${volumes}.`)
          : consequence(
              'ok',
              `The data will be kept${volumes && `: ${volumes}`}.`,
              data === null
                ? ''
                : `The secret ${secret} will also be kept. To reuse the data and the secret later, add a database named ${name}.`,
            ),
        ...(leftovers.length === 0
          ? []
          : [
              consequence(
                'warn',
                `Other volumes that may hold its data will be kept: ${formatList(leftovers, leftovers.length)}.`,
                'You can remove them on the Storage page.',
              ),
            ]),
        consequence(
          'idle',
          'The database’s backups will be kept.',
          'If a backup rule lists this database by name, remove that rule on the Automation page.',
        ),
      ],
      confirm: `Remove ${name}`,
      destructive: true,
      typedName: action.withData ? name : null,
      note: action.withData ? 'Cannot be undone.' : 'To undo, add the database again.',
    }
  },
  run: async (action, context) => {
    const { name, service, record, data, volumesToRemove, leftovers, secret, detach } = await planRemoval(
      action,
      context,
    )
    const { engine, app, prefix, passwordAs, others } = record
    const labelStep: Step = {
      title: `Label the secret ${secret} with the data’s location`,
      async *run(tools, signal) {
        yield { detail: '' }
        if (data === null) return { state: 'skipped', detail: 'The data location is unknown' }
        await setRetainedLabel(await tools.engine(signal), secret, { name, engine, data, others }, signal)
        return { state: 'done', detail: `${data.volume} on ${data.node}` }
      },
    }
    const secrets = action.withData ? await listObjects(context.engine, 'secret', context.signal) : []
    const versions = secrets.filter((each) => getOriginalName(each) === passwordSecretName(name))
    const database = { id: service.id, name }
    return acceptWithSteps(database, {
      action: { ...action, service: name },
      // Adding a database also attaches it.
      undo:
        action.withData || data === null || detach === null
          ? null
          : { kind: 'database.add', app, engine, name, prefix, passwordAs },
      steps: [
        ...(detach === null ? [] : [detach.step]),
        ...(action.withData ? [] : [labelStep]),
        removeServiceStep(database),
        removeNetworkStep(name),
        ...volumesToRemove.map((each) => removeVolumeStep(each, context.tools)),
        ...versions.map((each) => removeSecretStep(each.name)),
      ],
      closing: {
        done: () =>
          action.withData
            ? `${name} and its data were removed${leftovers.length === 0 ? '' : `. Kept ${formatList(leftovers)}`}`
            : `${name} was removed; its data was kept`,
        describeState: () => `${name} was not fully removed`,
      },
    })
  },
})
