// Builds the Docker CLI commands that perform the same rotation. They read the new value from stdin.
import { shellLine } from '#shared/text/shellQuote.ts'
import { getInheritedLabels, withKeys, type RotationPlan } from './rotationPlan.ts'

export function rotationCommands(plan: RotationPlan): string[] {
  const plans = withKeys(plan)
  return [
    ...plans.filter(({ existing }) => existing === null).map(createCommand),
    // With no flags, `docker service update` resumes a paused update.
    ...plan.affected.map(({ id, name }) =>
      shellLine(['docker', 'service', 'update', ...plans.flatMap((each) => getUpdateFlags(each, id)), name]),
    ),
    ...plans.flatMap(({ kind, pruned }) =>
      pruned.length === 0 ? [] : shellLine(['docker', kind, 'rm', ...pruned.map(({ name }) => name)]),
    ),
  ]
}

function createCommand({ kind, from, to }: RotationPlan): string {
  const labels = getInheritedLabels(from).flatMap(([key, value]) => [
    '--label',
    value === '' ? key : `${key}=${value}`,
  ])
  const template = from.templating === null ? [] : ['--template-driver', from.templating]
  return shellLine(['docker', kind, 'create', ...labels, ...template, to, '-'])
}

function getUpdateFlags({ kind, to, affected }: RotationPlan, serviceId: string): string[] {
  const uses = affected.find(({ id }) => id === serviceId)?.uses ?? []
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
