import type { Consequence } from '../../../shared/model/operation.ts'
import { commandLine } from '../../../shared/actions/index.ts'
import { shareAddress } from '../../../shared/storage/shareOptions.ts'
import type { Asked, PreviewBody } from '../../core/actions/define.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import type { RawSpec } from '../../core/state/read/rawService.ts'
import { migrationPlan, type MigrateAction, type MigrationPlan } from './migrationPlan.ts'
import { movedSpec } from './moveService.ts'
import { placeOf } from './sharePlace.ts'

/** Throws the same errors as `planMigration`. */
export async function previewMigration(action: MigrateAction, asked: Asked): Promise<PreviewBody> {
  const { engine, tools, signal } = asked
  const state = await tools.picture(signal)
  const { volume, name } = action
  const plan = await migrationPlan(engine, state, action, tools, signal)
  const { scene, services, copies, stops, goOn } = plan
  const names = services.map((service) => service.name)
  const tasks = [...state.services.values()]
    .filter(({ id }) => services.some((service) => service.id === id))
    .reduce((sum, { running }) => sum + running, 0)
  const holding = scene.held.map(({ node }) => node.hostname)
  const isRemoved = action.removeOld && holding.length > 0
  /** Removing these volumes deletes their files, whereas a share's files stay on its server. */
  const own = scene.held.filter((each) => placeOf(each) === null)
  const isThere = Object.keys(action.options).length === 0 && Object.keys(plan.wish.options).length > 0
  const address = shareAddress(action.options)
  const made = `${name} is created with the new options${address === null ? '' : `, from ${address}`}`
  const body: PreviewBody = {
    subject: volume,
    title: `Migrate ${volume} to ${name}?`,
    intro: `${isThere ? `${name} already exists and is not changed` : made}. Services that use ${volume} switch to it.`,
    consequences: [
      ...(plan.isShare
        ? [
            consequence(
              'ok',
              'The share is tested before any service is changed.',
              action.createFolder === true ? 'Its folder is created if it does not exist.' : '',
            ),
          ]
        : []),
      ...(stops.length === 0
        ? []
        : [
            consequence(
              'warn',
              `${listed(stops.map((each) => each.name))} ${stops.length === 1 ? 'is' : 'are'} stopped until the copy is done.`,
              'This prevents writes during the copy.',
            ),
          ]),
      ...whatIsCopied(plan, action),
      ...(goOn.length === 0
        ? []
        : [
            consequence(
              'warn',
              `${listed(goOn)} ${goOn.length === 1 ? 'keeps' : 'keep'} writing during the copy.`,
              'Data written after the copy starts may be missing from the new volume, and the copy cannot be verified.',
            ),
          ]),
      ...(services.length === 0
        ? [consequence('idle', 'No service mounts it.')]
        : [
            consequence(
              'busy',
              `${counted(services.length, 'service')} ${services.length === 1 ? 'switches' : 'switch one by one'} to the new volume: ${listed(names)}.`,
              tasks === 0
                ? ''
                : `${counted(tasks, 'task')} ${tasks === 1 ? 'restarts' : 'restart'}, according to each service’s update settings.`,
            ),
          ]),
      isRemoved
        ? consequence(
            own.length === 0 ? 'warn' : 'bad',
            `${volume} is removed from ${listed(holding)} at the end.`,
            own.length === 0
              ? 'Stopped containers that use it are removed too. The files it points to are not deleted.'
              : 'Its data and the stopped containers that use it are deleted.',
          )
        : consequence('ok', `${volume} is kept, with its data.`, 'Remove it once the new volume works.'),
      ...scene.unreached.map(({ node, error }) =>
        consequence(
          'warn',
          `${node.hostname} cannot be reached, so its data is neither copied nor removed.`,
          error.message,
        ),
      ),
    ],
    commands: [
      ...commandLine({ ...action, removeOld: false }),
      ...names.map(
        (service) =>
          `docker service update --mount-rm … --mount-add type=volume,source=${name},target=… ${service}`,
      ),
      ...(action.removeOld ? commandLine(action).slice(-1) : []),
    ],
    confirm: `Migrate ${volume}`,
    destructive: isRemoved,
    typedName: isRemoved && own.some((each) => !copies.includes(each) || goOn.length > 0) ? volume : null,
    note: isRemoved && own.length > 0 ? 'Cannot be undone.' : wayBack(plan, action),
  }
  const changes = services.map(({ id, spec, move }) => ({
    id,
    specs: [spec, movedSpec(spec, move)] as const,
  }))
  return withStackFiles(body, asked, action.stackFile, changes, (stack) => [
    `The file of stack ${stack} still references ${volume}.`,
    'Update the file too, or the next deploy will move the services back.',
  ])
}

/** Adds the effect on each changed service's stack file. @param stale the warning if a file is not updated */
export async function withStackFiles(
  body: PreviewBody,
  asked: Asked,
  stackFile: boolean,
  changes: ReadonlyArray<{ readonly id: string; readonly specs: readonly [RawSpec, RawSpec] }>,
  stale: (stack: string) => readonly [string, string],
): Promise<PreviewBody> {
  const previews = await Promise.all(
    changes.map(({ id, specs }) =>
      asked.tools.stackFile.preview(asked, { service: id, stackFile }, specs, body, stale),
    ),
  )
  const consequences = [body, ...previews].flatMap((each) => each.consequences)
  const files = previews.flatMap((each) => each.stackFile ?? [])
  const joined = (key: 'now' | 'after'): string => files.map((file) => file[key]).join('\n')
  const path = listed([...new Set(files.map((file) => file.path))])
  return {
    ...body,
    consequences: [...new Map(consequences.map((each) => [JSON.stringify(each), each])).values()],
    ...(files.length > 0 && { stackFile: { path, now: joined('now'), after: joined('after') } }),
  }
}

function whatIsCopied(
  { scene: { held }, copies, inPlace, stops, wish }: MigrationPlan,
  { copy = false, volume, name }: MigrateAction,
): Consequence[] {
  const nodesOf = (volumes: typeof held): string => listed(volumes.map(({ node }) => node.hostname))
  const left = held.filter((each) => !inPlace.includes(each))
  return [
    ...(inPlace.length === 0
      ? []
      : [
          consequence(
            'ok',
            left.length === 0
              ? 'Both volumes point to the same location, so nothing is copied.'
              : `On ${nodesOf(inPlace)}, both volumes point to the same location, so nothing is copied.`,
            `${name} uses the existing files.`,
          ),
        ]),
    ...copies.map(({ node, holders }) =>
      consequence(
        'busy',
        `The data on ${node.hostname} is copied.`,
        holders.some(({ running }) => running) && stops.length === 0
          ? 'Running containers on this node are using it.'
          : '',
      ),
    ),
    ...(copies.length > 0 && placeOf(wish) !== null
      ? [
          consequence(
            'idle',
            `An empty target folder gets the owner and mode of ${volume}.`,
            'A folder that already contains files keeps its permissions, so make sure the services can write to it.',
          ),
        ]
      : []),
    ...(copy && copies.length === 0 && inPlace.length === 0
      ? [consequence('idle', 'Nothing is copied: no reachable node has this volume.')]
      : []),
    ...(copy || left.length === 0
      ? []
      : [
          consequence(
            'warn',
            `Nothing is copied: ${name} starts with whatever it already contains.`,
            `${nodesOf(left)} ${left.length === 1 ? 'keeps' : 'keep'} the data in ${volume}.`,
          ),
        ]),
  ]
}

/** Copying back is not possible while the old volume exists, because a copy needs a new volume. */
function wayBack({ scene: { held }, inPlace }: MigrationPlan, { volume, name }: MigrateAction): string {
  return held.length > 0 && inPlace.length === held.length
    ? 'You can undo this by migrating back to the old options. Both volumes use the same files.'
    : `You can undo this by migrating ${name} back to ${volume} without copying. Anything written in between stays in ${name}.`
}
