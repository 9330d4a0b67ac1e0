// Builds the Docker CLI commands that perform the same rotation. They read the new value from stdin.
import { shellLine } from '../../../shared/text/shellQuote.ts'
import { getInheritedLabels, type AffectedService, type RotationPlan } from './rotationPlan.ts'

export function rotationCommands({ kind, from, to, existing, affected, pruned }: RotationPlan): string[] {
  const labels = getInheritedLabels(from).flatMap(([key, value]) => [
    '--label',
    value === '' ? key : `${key}=${value}`,
  ])
  const template = from.templating === null ? [] : ['--template-driver', from.templating]
  return [
    ...(existing === null ? [shellLine(['docker', kind, 'create', ...labels, ...template, to, '-'])] : []),
    // With no flags, `docker service update` resumes a paused update.
    ...affected.map((service) =>
      shellLine(['docker', 'service', 'update', ...getUpdateFlags(kind, to, service), service.name]),
    ),
    ...(pruned.length === 0 ? [] : [shellLine(['docker', kind, 'rm', ...pruned.map(({ name }) => name)])]),
  ]
}

function getUpdateFlags(kind: RotationPlan['kind'], to: string, { uses }: AffectedService): string[] {
  const oldNames = [...new Set(uses.filter(({ user }) => user.mode !== null).map(({ from }) => from))]
  return [
    ...oldNames.flatMap((from) => [`--${kind}-rm`, from]),
    ...uses.flatMap(({ user: { target, uid, gid, mode } }) =>
      mode === null
        ? ['--credential-spec', `config://${to}`]
        : [
            `--${kind}-add`,
            [
              `source=${to}`,
              `target=${target}`,
              ...(uid === '' || uid === '0' ? [] : [`uid=${uid}`]),
              ...(gid === '' || gid === '0' ? [] : [`gid=${gid}`]),
              ...(mode === 0o444 ? [] : [`mode=0${mode.toString(8)}`]),
            ].join(','),
          ],
    ),
  ]
}
