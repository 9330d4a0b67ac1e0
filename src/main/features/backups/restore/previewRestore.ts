import { listFolderVersions } from '#shared/compose/folderVolumes.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { withoutDigest } from '#shared/text/strings.ts'
import { formatUtcTime } from '#shared/text/times.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import type { ActionContext, PreviewBody } from '#core/actions/defineAction.ts'
import { readService } from '#core/state/read/rawService.ts'
import { movedSpec, withStackFiles, SHARE_BEFORE_PREFIX } from '../../storage/index.ts'
import {
  toVolumeMove,
  pinConstraints,
  planRestore,
  type RestoreAction,
  type RestorePlan,
  proposeRestore,
} from './restorePlan.ts'
import { describeLostSettings } from '../databases/postgresSettings.ts'
import { checkDiskSpace } from '../diskSpace.ts'
import { keepsCurrentPassword } from './currentPasswords.ts'
import type { BackupTools } from '../backupTools.ts'

/** Throws the same errors as `planRestore`. */
export async function previewRestore(
  action: RestoreAction,
  context: ActionContext<BackupTools>,
): Promise<PreviewBody> {
  const { tools, signal } = context
  const state = await tools.clusterState(signal)
  const plan = await planRestore(action, context)
  const {
    backup,
    node,
    volume,
    isInPlace,
    share,
    leftShare,
    server,
    users,
    from,
    hostPath,
    readers = [],
  } = plan
  const names = formatList(users.map(({ name }) => name))
  const backupTime = formatUtcTime(backup.createdAt)
  const constraintChanges = users.flatMap((service) => {
    const newConstraints = pinConstraints(node, service.constraints, state)
    const removed = service.constraints.filter((each) => !newConstraints.includes(each))
    const added = newConstraints.filter((each) => !service.constraints.includes(each))
    return removed.length + added.length === 0 ? [] : [{ name: service.name, removed, added }]
  })
  const loadConsequence = consequence(
    'busy',
    !isInPlace
      ? `The backup will be loaded into the new volume ${volume} on ${node.hostname}.`
      : share === null && hostPath === undefined
        ? `The backup will first be loaded into a temporary volume next to ${volume} on ${node.hostname}.`
        : `The backup will first be loaded into a hidden folder on ${share?.address ?? node.hostname}.`,
    server === null
      ? ''
      : `The dump will be loaded in a temporary ${withoutDigest(server.image)} container without network access. Roles, users and passwords will come from the backup${plan.users.some(keepsCurrentPassword) ? ', except for the service’s own password' : ''}.${server.kind === 'postgres' ? ` The database will have the ${server.settings ? 'current' : 'default'} settings and access rules.` : ''}${backup.onlyDatabase === undefined ? '' : ` The backup contains only the database ${backup.onlyDatabase}.`}`,
  )
  const moveConsequences = [
    users.length === 0
      ? consequence('idle', 'No service uses the new volume yet.')
      : consequence(
          'warn',
          `${names} will restart with the new volume.`,
          `Data written since ${backupTime} will not be in the new volume${from === volume ? '.' : `. That data will remain in ${from ?? ''}.`}`,
        ),
    ...(leftShare === null
      ? []
      : [
          consequence(
            'bad',
            `${names} will stop using the share ${leftShare}.`,
            `The new volume will be on ${node.hostname}’s disk, so all replicas will run on that node and go down if the node fails. To keep using the share, restore in place.`,
          ),
        ]),
    ...constraintChanges.map(({ name, removed, added }) =>
      consequence(
        'hold',
        `${name} will run only on ${node.hostname}, where its data is stored.`,
        [
          removed.length === 0 ? '' : `Placement constraints to remove: ${formatList(removed)}.`,
          added.length === 0 ? '' : `Placement constraints to add: ${formatList(added)}.`,
        ]
          .filter(Boolean)
          .join(' '),
      ),
    ),
  ]
  const kept = (hostPath?.keep ?? []).flatMap(({ path, ifMissing }) =>
    ifMissing === true ? [] : `${hostPath?.path}/${path}`,
  )
  const previousDataLocation =
    hostPath !== undefined
      ? `a folder ${SHARE_BEFORE_PREFIX}… ${share === null ? 'next to it' : 'on the share'}`
      : share === null
        ? `the volume ${volume}-before-DATE`
        : `the folder ${SHARE_BEFORE_PREFIX}DATE on the share`
  const replaceConsequences = [
    consequence('bad', `The data in ${volume} will be replaced with the backup from ${backupTime}.`),
    consequence(
      'idle',
      'Remove the previous data after you have checked the restore.',
      kept.length === 0 ? '' : `${formatList(kept)} will stay in place.`,
    ),
    ...(users.length === 0
      ? []
      : [
          consequence(
            'warn',
            `${names} will be stopped ${share === null ? 'for a few seconds' : 'on every node'} at the end of the restore.`,
            share === null ? '' : 'If clients outside this swarm use the share, stop them manually.',
          ),
        ]),
    ...(readers.length === 0
      ? []
      : [consequence('warn', `Restart ${formatList(readers)} afterward to load the restored data.`)]),
  ]
  const specs = await Promise.all(
    users.map(async (service) => ({
      service,
      spec: (await readService(context.engine, service.id, signal)).Spec,
    })),
  )
  const [code] = specs
    .flatMap(({ spec }) => listFolderVersions(spec))
    .filter((each) => each.volume === (from ?? volume))
  await tools.preflight(await proposeRestore(plan, context), context)
  const body: PreviewBody = {
    subject: backup.name,
    title: isInPlace ? `Restore ${backup.name} in place?` : `Restore ${backup.name} into ${volume}?`,
    intro: isInPlace
      ? `The current data will be kept in ${previousDataLocation}.`
      : `Loads the backup into the new volume ${volume} on ${node.hostname}${users.length === 0 ? '' : `, where ${names} will then run`}.`,
    consequences: [
      ...getSourceWarnings(plan, tools),
      consequence(
        'idle',
        `Backup from ${backupTime} (${formatPreciseBytes(backup.bytes)}), made on ${backup.node}.`,
      ),
      loadConsequence,
      ...describeLostSettings(backup.name, server?.settings),
      ...(isInPlace ? replaceConsequences : moveConsequences),
      ...(code === undefined
        ? []
        : [
            consequence(
              'warn',
              `The backup also has the project’s files in ${code.folder}, which may be outdated.`,
              'To get the current files, deploy the project afterward.',
            ),
          ]),
      ...checkRestoreSpace(plan, tools),
    ],
    confirm: !isInPlace
      ? 'Restore into new volume'
      : users.length === 0
        ? 'Restore in place'
        : `Stop ${names} and restore`,
    destructive: isInPlace,
    typedName: isInPlace ? backup.name : null,
  }
  if (isInPlace) return body
  const changes = specs.map(({ service, spec }) => ({
    id: service.id,
    specs: [spec, movedSpec(spec, toVolumeMove(plan, service, state))] as const,
  }))
  return withStackFiles(body, context, action.stackFile, changes, staleStackFileWarning)
}

/**
 * Only the free space on Docker's disk is known, and a share or host path may be on another disk. A dump is loaded on
 * Docker's disk first, so too little space there is a problem for any target.
 */
function checkRestoreSpace(
  { node, backup, share, hostPath, server }: RestorePlan,
  tools: BackupTools,
): Consequence[] {
  const space = checkDiskSpace(node, backup.bytes, tools)
  if (share === null && hostPath === undefined) return space
  return server === null ? [] : space.filter(({ tone }) => tone !== 'ok')
}

/** Warns if the user may have selected the wrong backup. */
function getSourceWarnings({ backup, from }: RestorePlan, { storedBackups }: BackupTools): Consequence[] {
  const warnings: Consequence[] = []
  if (!storedBackups.isOwn(backup))
    warnings.push(
      consequence(
        'warn',
        'This backup is from another swarm.',
        `The backup was made in “${backup.cluster}”${backup.swarmId === undefined ? '' : ` (swarm ID ${backup.swarmId})`}. A volume or database with the same name in this swarm may be unrelated.`,
      ),
    )
  if (backup.volume !== null && from !== null && from !== backup.volume.name)
    warnings.push(
      consequence(
        'warn',
        `This is a backup of the volume ${backup.volume.name}, which has since been replaced by ${from}.`,
      ),
    )
  if (backup.tested?.inferred === true)
    warnings.push(consequence('bad', 'This backup’s repository is damaged, so the restore may fail.'))
  else if (backup.tested?.passed === false)
    warnings.push(consequence('bad', 'The last test or restore of this backup failed.'))
  if (backup.inconsistent === true)
    warnings.push(
      consequence('bad', 'A SQLite database in this backup may be corrupt.', 'It changed while it was read.'),
    )
  if (backup.empty === true) warnings.push(consequence('bad', 'This backup is empty.'))
  return warnings
}

const staleStackFileWarning = (stack: string) =>
  [
    `The stack file for ${stack} does not include this change.`,
    'Update both the volume and the placement constraints in the stack file, or the next deploy will undo the change.',
  ] as const
