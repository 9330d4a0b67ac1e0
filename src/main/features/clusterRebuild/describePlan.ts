// Builds the preview that the user confirms before a cluster or stack is restored.
import { parseBuiltImage } from '#shared/apps/localImages.ts'
import { isApp } from '#shared/apps/appStateLabels.ts'
import { isHostPath } from '#shared/storage/hostPaths.ts'
import { formatUtcTime } from '#shared/text/times.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { consequence, pluralize } from '#core/actions/previewText.ts'
import { labelsOf } from '../apps/index.ts'
import { isTemporary } from '../backups/index.ts'
import type { DefinitionPlan } from './planClusterRestore.ts'
import { describeList, describePlacement, type RebuildPlan } from './rebuildPlan.ts'
import type { RebuildTools } from './rebuildTools.ts'
import { describeRestores } from './restoreVolumes.ts'

export function describePlan(
  plan: DefinitionPlan,
  tools: RebuildTools,
): Omit<RebuildPlan, 'steps' | 'risks' | 'failed' | 'offers'> {
  const { definition, services, existing, data, secrets } = plan
  const namesOf = (all: ReadonlyArray<{ readonly name: string }>): string[] => all.map(({ name }) => name)
  const findNames = (matches: (service: DefinitionPlan['services'][number]) => unknown): string[] =>
    namesOf(services.filter(matches))
  const { dumped = [], copied = [] } = Object.groupBy(
    findNames(({ spec }) => secrets.findChangedCredentials(spec).length > 0),
    (name) =>
      data.restores.some(({ backup }) => backup.kind !== 'volume' && backup.name === name)
        ? 'dumped'
        : 'copied',
  )
  const placements = services.flatMap(({ saved, spec }) => describePlacement(saved, spec))
  const externalFiles = definition.stacks.filter(
    ({ revisions }) => revisions.length === 0 || revisions.at(-1)?.revision.git !== undefined,
  )
  const gaps = definition.gaps.filter(({ kind, severity }) => severity === 'missing' && kind !== 'secret')
  // A gap names either one item or all volumes of a node.
  const olderData = data.restores.flatMap(({ backup: { name, node, createdAt } }) =>
    createdAt < definition.createdAt &&
    gaps.some((gap) => gap.kind === 'data' && [name, `volumes of ${node}`].includes(gap.name))
      ? `${name} will be restored from an earlier backup, of ${formatUtcTime(createdAt)}.`
      : [],
  )
  const pathCount = new Set(data.restores.map(({ volume }) => volume).filter(isHostPath)).size
  const volumes = pluralize(data.restores.filter(({ volume }) => !isHostPath(volume)).length, 'volume')
  const restored =
    pathCount === 0 ? ` and ${volumes}` : `, ${volumes} and ${pluralize(pathCount, 'host path')}`
  const unchanged = existing.length === 0 ? '' : `; ${pluralize(existing.length, 'service')} already existed`
  return {
    title:
      definition.stack === null ? `Restore ${definition.cluster}?` : `Restore stack ${definition.stack}?`,
    intro: `Restores ${pluralize(services.length, 'service')}${restored} from ${formatUtcTime(definition.createdAt)} to ${tools.connection.name}.`,
    result: `Restored ${pluralize(services.length, 'service')}${restored}${unchanged}`,
    consequences: [
      ...plan.fit.notes,
      ...describeList(
        'ok',
        'Services',
        namesOf(services),
        'Each service will start after its data has been restored.',
      ),
      ...describeList(
        'warn',
        'Existing services and their data will not change',
        existing.map(({ Name }) => Name),
        'To overwrite a service’s data with a backup, use the Backups page.',
      ),
      ...gaps.map(({ message }) => consequence('warn', `During this backup: ${message}`)),
      ...[...new Set(olderData)].map((text) => consequence('warn', text)),
      ...describeRestores(data.restores, tools),
      ...data.notes,
      ...plan.paths.notes,
      ...describeList(
        'busy',
        'Databases whose password will change to the one you enter',
        dumped,
        'Update any variable or config that contains the previous password.',
      ),
      ...describeList(
        'warn',
        'Databases that need their previous password',
        copied,
        'Swarmdeck can set a new password only when it restores a database from a dump.',
      ),
      ...describeList(
        'busy',
        'Apps that will be rebuilt from Git',
        findNames(({ spec, archive }) => archive === null && isApp(labelsOf(spec))),
        'The build will be skipped if a registry still has the image.',
      ),
      ...describeList(
        'ok',
        'Services whose image is in the backup',
        findNames(({ archive }) => archive),
      ),
      ...describeList(
        'idle',
        'Services whose built image is not in the backup',
        findNames(({ spec, archive }) => archive === null && parseBuiltImage(imageOf(spec)) !== null),
        'If no node has the image, deploy the project again after the restore.',
      ),
      ...describeList(
        'warn',
        'Jobs that will run again',
        findNames(({ spec }) => spec.Mode.ReplicatedJob ?? spec.Mode.GlobalJob),
      ),
      ...describeList(
        'idle',
        'Services that will stay stopped (backed up with 0 replicas)',
        findNames(({ spec }) => spec.Mode.Replicated?.Replicas === 0),
      ),
      ...placements,
      ...describeList(
        'warn',
        'Stack files outside Swarmdeck will not be updated',
        placements.length === 0 ? [] : namesOf(externalFiles),
        'Check the constraints in these files before the next deploy.',
      ),
      ...plan.objects.notes,
      ...describeList('ok', 'Stack files and variables', namesOf(plan.stacks)),
      ...describeList(
        'ok',
        'Rules',
        namesOf(plan.rules),
        'The rules will be restored but turned off. Turn them on after you have checked the cluster.',
      ),
      ...describeList(
        'warn',
        'Automatic deploys and previews will be turned off',
        findNames(({ wasAutomatic }) => wasAutomatic),
        'Check the cluster first. Then, for each app, turn automatic deploys back on and re-enter the preview branches.',
      ),
      ...describeList('warn', 'Rules that this version of Swarmdeck cannot read', plan.unreadable),
      ...describeList(
        'idle',
        'Canaries and previews will be skipped',
        namesOf(definition.services.filter(isTemporary)),
      ),
    ],
  }
}
