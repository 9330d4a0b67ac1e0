// Builds the preview that the user confirms before a cluster or stack is restored.
import { isApp } from '../../../shared/apps/appStateLabels.ts'
import { consequence, pluralize } from '../../core/actions/previewText.ts'
import { labelsOf } from '../apps/index.ts'
import type { DefinitionPlan } from './planClusterRestore.ts'
import { describeList, describePlacement, formatTime, type RebuildPlan } from './rebuildPlan.ts'
import type { RebuildTools } from './rebuildTools.ts'
import { describeRestores } from './restoreVolumes.ts'
import { isTemporary } from './filterClusterDefinition.ts'

export function describePlan(
  plan: DefinitionPlan,
  tools: RebuildTools,
): Omit<RebuildPlan, 'steps' | 'risks'> {
  const { definition, services, existing, data, secrets } = plan
  const namesOf = (all: ReadonlyArray<{ readonly name: string }>): string[] => all.map(({ name }) => name)
  const findNames = (matches: (service: DefinitionPlan['services'][number]) => unknown): string[] =>
    namesOf(services.filter(matches))
  const { dumped = [], copied = [] } = Object.groupBy(
    findNames(({ spec }) => secrets.findChangedLogins(spec).length > 0),
    (name) =>
      data.restores.some(({ backup }) => backup.kind !== 'volume' && backup.name === name)
        ? 'dumped'
        : 'copied',
  )
  const placements = services.flatMap(({ saved, spec }) => describePlacement(saved, spec))
  const externalFiles = definition.stacks.filter(
    ({ revisions }) => revisions.length === 0 || revisions.at(-1)?.revision.git !== undefined,
  )
  const unchanged = existing.length === 0 ? '' : `; ${pluralize(existing.length, 'service')} already existed`
  return {
    title:
      definition.stack === null ? `Restore ${definition.cluster}?` : `Restore stack ${definition.stack}?`,
    intro: `Restores the backup of ${definition.cluster} from ${formatTime(definition.createdAt)} on ${tools.connection.name}.`,
    result: `Restored ${pluralize(services.length, 'service')} and ${pluralize(data.restores.length, 'volume')}${unchanged}`,
    consequences: [
      ...describeList('ok', 'Services', namesOf(services), 'Each service starts after its data is in place.'),
      ...describeList(
        'warn',
        'Existing services and their data do not change',
        existing.map(({ Name }) => Name),
        'To replace the data of a service, restore its backup in place on the Backups page.',
      ),
      ...describeList(
        'warn',
        'No node meets the constraints of these services',
        findNames(({ nodes }) => nodes.length === 0),
        'Choose other nodes, or change the constraints afterward.',
      ),
      ...definition.gaps
        .filter(({ kind, severity }) => severity === 'missing' && kind !== 'secret')
        .map(({ message }) => consequence('warn', message)),
      ...describeRestores(data.restores, tools),
      ...data.notes,
      ...describeList(
        'busy',
        'Databases that get the entered password',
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
        'Apps that are built again from Git',
        findNames(({ spec, archive }) => archive === null && isApp(labelsOf(spec))),
        'The build is skipped if a registry still has the image.',
      ),
      ...describeList(
        'ok',
        'Services with a saved image',
        findNames(({ archive }) => archive),
      ),
      ...describeList(
        'warn',
        'Jobs that run again',
        findNames(({ spec }) => spec.Mode.ReplicatedJob ?? spec.Mode.GlobalJob),
      ),
      ...describeList(
        'warn',
        'Services that were saved with 0 replicas and stay stopped',
        findNames(({ spec }) => spec.Mode.Replicated?.Replicas === 0),
      ),
      ...placements,
      ...describeList(
        'warn',
        'Stack files outside Swarmdeck do not change',
        placements.length === 0 ? [] : namesOf(externalFiles),
        'Check their constraints before the next deploy.',
      ),
      ...plan.objects.notes,
      ...describeList('ok', 'Stack files and variables', namesOf(plan.stacks)),
      ...describeList(
        'ok',
        'Rules',
        namesOf(plan.rules),
        'They are switched off. Turn them on when you have checked the cluster.',
      ),
      ...describeList(
        'warn',
        'Automatic deploys and previews are switched off',
        findNames(({ wasAutomatic }) => wasAutomatic),
        'After you have checked the cluster, turn on automatic deploys and enter the preview branches again for each app.',
      ),
      ...describeList('warn', 'Rules that this version cannot read', plan.unreadable),
      ...describeList(
        'warn',
        'Canaries and previews are skipped',
        namesOf(definition.services.filter(isTemporary)),
      ),
    ],
  }
}
