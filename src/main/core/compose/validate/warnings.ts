// Warns about no-break spaces and about keys that Swarm accepts but ignores.
import { serviceKeys } from '#shared/compose/serviceKeys.ts'
import type { Problems } from '../load/problems.ts'
import { textsOf } from '../load/valueReader.ts'
import { isNoNewPrivileges } from '../securityOptions.ts'
import { at, entriesOf, type MapTree } from '../load/yamlTree.ts'

/** These characters look like spaces but do not separate the arguments of a command. */
const noBreakSpace = /[\u00A0\u2007\u202F]/

/**
 * Warns about no-break spaces in commands, which often come from text copied from web pages. Other values
 * are not checked, because no-break spaces may be intentional there.
 */
export function warnAboutNoBreakSpaces(tree: MapTree, problems: Problems): void {
  for (const { key: name, value } of entriesOf(at(tree, 'services'))) {
    for (const path of [['command'], ['entrypoint'], ['healthcheck', 'test']]) {
      const found = at(value, ...path)
      for (const leaf of found?.kind === 'list' ? found.items : [found]) {
        if (leaf?.kind !== 'leaf' || !noBreakSpace.test(leaf.shown)) continue
        problems.warning(
          'noBreakSpace',
          ['services', name, ...path],
          leaf.span,
          `The service ${name} has a no-break space in “${path.join('.')}”. It looks like a space but does not separate arguments.`,
          'Replace it with a regular space.',
        )
      }
    }
  }
}

export function warnAboutIgnoredKeys(tree: MapTree, problems: Problems, isProject: boolean): void {
  for (const { key: name, value } of entriesOf(at(tree, 'services'))) {
    for (const entry of entriesOf(value)) {
      const keySchema = serviceKeys.find((each) => each.name === entry.key)
      if (keySchema === undefined || keySchema.ignored === '' || entry.key === 'restart') continue
      if (isProject && entry.key === 'security_opt' && textsOf(entry.value)?.every(isNoNewPrivileges))
        continue
      problems.warning(
        'ignored',
        ['services', name, entry.key],
        entry.keySpan,
        `The “${entry.key}” setting for ${name} will be ignored.`,
        keySchema.ignored,
      )
    }
    const restart = value.kind === 'map' ? value.entries.get('restart') : undefined
    if (restart !== undefined) {
      const hasRestartPolicy = at(value, 'deploy', 'restart_policy') !== undefined
      problems[hasRestartPolicy ? 'warning' : 'note'](
        'ignored',
        ['services', name, 'restart'],
        restart.keySpan,
        hasRestartPolicy
          ? `The “restart” setting for ${name} will be ignored.`
          : `The “restart” setting for ${name} will be converted to a restart policy.`,
        hasRestartPolicy
          ? 'deploy.restart_policy takes precedence.'
          : 'Use deploy.restart_policy instead, which has more options.',
      )
    }
  }
}
