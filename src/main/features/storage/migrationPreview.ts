// What migrating a volume would do, before it does it.
import type { Consequence } from '../../../shared/model/operation.ts'
import { commandLine } from '../../../shared/actions/index.ts'
import { shareAddress } from '../../../shared/storage/shareOptions.ts'
import type { Asked, PreviewBody } from '../../core/actions/define.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import type { RawSpec } from '../../core/state/read/rawService.ts'
import { migrationPlan, type MigrateAction, type MigrationPlan } from './migrationPlan.ts'
import { movedSpec } from './moveService.ts'
import { placeOf } from './sharePlace.ts'

/** Errors: those of `migrationPlan`. */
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
  /** Those whose files go with the volume: a share’s stay on its server. */
  const own = scene.held.filter((each) => placeOf(each) === null)
  const isThere = Object.keys(action.options).length === 0 && Object.keys(plan.wish.options).length > 0
  const address = shareAddress(action.options)
  const made = `${name} is made with the new options${address === null ? '' : `, from ${address}`}`
  const body: PreviewBody = {
    subject: volume,
    title: `Migrate ${volume} to ${name}?`,
    intro: `${isThere ? `${name} is there already and stays as it is` : made}; what uses ${volume} moves over.`,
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
              'So nothing is written meanwhile.',
            ),
          ]),
      ...whatIsCopied(plan, action),
      ...(goOn.length === 0
        ? []
        : [
            consequence(
              'warn',
              `${listed(goOn)} ${goOn.length === 1 ? 'goes' : 'go'} on writing during the copy.`,
              'What is written after the copy has begun may be missing in the new one, and the copy cannot be verified.',
            ),
          ]),
      ...(services.length === 0
        ? [consequence('idle', 'No service mounts it.')]
        : [
            consequence(
              'busy',
              `${counted(services.length, 'service')} ${services.length === 1 ? 'moves' : 'move'}, one after the other: ${listed(names)}.`,
              tasks === 0
                ? ''
                : `${counted(tasks, 'task')} ${tasks === 1 ? 'restarts' : 'restart'}, as each service’s update settings say.`,
            ),
          ]),
      isRemoved
        ? consequence(
            own.length === 0 ? 'warn' : 'bad',
            `${volume} is removed from ${listed(holding)} at the end.`,
            own.length === 0
              ? 'With the ended containers that hold it. Its files stay where they lie.'
              : 'With what is in it, and the ended containers that hold it.',
          )
        : consequence('ok', `${volume} stays, with what is in it.`, 'Remove it once you are sure.'),
      ...scene.unreached.map(({ node, error }) =>
        consequence(
          'warn',
          `${node.hostname} cannot be reached: what it holds is not copied and not removed.`,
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
    `The file of stack ${stack} still names ${volume}.`,
    'Change it there too, or its next deploy moves the services back.',
  ])
}

/** Adds what happens to the stack file of each service that changes. @param stale the warning if a file stays as it is */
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
              ? 'Both lie in the same place: nothing is copied.'
              : `On ${nodesOf(inPlace)} both lie in the same place: nothing is copied from there.`,
            `${name} shows the files that are there.`,
          ),
        ]),
    ...copies.map(({ node, holders }) =>
      consequence(
        'busy',
        `What is in it on ${node.hostname} is copied.`,
        holders.some(({ running }) => running) && stops.length === 0 ? 'Containers there are using it.' : '',
      ),
    ),
    ...(copies.length > 0 && placeOf(wish) !== null
      ? [
          consequence(
            'idle',
            `An empty target folder gets the owner and mode of ${volume}.`,
            'A folder that already holds files keeps its own, so make sure that the services may write to it.',
          ),
        ]
      : []),
    ...(copy && copies.length === 0 && inPlace.length === 0
      ? [consequence('idle', 'Nothing is copied: no node that can be reached has it.')]
      : []),
    ...(copy || left.length === 0
      ? []
      : [
          consequence(
            'warn',
            `Nothing is copied: ${name} begins with what is there already.`,
            `${nodesOf(left)} ${left.length === 1 ? 'keeps' : 'keep'} the data in ${volume}.`,
          ),
        ]),
  ]
}

/** The old name is taken as long as the old volume is there: a copy back to it would be refused. */
function wayBack({ scene: { held }, inPlace }: MigrationPlan, { volume, name }: MigrateAction): string {
  return held.length > 0 && inPlace.length === held.length
    ? 'Can be undone: migrate back to the old options; both show the same files.'
    : `Can be undone: migrate ${name} back to ${volume} without a copy. What is written meanwhile stays in ${name}.`
}
