// If the files belong to a running Compose project, keeps each service's node, image and host paths.
import { isMap } from 'yaml'
import { isHostPath } from '#shared/storage/hostPaths.ts'
import {
  dropKey,
  hasKey,
  mapIn,
  plainOf,
  plainScalar,
  seqIn,
  setKey,
  textIn,
} from '#shared/yaml/yamlNodes.ts'
import { escapeDollars } from '#shared/compose/parseEnvStatement.ts'
import { cleanPath, resolveInFolder } from '../../load/paths.ts'
import { expandVariables, type RuleContext } from '../ruleContext.ts'
import { parseMount, resolveMount, targetOf } from './parseMount.ts'
import { addConstraint } from './placement.ts'

/** The service's containers in the project that the stack replaces. */
export const containersOf = ({ stack, service }: RuleContext) =>
  stack.conversion?.services.filter(({ name }) => name === service) ?? []

/** The service's definitions in the last revision, if the project took over a conversion. */
export const convertedDefinitionsOf = ({ stack: { deployed }, service }: RuleContext) =>
  (deployed?.isConverted ? deployed.services.get(service ?? '') : undefined) ?? []

export function keepRunningProject(context: RuleContext): void {
  const { conversion: project } = context.stack
  if (project === undefined) return
  const [container] = containersOf(context)
  const mounts = seqIn(context.node, 'volumes')?.items ?? []
  for (const [index, item] of mounts.entries()) {
    const { source, target, options } = resolveMount(context, item) ?? { source: '', target: '', options: [] }
    if (!/^[./~]/.test(source)) continue
    const used = container?.mounts.find(
      (each) => cleanPath(each.target) === cleanPath(expandVariables(context, target)),
    )
    const path = used && isHostPath(used.source) ? used.source : resolveInFolder(project.folder, source)
    if (cleanPath(path) === cleanPath(source) || (!used && source.startsWith('~'))) continue
    context.propose({
      key: 'volumes',
      idSuffix: `volumes.${targetOf(item)}`,
      effect: 'changed',
      title: `${parseMount(context, item)?.source} becomes ${path}`,
      reason: 'The stack will use the project’s files where they are.',
      switchable: false,
      at: item,
    })
    if (isMap(item)) setKey(item, 'source', plainScalar(escapeDollars(path)))
    else
      mounts[index] = plainScalar([escapeDollars(path), target, options.join(',')].filter(Boolean).join(':'))
  }

  const isBuilt = hasKey(context.node, 'build')
  const image = hasKey(context.node, 'image') ? container?.exactImage : container?.image
  const written = textIn(context.node, 'image')
  if (image !== undefined && (isBuilt || written !== image)) {
    context.propose({
      key: isBuilt ? 'build' : 'image',
      effect: 'changed',
      title: `The service keeps its running build of ${container?.image}`,
      reason: isBuilt
        ? 'Swarm does not build images.'
        : 'The registry may have a newer version under this tag.',
      switchable: false,
    })
    dropKey(context.node, 'build')
    setKey(context.node, 'image', plainScalar(image))
  }
  if (JSON.stringify(plainOf(mapIn(context.node, 'deploy', 'placement'))).includes(project.constraint)) return
  const { on } = context.propose({
    key: 'deploy',
    idSuffix: 'deploy.node',
    effect: 'changed',
    title: `The service stays on ${project.hostname}`,
    reason: `${container?.mounts.length ? 'Its data and its image are' : 'Its image is'} on that node.`,
  })
  if (on) addConstraint(context.node, project.constraint)
}
